/**
 * The network between the containers of a group: one of the engine's own that leads nowhere else. A container's ports are
 * published from another, so its clients reach it while it is off this one.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import * as v from 'valibot';
import { HumanError } from '../../protocol/errors.ts';
import type { DockerApi } from './docker-api.ts';
import { removeNetwork } from './labels-and-removal.ts';

const created = v.object({ Id: v.string() });
const inspected = v.object({ IPAM: v.object({ Config: v.array(v.object({ Subnet: v.string() })) }) });

/** Somebody else may take the addresses that the engine has found free: then others. */
const tries = 5;

export class ContainerNetwork {
  readonly #engine: DockerApi;
  readonly #id: string;
  /** Random; the password among the members, where their kind has one. */
  readonly secret = randomBytes(18).toString('base64url');
  /** Of each member, by its id. They are fixed: a server must not come back at the address of another. */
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
      // The engine knows which addresses are free, and gives fixed ones only from a range that was asked for.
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

  /** Joins a container to it, running or not. */
  async connect(container: string, member: string): Promise<void> {
    const EndpointConfig = { IPAMConfig: { IPv4Address: this.addresses.get(member) } };
    await this.#change('connect', { Container: container, EndpointConfig });
  }

  /** Takes a container off it, running or not; nothing passes. Rootless Podman also closes connections to its published ports. */
  async disconnect(container: string): Promise<void> {
    await this.#change('disconnect', { Container: container, Force: true });
  }

  /** Removes it; its containers have to be gone. */
  async remove(): Promise<void> {
    await removeNetwork(this.#engine, this.#id);
  }

  async #change(what: 'connect' | 'disconnect', body: object): Promise<void> {
    await this.#engine.requestOk(`/networks/${this.#id}/${what}`, { method: 'POST', body });
  }
}

/** The address of the i-th member; the first in a range is the network's own, the second the engine's. */
function addressIn(subnet: string, i: number): string {
  const bytes = (subnet.split('/')[0] ?? '').split('.').map(Number);
  const number = bytes.reduce((sum, byte) => sum * 256 + byte, 0) + 2 + i;
  return [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join('.');
}
