/** The client's side of a time skip: reports how the code uses time, waits for its commands and advances its clock. */

import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import type { TimeReport, TimeRequest, TimeUse } from '../../../common/protocol/time-skips.ts';
import { isBlockingCommand } from '../../../common/run-model/command-classification.ts';
import { realNow, skippedTime } from '../../../servers/instrumentation/skipped-time.ts';
import type { Command, Tracer } from '../../../servers/instrumentation/tracer.ts';
import { mariaDbTimeUse } from '../../../servers/mariadb/clock.ts';
import { postgresTimeUse } from '../../../servers/postgres/clock.ts';
import { redisTimeUse } from '../../../servers/redis/clock.ts';
import { replaceTimeApis } from './node-apis.ts';
import { SkippableTimer } from './timers.ts';

type SentCommand = Pick<Command<unknown>, 'operation' | 'service' | 'args'>;

/** How long a probe waits for a connection attempt, in milliseconds. */
const connectTime = 2000;

export class ClientClock {
  readonly #send: (report: TimeReport) => void;
  readonly #reported = new Set<string>();
  /** When each command or connection attempt in flight began. */
  readonly #inFlight = new Map<Promise<unknown>, number>();
  readonly #connecting = new Set<Promise<unknown>>();
  /** Identifies the latest request, which supersedes any that is still waiting. */
  #latest: TimeRequest | undefined;

  constructor(send: (report: TimeReport) => void) {
    this.#send = send;
  }

  /** Enables time skips until {@link reset}. Call it before the client's code loads. */
  enable(labs: string, skipped: number): void {
    replaceTimeApis(labs, () => this.#report('clock'));
    skippedTime.isEnabled = true;
    this.#set(skipped);
  }

  reset(): void {
    SkippableTimer.closeAll();
    skippedTime.isEnabled = false;
    skippedTime.jumps.length = 0;
    this.#reported.clear();
    this.#inFlight.clear();
    this.#connecting.clear();
    this.#latest = undefined;
  }

  /** Tracks a command that was just sent, or a connection attempt. */
  readonly track = (work: Promise<unknown>, command?: SentCommand): void => {
    if (!skippedTime.isEnabled) return;
    const words = command ? [command.args].flat() : [];
    const use = command && timeUseOf(command.operation, words);
    if (use) this.#report(use, command.service);
    if (command && isBlockingCommand(command.operation, words)) return;
    this.#inFlight.set(work, realNow());
    if (!command) this.#connecting.add(work);
    const done = (): void => {
      this.#inFlight.delete(work);
      this.#connecting.delete(work);
    };
    work.then(done, done);
  };

  async receive(request: TimeRequest): Promise<void> {
    this.#latest = request;
    if (request.type === 'skip-to') {
      this.skipTo(request.skipped);
      return SkippableTimer.release();
    }
    if (request.type === 'set-clock') {
      this.#set(request.skipped);
      if (request.timers === 'running') return SkippableTimer.release();
      SkippableTimer.hold();
      return request.timers === 'due' ? SkippableTimer.fireDue() : undefined;
    }
    if (request.type === 'probe') {
      // A connection attempt never ends while its link is cut.
      for (const end = realNow() + connectTime; this.#connecting.size > 0 && realNow() < end; ) await delay(1);
      await nextTurn();
      await nextTurn();
    } else {
      await this.#settle(request.maxWait);
      if (request.hold && this.#latest === request) SkippableTimer.hold();
    }
    const left = SkippableTimer.timeLeft();
    this.#send({ type: 'timers', id: request.id, left: [...left.slice(0, 1), ...left.slice(-1)] });
  }

  /** Sets the total skipped time. The clock never goes back. */
  skipTo(total: number): void {
    if (total > skippedTime.total) this.#set(total);
  }

  #set(total: number): void {
    if (total === skippedTime.total) return;
    skippedTime.jumps.push({ at: realNow(), total });
    SkippableTimer.reschedule();
  }

  /** Waits for due timers and for commands. A command that is older than `maxWait` counts as blocked from then on. */
  async #settle(maxWait: number): Promise<void> {
    const deadline = realNow() + maxWait;
    do {
      await delay(1);
      await nextTurn();
      for (const [work, began] of this.#inFlight) if (realNow() - began >= maxWait) this.#inFlight.delete(work);
    } while (realNow() < deadline && this.#inFlight.size > 0);
  }

  #report(use: TimeUse, service?: string): void {
    const key = `${use} ${service}`;
    if (this.#reported.has(key)) return;
    this.#reported.add(key);
    this.#send({ type: 'time-use', use, service });
  }
}

function timeUseOf(operation: string, args: readonly unknown[]): TimeUse | undefined {
  if (operation.startsWith('redis.')) return redisTimeUse(operation, args);
  if (operation.startsWith('postgres.')) return postgresTimeUse(String(args[0]));
  return operation.startsWith('mariadb.') ? mariaDbTimeUse(String(args[0])) : undefined;
}

/** Creates the `pause` tool. Its promise never resolves if the run ends first. */
export function createPause(tracer: Tracer): (ms: number) => Promise<void> {
  return (ms) =>
    new Promise((resolve) => {
      const timer = new SkippableTimer(() => {
        forget();
        resolve();
      }, ms);
      const forget = tracer.onEnd(() => timer.close());
    });
}
