/**
 * Observes the real connections of the user's programs, and ends the session if one reaches a database outside the
 * sandbox. It samples the system's tables, and reads the logs of the Node and Python hooks.
 */
import { join } from 'node:path';
import { type Host, hostAndPort } from '../../common/inspector/server-url.ts';
import { readSystemFile } from '../../common/platform/processes/procfs.ts';
import { type SocketSource, socketSource, type TcpSocket } from '../../common/platform/processes/tcp-sockets.ts';
import { sandboxKinds } from '../../common/protocol/inspector/records.ts';
import { HumanError } from '../../common/text/errors.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import { blockedVariable, logVariable } from '../../servers/driver-hooks/connection-log.ts';
import type { App } from '../service-file/read.ts';
import {
  allowedServers,
  defaultPorts,
  isAllowed,
  isForbidden,
  isLoopback,
  isSameServer,
  kindAtPort,
  kindNamed,
  parseServiceUrl,
} from '../service-file/server-addresses.ts';
import { expand } from '../service-file/variables.ts';
import type { Program } from '../system/program.ts';
import { describeServer, describeSetting, howToRedirect, type OutsideServer } from './bypass.ts';

/** The pause after a sample is at least `least` milliseconds, and at least `factor` times as long as the sample took. */
const pause = { min: 10, factor: 20, max: 2000 } as const;
const maxListed = 8;
/** HTTP, mail, RabbitMQ, Nacos, Eureka, Consul, Kafka, Elasticsearch, RocketMQ, Memcached and MongoDB. */
const otherProtocolPorts = [80, 443, 25, 465, 587, 5672, 8848, 9848, 8761, 8500, 9092, 9200, 9876, 10911, 11211, 27017];
const serverProgram = /^(?:(?:redis|valkey)-server|postgres|pgbouncer|mysqld|mariadbd|zookeeper)$/;

interface Watched {
  readonly program: Program;
  /** The subject of a sentence. It is undefined for the service's own processes. */
  readonly who: Text | undefined;
  readonly listensOn: Set<number>;
  readonly log: string;
}

export class ConnectionWatch {
  readonly #app: App;
  readonly #configured: readonly OutsideServer[];
  readonly #stop = new AbortController();
  readonly #watched = new Map<number, Watched>();
  readonly #sandbox = new Map<string, Host>();
  /** The addresses that are known to be allowed or harmless. */
  readonly #accepted = new Set<string>();
  readonly #unfaulted = new Map<string, Host>();
  /** The address of each helper that has a `url`, and undefined for the others. */
  readonly #helpers: readonly (Host | undefined)[];
  readonly #folder: string;
  #programs = 0;
  #lastCost = 0;
  #isClosed = false;
  #callsItself = false;
  readonly #source: SocketSource | undefined;
  #sampling: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #hasGaps: boolean;

