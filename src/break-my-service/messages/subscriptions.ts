/** Tracks the queues that each process should consume, because a consumer that is missing changes what a run tests. */
import { until } from '../../common/platform/timeouts.ts';
import { stableName } from '../../servers/rabbitmq/queues.ts';
import type { ServiceProcess } from '../system/service-process.ts';

/** All times are in milliseconds. */
const timing = {
  /** How long a process may take to subscribe. Spring AMQP retries every 5 seconds. */
  subscribe: 12_000,
  /** The same for a process that has once failed to subscribe again. */
  hopeless: 200,
} as const;

const queuesOf = ({ gateway }: ServiceProcess): string[] =>
  gateway.channels.flatMap(({ consumers }) => Array.from(consumers.values(), ({ queue }) => stableName(queue)));

/** The instances and the spares run the same program. */
const programOf = ({ name, worker, service }: ServiceProcess): string => (worker || service ? name : '');

export class Subscriptions {
  readonly #usual = new Map<string, readonly string[]>();
  readonly #hopeless = new Set<string>();

  /** Records what the idle processes consume. A queue that only some instances consume is not required of any. */
  learn(processes: readonly ServiceProcess[]): void {
    for (const [program, same] of Map.groupBy(processes, programOf)) {
      const [first = [], ...others] = same.map(queuesOf);
      this.#usual.set(
        program,
        first.filter((queue) => others.every((one) => one.includes(queue))),
      );
    }
  }

  isConsumer(one: ServiceProcess): boolean {
    return Boolean(this.#usual.get(programOf(one))?.length);
  }

  /** Returns the queues that a process has stopped consuming. */
  missing(one: ServiceProcess): string[] {
    const current = queuesOf(one);
    return (this.#usual.get(programOf(one)) ?? []).filter((queue) => !current.includes(queue));
  }

  /** A worker can connect long before it subscribes. */
  async untilStarted(one: ServiceProcess): Promise<void> {
    await until(() => !one.isRunning || this.missing(one).length === 0, { pause: 5, limit: timing.subscribe });
  }

  /** Waits for a process that has lost its connection. Returns false if it keeps running without its consumers. */
  async untilResumed(one: ServiceProcess, signal: AbortSignal): Promise<boolean> {
    const limit = this.#hopeless.has(programOf(one)) ? timing.hopeless : timing.subscribe;
    if (await until(() => !one.isRunning || this.missing(one).length === 0, { pause: 5, limit, signal })) return true;
    this.#hopeless.add(programOf(one));
    return false;
  }
}
