/** The client processes of one run: where each comes from, and what becomes of it afterwards. */
import { randomBytes } from 'node:crypto';
import { isModule } from '../languages.ts';
import { ClientProcess } from './client-process.ts';
import { isStrange } from './loads.ts';
import type { Participant } from './participants.ts';
import type { RunOptions } from './run-options.ts';
import { endStrays } from './strays.ts';

type Options = Pick<RunOptions, 'client' | 'debug' | 'kept' | 'processes' | 'signal' | 'log'>;

/** The mark of a process that starts no other, and may outlast its run. */
const ours = 'ours';

export class RunProcesses {
  readonly #options: Options;
  readonly #mark = randomBytes(12).toString('hex');
  /** Those in which nothing runs but the code of our labs. */
  readonly #ours = new Set<ClientProcess>();
  readonly #strange = new Set<ClientProcess>();
  #isOver = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /** A process for these clients: one that was kept, where they run code of ours, or a new one. */
  take(participants: readonly Participant[]): ClientProcess {
    const { client, debug, kept } = this.#options;
    const watchdog = debug !== undefined || participants.some((participant) => isStrange(participant, client));
    const isProgram = !isModule(client.file);
    if (!watchdog && !isProgram) {
      const own = kept?.take() ?? this.#fork(ours, false);
      this.#ours.add(own);
      return own;
    }
    const mark = this.#mark + randomBytes(4).toString('hex');
    const forked = this.#fork(mark, watchdog);
    this.#strange.add(forked);
    // A program dies with its client; what is left after that goes with the run.
    if (isProgram) forked.exited.then(() => (this.#isOver ? undefined : endStrays(mark))).catch(() => {});
    return forked;
  }

  /** Ends all, and what they have started; resolves when the last is gone. Ours are kept where that is asked for, and all went well. */
  async end(): Promise<void> {
    const { kept, signal, log } = this.#options;
    this.#isOver = true;
    const ending = [...this.#strange];
    if (kept && !signal.aborted) for (const own of this.#ours) void kept.keep(own);
    else ending.push(...this.#ours);
    await Promise.all(ending.map((one) => one.kill()));
    if (this.#strange.size === 0) return;
    await endStrays(this.#mark).catch((error) => log(`what clients started could not be ended: ${error}`));
  }

  #fork(mark: string, watchdog: boolean): ClientProcess {
    const { processes } = this.#options;
    const forked = new ClientProcess(mark, watchdog);
    const { pid } = forked;
    if (pid === undefined) return forked;
    processes.begun(pid);
    void forked.exited.then(() => processes.ended(pid));
    return forked;
  }
}
