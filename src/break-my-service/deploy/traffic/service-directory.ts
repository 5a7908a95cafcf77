/** Knows where each entry of `services` listens, and runs the built-in test doubles. */
import { Agent } from 'node:http';
import { isIP } from 'node:net';
import { hostAndPort } from '../../../common/inspector/server-url.ts';
import { freePort } from '../../../common/platform/free-port.ts';
import { text } from '../../../common/text/text.ts';
import type { Address } from '../../../servers/network/link.ts';
import { isListening } from '../../../servers/network/listen.ts';
import { AppFileError } from '../../setup/service-file/app-file-error.ts';
import { type NamedService, selfName } from '../../setup/service-file/config.ts';
import type { App } from '../../setup/service-file/read.ts';
import { parseServiceUrl, type ServiceUrl } from '../../setup/service-file/server-addresses.ts';
import { expand, type Variables } from '../../setup/service-file/variables.ts';
import type { Credentials } from '../isolation/credentials.ts';
import type { Callee, Receiver } from './call.ts';
import type { Gateway } from './gateway.ts';
import { type HttpTarget, readinessObstacle } from './http.ts';
import { TestDouble } from './test-double.ts';

const loopback = '127.0.0.1';
/** How long a running test double may take to answer its readiness request, in milliseconds. */
const readyLimit = 10_000;

interface Process extends Address {
  readonly gateway: Gateway;
  readonly isRunning: boolean;
  readonly isCopy: boolean;
}

/** A service that the session starts, in one or two copies. Their addresses change with each restart. */
export class StartedService implements Callee {
  wasCalled = false;
  /** The copy that took the latest call to each route in this run. */
  readonly latest = new Map<string, number>();
  readonly #copies: Process[] = [];
  /** The copy of each call in progress. */
  readonly #open: number[] = [];
  #changed = Promise.withResolvers<void>();
  #isClosed = false;

