/**
 * The network between cluster members that run as local processes. Peer traffic goes through links, so that it can be
 * partitioned.
 */
import { randomBytes } from 'node:crypto';
import { freePort } from '../../../common/platform/free-port.ts';
import { HumanError } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';
import type { Peers } from '../../core/executable.ts';
import { type Address, Link } from '../../network/link.ts';
import { PeerGateways } from '../../network/peer-gateways.ts';
import { SocksProxy } from '../../network/socks-proxy.ts';

/** An unreachable placeholder address for a server that has not started yet. */
const nowhere: Address = { host: '127.0.0.1', port: 0 };
/** A placeholder member ID for traffic from an unknown sender. */
const unknownMember = '';

interface PeerLink {
  readonly from: string;
  readonly to: string;
  /** The port's name. */
  readonly port: string;
  readonly link: Link;
}

export class ClusterLinks {
  readonly #members: readonly string[];
  readonly #secret = randomBytes(18).toString('base64url');
  /** Peer addresses, keyed by member ID and port name. They are updated each time a member starts. */
  readonly #listening = new Map<string, Address>();
  readonly #peerLinks = new Map<string, Promise<PeerLink>>();
  readonly #open: PeerLink[] = [];
  readonly #exits = new Map<string, Promise<SocksProxy>>();
  readonly #isolated = new Set<string>();
  #gates: Promise<PeerGateways> | undefined;

  /** @param members the IDs of the cluster's servers */
  constructor(members: readonly string[]) {
    this.#members = members;
  }

  /** Returns the peer configuration for one member. */
  peersOf(id: string): Peers {
    return {
      id,
      members: this.#members,
      secret: this.#secret,
      listens: (port, at) => void this.#listening.set(`${id} ${port}`, at),
      reach: async (to, port) => {
        const { link } = await this.#peerLink(id, to, port);
        return { host: '127.0.0.1', port: link.port };
      },
      gateways: async <Name extends string>(names: readonly Name[]) => {
        this.#gates ??= this.#openGates(names.length);
        const gates = await this.#gates;
        const own = gates.own(id);
        for (const port of gates.ports) this.#listening.set(`${id} ${port}`, { host: own, port });
        const ports = Object.fromEntries(names.map((name, i) => [name, gates.ports[i]])) as Record<Name, number>;
        return { own, of: (member) => gates.of(member), ports };
      },
      socksPort: async () => {
        const exit = this.#exits.get(id) ?? SocksProxy.open((port) => this.#route(id, port));
        this.#exits.set(id, exit);
        return (await exit).port;
      },
    };
  }

  /** Blocks all traffic between this member and its peers. */
  cut(id: string): void {
    this.#isolated.add(id);
    for (const peerLink of this.#open) if (this.#isCut(peerLink)) peerLink.link.cut();
  }

  /**
   * Heals the member's partition and delivers buffered traffic, except on links to or from members that are still
   * isolated.
   */
  heal(id: string): void {
    this.#isolated.delete(id);
    for (const peerLink of this.#open) if (!this.#isCut(peerLink)) peerLink.link.flow();
  }

  async close(): Promise<void> {
    for (const exit of this.#exits.values()) await (await exit).close();
    await (await this.#gates?.catch(() => undefined))?.close();
    for (const peerLink of this.#peerLinks.values()) await (await peerLink).link.close();
  }

  #peerLink(from: string, to: string, port: string): Promise<PeerLink> {
    const name = `${from}>${to} ${port}`;
    const peerLink = this.#peerLinks.get(name) ?? this.#openPeerLink(from, to, port);
    this.#peerLinks.set(name, peerLink);
    return peerLink;
  }

  async #openPeerLink(from: string, to: string, port: string): Promise<PeerLink> {
    const link = await Link.open(`${from}>${to}`, () => this.#listening.get(`${to} ${port}`) ?? nowhere);
    const peerLink = { from, to, port, link };
    this.#open.push(peerLink);
    if (this.#isCut(peerLink)) link.cut();
    return peerLink;
  }

  /**
   * Returns whether a partition blocks a link. Every partition blocks traffic from unknown senders, because the sender
   * could be an isolated member.
   */
  #isCut({ from, to }: Pick<PeerLink, 'from' | 'to'>): boolean {
    return this.#isolated.has(from) || this.#isolated.has(to) || (from === unknownMember && this.#isolated.size > 0);
  }

  async #openGates(count: number): Promise<PeerGateways> {
    const ports = await Promise.all(Array.from({ length: count }, freePort));
    const passage = {
      link: async (from: string = unknownMember, to: string, port: number) =>
        (await this.#peerLink(from, to, `${port}`)).link,
      isOpen: (from: string, to: string) => !this.#isCut({ from, to }),
    };
    return PeerGateways.open(this.#members, ports, passage).catch((error: NodeJS.ErrnoException) => {
      throw error.code === 'EADDRNOTAVAIL' ? oneAddress() : error;
    });
  }

  /**
   * Finds the proxy to use when a cluster member connects to `port`. The member may be connecting to a proxy port from
   * its configuration or to a real port that a peer advertised.
   */
  #route(from: string, port: number): Link | undefined {
    const peerLinks = this.#open.filter((peerLink) => peerLink.from === from);
    const peerLink =
      peerLinks.find(({ link }) => link.port === port) ?? peerLinks.find(({ link }) => link.target.port === port);
    return peerLink?.link;
  }
}

function oneAddress(): HumanError {
  return new HumanError(
    'one-address',
    text(
      'These servers need several loopback addresses (127.0.0.0/8), but this machine has only 127.0.0.1, which is the default on macOS.',
      '这些服务器需要多个回环地址（127.0.0.0/8），而本机只有 127.0.0.1（macOS 默认如此）。',
    ),
    text('Switch to the "containers" runtime.', '如需此操作，请把运行方式改为“containers”。'),
  );
}
