/** Keeps the clocks of a run's client processes in step, and collects how their code uses time. */
import { within } from '../../common/platform/timeouts.ts';
import type { TimeReport, TimerMode, TimeUse } from '../../common/protocol/time-skips.ts';
import type { ClientProcess } from './client-process.ts';

/** Extra time for a process to respond, in milliseconds. It may have been frozen or killed since it was asked. */
const responseMargin = 500;

export class ClientClocks {
  /** The time by which the clocks have advanced, in milliseconds. A restarted process starts from this value. */
  skipped = 0;
  readonly uses: { readonly process: string; readonly use: TimeUse; readonly service: string | undefined }[] = [];
  readonly #clients: ReadonlyMap<string, ClientProcess>;
  readonly #waiting = new Map<number, (left: readonly number[]) => void>();
  #ids = 0;

  constructor(clients: ReadonlyMap<string, ClientProcess>) {
    this.#clients = clients;
  }

  receive(process: string, report: TimeReport): void {
    if (report.type === 'timers') this.#waiting.get(report.id)?.(report.left);
    else this.uses.push({ process, use: report.use, service: report.service });
  }

  /**
   * Waits until a process is between commands, and returns the milliseconds left on its first and last timers.
   * @param hold whether to keep its timers from firing until {@link advance} is called
   */
  async settle(name: string, maxWait: number, hold: boolean): Promise<readonly number[]> {
    const client = this.#clients.get(name);
    if (!client) return [];
    const id = this.#ids++;
    const response = new Promise<readonly number[]>((resolve) => this.#waiting.set(id, resolve));
    client.send({ type: 'settle', id, maxWait, hold });
    return within(maxWait + responseMargin, Promise.race([response, client.gone.then(() => [])]))
      .catch(() => [])
      .finally(() => this.#waiting.delete(id));
  }

  /** Like {@link settle}, but does not wait for commands. It has no timeout, because a hung process ends the run. */
  async probe(name: string): Promise<readonly number[]> {
    const client = this.#clients.get(name);
    if (!client) return [];
    const id = this.#ids++;
    const response = new Promise<readonly number[]>((resolve) => this.#waiting.set(id, resolve));
    client.send({ type: 'probe', id });
    return Promise.race([response, client.gone.then(() => [])]).finally(() => this.#waiting.delete(id));
  }

  /** Gives every process the history's new epoch, and moves its clock by `ms` in either direction. */
  async set(epoch: bigint, ms: number, modeOf: (process: string) => TimerMode): Promise<void> {
    this.skipped += ms;
    for (const [name, client] of this.#clients) {
      client.send({ type: 'begin', epoch: epoch.toString() });
      client.send({ type: 'set-clock', skipped: this.skipped, timers: modeOf(name) });
    }
    await Promise.all([...this.#clients.keys()].map((name) => this.probe(name)));
  }

  /** Advances every clock and releases held timers. */
  advance(ms: number): void {
    this.skipped += ms;
    for (const client of new Set(this.#clients.values())) client.skipTo(this.skipped);
  }
}
