/** Tracks each process's usual queues and connections, because one that is missing changes what a run tests. */
import { setTimeout as delay } from 'node:timers/promises';
import { until } from '../../../common/platform/timeouts.ts';
import { directReplies, stableName } from '../../../servers/rabbitmq/queues.ts';
import type { ServiceProcess } from './service-process.ts';

/** How long a process may take to recover from a fault, in milliseconds. It allows for a backoff of 30 seconds. */
export const recoveryLimit = 35_000;
/** All times are in milliseconds. */
const timing = {
  /** How long a process may take to subscribe. Spring AMQP retries every 5 seconds. */
  subscribe: 12_000,
  /** The same for a command that has once failed to subscribe again. */
  hopeless: 200,
  /** How long a process may take to replace a connection without consumers. */
  reconnect: 6000,
  /** The time for the declarations on a new channel. */
  declare: 20,
} as const;
const temporary = '(temporary queue)';

/** Leaves out the queues that a library consumes only on demand. A temporary queue can return under any name. */
const queuesOf = ({ gateway }: ServiceProcess): string[] =>
  gateway.channels.flatMap(
    ({
      consumers,
      relay: {
        handler: { queues },
      },
    }) =>
      [...consumers.values()].flatMap(({ queue }) => {
        const known = queues.byName.get(queue);
        if (queue === directReplies || queues.celery.owns(queue)) return [];
        return known?.owner || known?.declaration.autoDelete ? temporary : stableName(queue);
      }),
  );

const connectionsOf = ({ gateway }: ServiceProcess): number => new Set(gateway.channels.map(({ relay }) => relay)).size;

/** The instances and the spares run the same program. */
const programOf = ({ name, worker, service }: ServiceProcess): string => (worker || service ? name : '');

export class Subscriptions {
  readonly #usual = new Map<string, readonly string[]>();
  readonly #hopeless = new Set<string>();
  readonly #connections = new Map<string, number>();

  /** Records what the idle processes consume. A queue that only some instances consume is not required of any. */
  learn(processes: readonly ServiceProcess[]): void {
    for (const [program, same] of Map.groupBy(processes, programOf)) {
      this.#connections.set(program, Math.min(...same.map(connectionsOf)));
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

  /** Waits for a publisher to reconnect. One that does so only on demand is waited for once. */
  async untilReconnected(one: ServiceProcess, signal: AbortSignal): Promise<void> {
    const isBack = (): boolean => !one.isRunning || connectionsOf(one) >= (this.#connections.get(programOf(one)) ?? 0);
    if (isBack()) return;
    if (await until(isBack, { pause: 5, limit: timing.reconnect, signal })) await delay(timing.declare);
    else this.#connections.set(programOf(one), connectionsOf(one));
  }

  /** Waits for a process that has lost its connection. Returns false if it keeps running without its consumers. */
  async untilResumed(one: ServiceProcess, signal: AbortSignal): Promise<boolean> {
    const command = one.worker?.join(' ') ?? one.service?.name ?? '';
    const limit = this.#hopeless.has(command) ? timing.hopeless : recoveryLimit;
    if (await until(() => !one.isRunning || this.missing(one).length === 0, { pause: 5, limit, signal })) return true;
    this.#hopeless.add(command);
    return false;
  }
}
