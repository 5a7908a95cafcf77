/** The sandbox's end of the connections that src/servers/driver-hooks/timer-channel.ts describes, for one program. */
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';

/** The milliseconds until the first job's timer is due, and until anything else may run. */
export interface Schedule {
  readonly job: number;
  readonly other: number;
  readonly readsClock: boolean;
}

const working: Schedule = { job: 0, other: 0, readsClock: false };
/** A process that takes longer to answer is working or, at the end of a run, stuck. In milliseconds. */
const answerLimits = { working: 100, stuck: 5000 } as const;

export const earliest = (all: readonly Schedule[]): Schedule => ({
  job: Math.min(...all.map(({ job }) => job)),
  other: Math.min(...all.map(({ other }) => other)),
  readsClock: all.some(({ readsClock }) => readsClock),
});

export class Timers {
  port = 0;
  /** For each process, the functions that receive the answers that it owes. */
  readonly #processes = new Map<Socket, ((schedule: Schedule) => void)[]>();

  /** Whether the program has hooks that answer. */
  get isConnected(): boolean {
    return this.#processes.size > 0;
  }

  accept(socket: Socket): void {
    const waiting: ((schedule: Schedule) => void)[] = [];
    this.#processes.set(socket.setNoDelay().unref(), waiting);
    socket.once('close', () => {
      this.#processes.delete(socket);
      for (const answer of waiting) answer(working);
    });
    createInterface(socket)
      .on('error', () => {})
      .on('line', (line) => {
        const [, job, other, reads] = /^(\d+) (\d+) (\d)$/.exec(line) ?? [];
        waiting.shift()?.(job ? { job: Number(job), other: Number(other), readsClock: reads === '1' } : working);
      });
  }

  /** Makes the jobs due `ms` milliseconds sooner, and returns what is then scheduled. */
  advance(ms: number): Promise<Schedule> {
    return Promise.race([this.#ask(ms), delay(answerLimits.working, working, { ref: false })]);
  }

  /** Ends a run that has skipped time. Returns whether the program may have read a clock since. */
  endRun(): Promise<boolean> {
    const answer = this.#ask(-1).then(({ readsClock }) => readsClock);
    return Promise.race([answer, delay(answerLimits.stuck, true, { ref: false })]);
  }

  async #ask(ms: number): Promise<Schedule> {
    const answers = Array.from(this.#processes, ([socket, waiting]) => {
      socket.write(`${ms}\n`);
      return new Promise<Schedule>((resolve) => waiting.push(resolve));
    });
    return earliest(await Promise.all(answers));
  }
}
