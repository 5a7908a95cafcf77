/** The network between the servers of a group that run as processes: links of ours, so that it can be cut. */
import { randomBytes } from 'node:crypto';
import { type Address, Link } from '../../network/link.ts';
import { PeerGateways } from '../../network/peer-gateways.ts';
import { SocksProxy } from '../../network/socks-proxy.ts';
import { freePort } from '../../platform/free-port.ts';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';
import type { Peers } from '../../servers/core/executable.ts';

/** Where nobody listens: the address of a server that has never started. */
const nowhere: Address = { host: '127.0.0.1', port: 0 };
/** Some member, when nothing tells which. */
const somebody = '';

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
  /** Where each member listens for the others, by its id and the port's name; anew at each of its starts. */
  readonly #listening = new Map<string, Address>();
  readonly #ways = new Map<string, Promise<PeerLink>>();
  readonly #open: PeerLink[] = [];
  readonly #exits = new Map<string, Promise<SocksProxy>>();
  readonly #apart = new Set<string>();
  #gates: Promise<PeerGateways> | undefined;

  /** @param members ids of the group's servers */
  constructor(members: readonly string[]) {
    this.#members = members;
  }

  /** What the program of one member is told. */
  peersOf(id: string): Peers {
    return {
      id,
      members: this.#members,
      secret: this.#secret,
      listens: (port, at) => void this.#listening.set(`${id} ${port}`, at),
      reach: async (to, port) => {
        const { link } = await this.#way(id, to, port);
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

  /** Nothing passes any more between this member and the others. */
  cut(id: string): void {
    this.#apart.add(id);
    for (const way of this.#open) if (this.#isCut(way)) way.link.cut();
  }

  /** What was kept goes on its way, except to and from those that are cut off themselves. */
  heal(id: string): void {
    this.#apart.delete(id);
    for (const way of this.#open) if (!this.#isCut(way)) way.link.flow();
  }

  async close(): Promise<void> {
    for (const exit of this.#exits.values()) await (await exit).close();
    await (await this.#gates?.catch(() => undefined))?.close();
    for (const way of this.#ways.values()) await (await way).link.close();
  }

  #way(from: string, to: string, port: string): Promise<PeerLink> {
    const name = `${from}>${to} ${port}`;
    const way = this.#ways.get(name) ?? this.#openWay(from, to, port);
    this.#ways.set(name, way);
    return way;
  }

  async #openWay(from: string, to: string, port: string): Promise<PeerLink> {
    const link = await Link.open(`${from}>${to}`, () => this.#listening.get(`${to} ${port}`) ?? nowhere);
    const way = { from, to, port, link };
    this.#open.push(way);
    if (this.#isCut(way)) link.cut();
    return way;
  }

  /** What comes from somebody may come from who is cut off, as long as anybody is. */
  #isCut({ from, to }: Pick<PeerLink, 'from' | 'to'>): boolean {
    return this.#apart.has(from) || this.#apart.has(to) || (from === somebody && this.#apart.size > 0);
  }

  async #openGates(count: number): Promise<PeerGateways> {
    const ports = await Promise.all(Array.from({ length: count }, freePort));
    const passage = {
      link: async (from: string = somebody, to: string, port: number) => (await this.#way(from, to, `${port}`)).link,
      isOpen: (from: string, to: string) => !this.#isCut({ from, to }),
    };
    return PeerGateways.open(this.#members, ports, passage).catch((error: NodeJS.ErrnoException) => {
      throw error.code === 'EADDRNOTAVAIL' ? oneAddress() : error;
    });
  }

  /** A member's link for a port: the link's own, which it was told, or the true one, which a peer has told it. */
  #route(from: string, port: number): Link | undefined {
    const ways = this.#open.filter((way) => way.from === from);
    const way = ways.find(({ link }) => link.port === port) ?? ways.find(({ link }) => link.target.port === port);
    return way?.link;
  }
}

function oneAddress(): HumanError {
  return new HumanError(
    'one-address',
    text(
      'These servers need several addresses of this machine (127.0.0.0/8), and it has only 127.0.0.1, as every Mac.',
      '这些服务器需要本机的多个回环地址（127.0.0.0/8），而本机只有 127.0.0.1，Mac 都是这样。',
    ),
    text('For this choose the runtime "containers".', '如需此操作，请把运行方式改为“containers”。'),
  );
}
