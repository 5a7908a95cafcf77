/** The search's peer: bursts of requests to processes that have no links and no driver hooks, on the same servers. */
import { setTimeout as delay } from 'node:timers/promises';
import { DataReset } from '../../../src/break-my-service/deploy/data/data-reset.ts';
import { prepare } from '../../../src/break-my-service/deploy/data/prepare.ts';
import { runQuery } from '../../../src/break-my-service/deploy/data/queries.ts';
import { type AppSandbox, withSandbox } from '../../../src/break-my-service/deploy/sandbox.ts';
import { replayHeader } from '../../../src/break-my-service/deploy/traffic/call.ts';
import { type HttpTarget, send } from '../../../src/break-my-service/deploy/traffic/http.ts';
import { TestDouble } from '../../../src/break-my-service/deploy/traffic/test-double.ts';
import { callVariablesIn } from '../../../src/break-my-service/setup/service-file/call-conditions.ts';
import type { HttpRequest, Scenario } from '../../../src/break-my-service/setup/service-file/config.ts';
import type { App } from '../../../src/break-my-service/setup/service-file/read.ts';
import { matchRoute } from '../../../src/break-my-service/setup/service-file/route-patterns.ts';
import { type CallFilter, parseCallCondition } from '../../../src/break-my-service/setup/service-file/syntax.ts';
import { until } from '../../../src/common/platform/timeouts.ts';
import { parseSettings } from '../../../src/common/protocol/settings.ts';
import { DirectServices } from '../app-direct.ts';

export interface Shape {
  readonly name: string;
  /** The number of requests, which repeat those of the scenario. Default: the scenario's own number. */
  readonly size?: number;
  /** The time over which the requests start, in milliseconds. It lets a request arrive just after a lock's release. */
  readonly spread?: number;
}

/** The bursts take turns in this order. */
export const shapes: readonly Shape[] = [
  { name: '20 at once', size: 20 },
  { name: '20 within 20 ms', size: 20, spread: 20 },
  { name: 'as written' },
];

export interface Hit {
  readonly invariant: string;
  readonly shape: Shape;
  /** The `performance.now()` at which the violation was first seen. */
  readonly at: number;
}

/** Consumers have finished when the database has not changed for this long, in milliseconds. */
const quiet = 100;

export class Peer {
  /** The number of bursts so far. */
  bursts = 0;
  readonly #sandbox: AppSandbox;
  readonly #direct = new DirectServices();
  readonly #data: DataReset;
  readonly #doubles: TestDouble[] = [];
  /** The calls that have taken effect at the test doubles since the last reset. */
  #calls: string[] = [];

  private constructor(sandbox: AppSandbox) {
    this.#sandbox = sandbox;
    this.#data = new DataReset(sandbox);
  }

