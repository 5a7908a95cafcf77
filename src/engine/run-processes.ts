/** The client processes of one run: where each comes from, and what becomes of it afterwards. */
import { randomBytes } from 'node:crypto';
import { isModule } from '../languages.ts';
import { ClientProcess } from './client-process.ts';
import type { KeptClients } from './kept-clients.ts';
import { isStrange } from './loads.ts';
import type { Participant } from './participants.ts';
import type { RunOptions } from './run-options.ts';
import { endStrays } from './strays.ts';

type Options = Pick<RunOptions, 'client' | 'debug' | 'kept' | 'processes' | 'signal' | 'log'>;

export class RunProcesses {
  readonly #options: Options;
  readonly #mark = randomBytes(12).toString('hex');
  /** Each with where it is kept afterwards, if it is. */
  readonly #all = new Map<ClientProcess, KeptClients | undefined>();
  /** Whether code that is not ours runs under this run's mark. */
  #mayHaveStrays = false;
  #isOver = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /** A process for these clients: one that was kept, or a new one. */
  take(participants: readonly Participant[]): ClientProcess {
    const { client, debug, kept } = this.#options;
    const strange = participants.filter((participant) => isStrange(participant, client));
    const watchdog = debug !== undefined || strange.length > 0;
    const isProgram = !isModule(client.file);
    const isChosen = participants.every(({ file }) => file === undefined);
    const keeper = watchdog ? (isChosen ? kept?.searched : undefined) : isProgram ? undefined : kept?.ours;
    const mark = keeper?.mark ?? this.#mark + randomBytes(4).toString('hex');
    const taken = keeper?.take() ?? this.#fork(mark, watchdog);
    this.#all.set(taken, keeper);
    this.#mayHaveStrays ||= !keeper && (watchdog || isProgram);
    // A program dies with its client; what is left after that goes with the run.
    if (isProgram) taken.exited.then(() => (this.#isOver ? undefined : endStrays(mark))).catch(() => {});
    return taken;
  }

  /** Ends all, and what they have started; resolves when the last is gone. Some are kept instead, unless the run was aborted. */
  async end(): Promise<void> {
    const { signal, log } = this.#options;
    this.#isOver = true;
    await Promise.all(
      [...this.#all].map(([one, keeper]) => (keeper && !signal.aborted ? void keeper.keep(one) : one.kill())),
    );
    if (!this.#mayHaveStrays) return;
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