  /** Waits for every copy, so that the order of a call and a restart never depends on timing. */
  async address(): Promise<Address> {
    this.wasCalled = true;
    while (this.#copies.length === 0 || !this.#copies.every(({ isRunning }) => isRunning)) {
      if (this.#isClosed) throw new Error('The session has ended.');
      await this.#changed.promise;
    }
    const { host, port } = this.#copies[0] as Process;
    return { host, port };
  }

  /** Chooses the less busy copy. If both are equally busy, they take turns at each route. */
  async balance<T>(route: string, send: (address: Address, receiver: Receiver) => Promise<T>): Promise<T> {
    await this.address();
    const turn = (this.latest.get(route) ?? -1) + 1;
    const [next = 0, other = 0] = [turn, turn + 1].map((one) => one % this.#copies.length);
    const load = (copy: number): number => this.#open.filter((one) => one === copy).length;
    const chosen = load(other) < load(next) ? other : next;
    const { host, port, gateway } = this.#copies[chosen] as Process;
    this.latest.set(route, chosen);
    this.#open.push(chosen);
    return send({ host, port }, gateway).finally(() => this.#open.splice(this.#open.indexOf(chosen), 1));
  }

  use(ready: Process, isCopy: boolean): void {
    this.#copies[Number(isCopy)] = ready;
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  close(): void {
    this.#isClosed = true;
    this.#changed.resolve();
  }
}

export class ServiceDirectory {
  readonly callees = new Map<string, Callee>();
  readonly started = new Map<string, StartedService>();
  readonly doubles: TestDouble[] = [];
  readonly #addresses = new Map<string, Address>();
  readonly #urls = new Map<string, ServiceUrl>();
  readonly #agent = new Agent();
  readonly #credentials: Credentials;

  constructor(credentials: Credentials) {
    this.#credentials = credentials;
  }

  /** @throws AppFileError if a `url` is not ready. */
  async open(app: App): Promise<void> {
    for (const [name, service] of Object.entries(app.config.services)) {
      if (service.url) await this.#addUrl(app, service);
      else if (service.routes) await this.addDouble(name, service.routes);
      else if (service.start) {
        this.#addresses.set(name, { host: loopback, port: await freePort() });
        if (!service.helper) this.#addStarted(name);
      }
    }
    if (!app.config.callsSelf) return;
    this.#addresses.set(selfName, { host: loopback, port: await freePort() });
    this.#addStarted(selfName);
  }

  async addDouble(name: string, routes: NonNullable<NamedService['routes']>): Promise<TestDouble> {
    const double = await TestDouble.start(routes);
    this.doubles.push(double);
    this.callees.set(name, double);
    this.#addresses.set(name, await double.address());
    return double;
  }

  #addStarted(name: string): void {
    const started = new StartedService();
    this.started.set(name, started);
    this.callees.set(name, started);
  }

  /** The direct addresses of all entries. */
  get addresses(): Address[] {
    return [...this.#addresses.values()];
  }

  /** Directs calls to a process that has become ready. Steps go to the first copy. */
  publish(name: string, ready: Process, isCopy: boolean = ready.isCopy): void {
    if (!isCopy) this.#addresses.set(name, { host: ready.host, port: ready.port });
    this.started.get(name)?.use(ready, isCopy);
  }

  /** Returns the direct address of an entry. Requests to it get no faults. */
  target(name: string): HttpTarget {
    const address = this.#addresses.get(name);
    if (!address) throw new Error(`${name} has no address.`);
    return { ...address, agent: this.#agent, credentials: this.#credentials };
  }

  /** @param ports the loopback ports that replace direct addresses, such as those of a process's links */
  variables(ports?: ReadonlyMap<string, number>): Variables {
    const entries = [...this.#addresses].flatMap(([name, direct]) => {
      const { prefix = 'http://', suffix = '', host: written } = this.#urls.get(name) ?? {};
      const port = ports?.get(name) ?? direct.port;
      // A certificate for localhost is not valid for an IP address.
      const isNamed = written === 'localhost' && /^https:/i.test(prefix);
      const host = isNamed ? written : port === direct.port ? direct.host : loopback;
      const url = `${prefix}${hostAndPort({ host, port })}${suffix}`;
      return Object.entries({ url, host, port }).map(([property, value]) => [`${name}.${property}`, value]);
    });
    return Object.fromEntries(entries);
  }

  async close(): Promise<void> {
    this.#agent.destroy();
    for (const started of this.started.values()) started.close();
    await Promise.all(this.doubles.map((double) => double.close()));
  }

  async #addUrl(app: App, { name, url: template = '', start, ready, helper }: NamedService): Promise<void> {
    const url = parseServiceUrl(expand(template, {})) as ServiceUrl;
    const [path, shown, live] = [['services', name, 'url'], hostAndPort(url), await listenerAt(url)];
    if (start && live)
      throw new AppFileError(
        app,
        path,
        text(`${name} cannot start, because ${shown} is already in use`, `${shown} 已被占用，因此无法启动 ${name}`),
        text(
          'Stop the program that listens there, or remove "start" to use that program.',
          '请停止在该地址监听的程序，或删除 "start" 以直接使用该程序。',
        ),
      );
    const address = live ?? { host: loopback, port: url.port };
    this.#urls.set(name, url);
    this.#addresses.set(name, address);
    if (!helper) this.callees.set(name, { address: async () => address });
    if (start) return;
    const reason = live
      ? (await readinessObstacle(this.target(name), ready, readyLimit))?.reason
      : text(`nothing is listening on ${shown}`, `${shown} 上没有程序在监听`);
    if (!reason) return;
    throw new AppFileError(
      app,
      path,
      text(`${name} is not ready: ${reason.en}`, `${name} 尚未就绪：${reason['zh-cn']}`),
      text(
        'Start it before the test, or replace "url" with a "start" command.',
        '请在测试之前启动它，或把 "url" 改为 "start" 命令。',
      ),
    );
  }
}

/** No name is resolved, so a hosts file cannot lead away from this machine. */
async function listenerAt({ host: written, port }: Address): Promise<Address | undefined> {
  const isSpecific = isIP(written) > 0 && !['0.0.0.0', '::'].includes(written);
  for (const host of isSpecific ? [written] : [loopback, '::1'])
    if (await isListening({ host, port })) return { host, port };
  return undefined;
}