  /** Passes `use` the `performance.now()` at which the servers began to start. A burst needs nothing that precedes it. */
  static run<T>(app: App, use: (peer: Peer, began: number) => Promise<T>): Promise<T> {
    let began = 0;
    const options = {
      app,
      settings: parseSettings({ runtime: 'processes' }),
      owner: { window: `bench-${process.pid}` },
      signal: new AbortController().signal,
      progress() {
        began ||= performance.now();
      },
      log() {},
    };
    return withSandbox(options, async (sandbox) => {
      const peer = new Peer(sandbox);
      try {
        await peer.#start();
        return await use(peer, began);
      } finally {
        await Promise.all([peer.#direct.stop(), ...peer.#doubles.map((double) => double.close())]);
      }
    });
  }

  /** Repeats bursts on reset data, each shape at least once, until an invariant is violated or the time is over. */
  async find(scenario: string, allowed: readonly Shape[], seconds: number): Promise<Hit | undefined> {
    const deadline = performance.now() + seconds * 1000;
    for (let i = 0; allowed.length > 0 && (i < allowed.length || performance.now() < deadline); i++) {
      const hit = await this.burst(scenario, allowed[i % allowed.length] as Shape);
      if (hit) return hit;
    }
    return undefined;
  }

  /** @param isSerial whether to send the requests one at a time, which shows whether a violation needs an overlap */
  async burst(name: string, shape: Shape, isSerial = false): Promise<Hit | undefined> {
    const { config } = this.#sandbox.app;
    const scenario = config.scenarios[name] as Scenario;
    const { before, together, after } = scenario;
    if (this.bursts++ > 0) await this.#reset();
    await this.#runSteps(before);
    const sent: Promise<unknown>[] = [];
    for (let i = 0; i < (shape.size ?? together.length); i++) {
      const start = (): Promise<unknown> => this.#send(together[i % together.length] as HttpRequest, i % 2);
      sent.push(shape.spread ? delay(Math.random() * shape.spread).then(start) : start());
      if (isSerial) await sent[i];
    }
    await Promise.all(sent);
    await this.#untilConsumed();
    await this.#runSteps(after);
    const invariant = await this.#violated(scenario);
    const at = performance.now();
    if (!invariant) return undefined;
    // A late consumer may still repair the data.
    const holds = async (): Promise<boolean> => !(await this.#violated(scenario));
    if (this.#sandbox.broker && (await until(holds, { pause: quiet, limit: config.settle }))) return undefined;
    return { invariant, shape, at };
  }

  async #start(): Promise<void> {
    for (const { name, routes } of Object.values(this.#sandbox.app.config.services)) {
      if (!routes) continue;
      const double = await TestDouble.start(routes, async (call, { status = 500, headers }) => {
        if (status < 400 && !headers[replayHeader]) this.#calls.push(call);
      });
      this.#doubles.push(double);
      this.#direct.ports.set(name, (await double.address()).port);
    }
    await prepare(this.#sandbox);
    await Promise.all([this.#data.save(), this.#direct.start(this.#sandbox)]);
  }

  async #reset(): Promise<void> {
    await this.#untilConsumed();
    await this.#data.restore();
    for (const double of this.#doubles) double.reset();
    this.#calls = [];
  }

  /** @throws if the service does not respond, because a burst without effect would look like a pass. */
  async #send(request: HttpRequest, instance: number): Promise<number> {
    const target = this.#direct.instances[instance] as HttpTarget;
    const { status, body } = await send(target, request, this.#sandbox.app.config.requestTimeout);
    if (status === undefined || status === 404) throw new Error(`${request.send} failed: ${body}`);
    return status;
  }

  async #runSteps(steps: Scenario['before']): Promise<void> {
    for (const step of steps) {
      if (!('send' in step) || step.service || Object.keys({ ...step.save, ...step.expect }).length > 0)
        throw new Error('The burst supports only steps that are plain requests.');
      if ((await this.#send(step, 0)) >= 400) throw new Error(`The step ${step.send} failed.`);
    }
  }

  /** Without a link, nothing reports a delivery. Every consumer of the samples writes to Postgres. */
  async #untilConsumed(): Promise<void> {
    const { broker, data } = this.#sandbox;
    let last: string | undefined;
    const isQuiet = async (): Promise<boolean> => {
      const previous = last;
      last = String((await data.get('postgres')?.query?.('SELECT pg_current_wal_insert_lsn()'))?.rows);
      return last === previous;
    };
    if (broker) await until(isQuiet, { pause: quiet, limit: 5000 });
  }

  async #violated(scenario: Scenario): Promise<string | undefined> {
    if (Object.keys({ ...scenario.responses, ...scenario.commands }).length > 0)
      throw new Error('The burst supports only "noRows" and "calls".');
    const count = ({ route }: CallFilter): number => this.#calls.filter((call) => matchRoute(route, call)).length;
    const variables = Object.fromEntries(callVariablesIn(scenario).map(([name, filter]) => [name, count(filter)]));
    for (const [name, query] of Object.entries(scenario.noRows))
      if ((await runQuery(this.#sandbox, query, [name], variables))?.rows.length) return name;
    for (const [name, written] of Object.entries(scenario.calls)) {
      const condition = parseCallCondition(written);
      if (count(condition) < condition.min || count(condition) > condition.max) return name;
    }
    return undefined;
  }
}
