/**
 * The internal network that connects a cluster's containers. Container ports are published on a separate network, so
 * clients can still reach a container that is disconnected from its peers.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import * as v from 'valibot';
import { HumanError } from '../../../common/text/errors.ts';
import type { DockerApi } from './docker-api.ts';
import { removeNetwork } from './labels-and-removal.ts';

const created = v.object({ Id: v.string() });
const inspected = v.object({ IPAM: v.object({ Config: v.array(v.object({ Subnet: v.string() })) }) });

/** Maximum number of attempts to create the network, because another process may take the free subnet first. */
const tries = 5;

export class ContainerNetwork {
  readonly #engine: DockerApi;
  readonly #id: string;
  /** A random password shared by the members, for server types that authenticate their peers. */
  readonly secret = randomBytes(18).toString('base64url');
  /** IP addresses by member ID. They are static, so that a restarted server cannot get another member's address. */
  readonly addresses: ReadonlyMap<string, string>;

  private constructor(engine: DockerApi, id: string, addresses: ReadonlyMap<string, string>) {
    this.#engine = engine;
    this.#id = id;
    this.addresses = addresses;
  }

  /** @throws HumanError 'engine-refused', 'engine-silent' */
  static async create(
    engine: DockerApi,
    members: readonly string[],
    labels: Readonly<Record<string, string>>,
  ): Promise<ContainerNetwork> {
    const create = async (more: object): Promise<string> => {
      const body = { Name: `distributed-lab-${randomUUID()}`, Internal: true, Labels: labels, ...more };
      return v.parse(created, await engine.requestOk('/networks/create', { method: 'POST', body })).Id;
    };
    for (let left = tries; ; left -= 1) {
      // The engine allows static IP addresses only if the network was created with an explicit subnet. To find a free
      // subnet, create a temporary network and see which subnet the engine assigns.
      const draft = await create({});
      const { IPAM } = v.parse(inspected, await engine.requestOk(`/networks/${draft}`));
      await removeNetwork(engine, draft);
      const Subnet = IPAM.Config[0]?.Subnet ?? '';
      try {
        const id = await create({ IPAM: { Config: [{ Subnet }] } });
        return new ContainerNetwork(engine, id, new Map(members.map((member, i) => [member, addressIn(Subnet, i)])));
      } catch (error) {
        const taken = error instanceof HumanError && error.code === 'engine-refused';
        if (left === 1 || !taken) throw error;
      }
    }
  }

  /** Connects a running or stopped container to the network. */
  async connect(container: string, member: string): Promise<void> {
    const EndpointConfig = { IPAMConfig: { IPv4Address: this.addresses.get(member) } };
    await this.#change('connect', { Container: container, EndpointConfig });
  }

  /**
   * Disconnects a running or stopped container, blocking all peer traffic. With rootless Podman, disconnecting also
   * closes existing connections to the container's published ports.
   */
  async disconnect(container: string): Promise<void> {
    await this.#change('disconnect', { Container: container, Force: true });
  }

  /** Removes the network. Its containers must be removed first. */
  async remove(): Promise<void> {
    await removeNetwork(this.#engine, this.#id);
  }

  async #change(what: 'connect' | 'disconnect', body: object): Promise<void> {
    await this.#engine.requestOk(`/networks/${this.#id}/${what}`, { method: 'POST', body });
  }
}

/** Returns the address of member `i`, skipping the subnet's network and gateway addresses. */
function addressIn(subnet: string, i: number): string {
  const bytes = (subnet.split('/')[0] ?? '').split('.').map(Number);
  const number = bytes.reduce((sum, byte) => sum * 256 + byte, 0) + 2 + i;
  return [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join('.');
}