  /**
   * @param configured the outside servers that the project's configuration names, whether or not it is in effect
   * @param folder holds the hooks' logs
   */
  constructor(
    app: App,
    configured: readonly OutsideServer[],
    folder: string,
    source: SocketSource | undefined = socketSource(),
  ) {
    this.#app = app;
    this.#configured = configured;
    this.#helpers = Object.values(app.config.services).flatMap(({ helper, url = '' }) =>
      helper ? [parseServiceUrl(expand(url, {}))] : [],
    );
    this.#folder = folder;
    this.#source = source;
    this.#hasGaps = !source;
  }

  /** Aborted with a HumanError 'app-not-connected' when a program bypasses the sandbox. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  /** Whether the service may have connected to anything outside the sandbox, such as a test double. */
  get mayCallOut(): boolean {
    return this.#hasGaps || this.#unfaulted.size > 0 || this.#callsItself || this.#helpers.length > 0;
  }

  /** Whether this system failed to show some connections. */
  get hasGaps(): boolean {
    return this.#hasGaps;
  }

  /** The addresses that the service has connected to, and that could be a database on an unusual port. */
  get unidentified(): string[] {
    return [...this.#unfaulted.values()]
      .filter((remote) => !otherProtocolPorts.includes(remote.port) && !isAllowed(this.#app.config.outside, remote))
      .map(hostAndPort);
  }

  /** Names the service's connections that do not pass through the sandbox, or says that they are unknown. */
  get notes(): Text[] {
    const all = [...this.#unfaulted.keys()].sort();
    const list = formatList(all.slice(0, maxListed));
    const more = all.length - maxListed;
    const others = more > 0 ? text(`, and to ${more} more,`, `及其他 ${more} 个地址`) : text('', '');
    const seen = text(
      `Connections to ${list.en}${others.en} received no faults.`,
      `与 ${list['zh-cn']} ${others['zh-cn']}的连接没有注入故障。`,
    );
    const unknown = text(
      "The service's connections could not all be observed on this system, so it may also have used servers outside the sandbox.",
      '无法在此系统上观察服务的全部连接，因此服务也可能使用了沙箱之外的服务器。',
    );
    return [...(all.length > 0 ? [seen] : []), ...(this.#hasGaps ? [unknown] : [])];
  }

  /**
   * Starts a program, and watches it and its child processes until it ends.
   * @param start receives the variables for the hooks
   * @param endpoints the sandbox addresses that the program is given
   * @param who names a program that is not part of the service
   */
  watch(start: (variables: Record<string, string>) => Program, endpoints: readonly Host[], who?: Text): Program {
    this.signal.throwIfAborted();
    for (const endpoint of endpoints) this.#sandbox.set(hostAndPort(endpoint), endpoint);
    const log = join(this.#folder, String(++this.#programs));
    const program = start({ [logVariable]: log, [blockedVariable]: this.#blocked(endpoints) });
    if (program.pid !== undefined) this.#watched.set(program.pid, { program, who, listensOn: new Set(), log });
    this.#schedule(0);
    return program;
  }

  /** Accepts connections to loopback ports that belong to the session, such as those of links. */
  allow(ports: readonly number[]): void {
    for (const port of ports) this.#sandbox.set(`127.0.0.1:${port}`, { host: '127.0.0.1', port });
  }

  /** Takes a sample now. @throws HumanError 'app-not-connected' if any program has bypassed the sandbox. */
  async check(): Promise<void> {
    await this.#sample();
    this.signal.throwIfAborted();
  }

  /** Ends the session because a program has tried to reach a server. */
  refuse(cause: Text, next: Text): void {
    this.#stop.abort(new HumanError('app-not-connected', cause, next));
    for (const { program } of this.#watched.values()) program.kill().catch(() => {});
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await this.#sampling;
  }

  /** Hooks cannot compare names with IP addresses, so they know a server only by its port and by whether it is local. */
  #blocked(endpoints: readonly Host[]): string {
    const keyOf = ({ host, port }: Host): string => `${isLoopback(host) ? 'local' : 'remote'}:${port}`;
    const allowed = [...endpoints, ...allowedServers(this.#app.config.outside)].map(keyOf);
    const usual = sandboxKinds
      .filter((kind) => isForbidden({ kind, host: '', port: 0 }, [], this.#app.servers))
      .flatMap((kind) => [`local:${defaultPorts[kind]}`, `remote:${defaultPorts[kind]}`]);
    return [...new Set([...usual, ...this.#configured.map(keyOf)])].filter((key) => !allowed.includes(key)).join(' ');
  }

  #schedule(ms: number): void {
    if (this.#timer || this.#isClosed || this.#watched.size === 0) return;
    this.#timer = setTimeout(async () => {
      const began = performance.now();
      await this.#sample();
      this.#timer = undefined;
      // One slow sample says little, because new sockets or a busy machine may have caused it.
      const cost = performance.now() - began;
      this.#schedule(Math.min(pause.max, Math.max(pause.min, Math.min(cost, this.#lastCost) * pause.factor)));
      this.#lastCost = cost;
    }, ms).unref();
  }

  #sample(): Promise<void> {
    this.#sampling = this.#sampling.then(async () => {
      if (this.#watched.size === 0 || this.signal.aborted) return;
      // The logs are read first, so that the sample includes any listener of the program's own that they name.
      const programs = [...this.#watched].map(([pid, watched]) => {
        if (watched.program.ending) this.#watched.delete(pid);
        return { pid, watched, log: readSystemFile(watched.log) };
      });
      const sockets = await this.#source?.socketsOf(programs.map(({ pid }) => pid)).catch(() => undefined);
      this.#hasGaps ||= !sockets;
      for (const { pid, watched, log } of programs) await this.#checkSockets(watched, sockets?.get(pid) ?? [], log);
    });
    return this.#sampling;
  }

  async #checkSockets({ who, listensOn }: Watched, sockets: readonly TcpSocket[], log: string): Promise<void> {
    const logged = (state: string): Host[] =>
      Array.from(log.matchAll(new RegExp(`^${state} (\\S+) (\\d+)$`, 'gm')), ([, host = '', port]) => ({
        host,
        port: Number(port),
      }));
    for (const remote of logged('blocked'))
      this.#refuseConnection(who, (await this.#forbidden(remote)) ?? { kind: undefined, ...remote }, true);
    for (const { localPort, remote } of sockets) if (!remote) listensOn.add(localPort);
    const outgoing = sockets.flatMap(({ localPort, remote }) => (remote && !listensOn.has(localPort) ? remote : []));
    for (const remote of [...logged('open'), ...outgoing]) {
      const address = hostAndPort(remote);
      const isAmong = (known: ReadonlyMap<string, Host>): boolean =>
        known.has(address) || [...known.values()].some((one) => isSameServer(one, remote));
      const isOwn = isLoopback(remote.host) && listensOn.has(remote.port);
      this.#callsItself ||= isOwn && !who;
      if (isOwn || isAmong(this.#sandbox)) continue;
      const server = this.#accepted.has(address) ? undefined : await this.#forbidden(remote);
      if (server) return this.#refuseConnection(who, server, false);
      this.#accepted.add(address);
      const isHelper = this.#helpers.some((one) => one && isSameServer(one, remote));
      if (!who && !isHelper && !isAmong(this.#unfaulted)) this.#unfaulted.set(address, remote);
    }
  }

  /** Recognizes a database by the project's configuration, its port or the program that listens there. */
  async #forbidden(remote: Host): Promise<OutsideServer | undefined> {
    if (isAllowed(this.#app.config.outside, remote)) return undefined;
    const named = this.#configured.find((server) => isSameServer(server, remote));
    if (named) return named;
    const program = isLoopback(remote.host) ? await this.#source?.listenerOn(remote.port).catch(() => {}) : undefined;
    const kind = program && serverProgram.test(program) ? kindNamed(program) : kindAtPort(remote.port);
    return kind && isForbidden({ kind, ...remote }, [], this.#app.servers) ? { kind, ...remote } : undefined;
  }

  #refuseConnection(name: Text | undefined, server: OutsideServer, wasBlocked: boolean): void {
    const [who, target, setting] = [
      name ?? text('The service', '服务'),
      describeServer(server),
      describeSetting(server),
    ];
    const event = wasBlocked
      ? text(
          `${who.en} tried to connect to ${target.en}, outside the sandbox. The connection was blocked, and the test was stopped.`,
          `${who['zh-cn']}试图连接沙箱之外${target['zh-cn']}。该连接已被拦截，测试已终止。`,
        )
      : text(
          `${who.en} connected to ${target.en}, outside the sandbox, and was stopped. It may have changed data there.`,
          `${who['zh-cn']}连接了沙箱之外${target['zh-cn']}，已被终止。它可能已经改动了其中的数据。`,
        );
    const source = setting && text(`The address matches ${setting.en}.`, `该地址与 ${setting['zh-cn']} 一致。`);
    this.refuse(source ? joinSentences([event, source]) : event, howToRedirect(this.#app, server));
  }
}
