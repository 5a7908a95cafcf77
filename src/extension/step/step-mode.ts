/** Turns the learner's actions in step mode into requests to the lab process, one at a time and in order. */
import * as v from 'valibot';
import * as vscode from 'vscode';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import { foundChallengeId, maxMoves } from '../../common/protocol/step/moves.ts';
import { scheduleOf } from '../../common/protocol/step/schedule.ts';
import { type StepState, stepState } from '../../common/protocol/step/step-state.ts';
import { cancelledError, reportOf } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Host } from '../actions/host.ts';
import { leaveReplay, setSelection, showLab, startLab, startServers } from '../actions/lab-actions.ts';
import { abortScene, setLatestHistory } from '../actions/run-scene.ts';
import { localize, showingErrors } from '../ui/notifications.ts';
import { withProgress } from '../ui/progress-indicator.ts';
import { NextLineMarks } from './next-line-marks.ts';
import { type Play, playKey, savedPlay } from './play.ts';
import { StepCode } from './step-code.ts';
import { requireChallenge, requireRoomForMove } from './step-errors.ts';

let instance: StepMode | undefined;

/** Step mode is created at its first use, and lasts until the window closes. */
export function stepMode(host: Host): StepMode {
  instance ??= new StepMode(host);
  return instance;
}

export function isStepping({ session, panel }: Host): boolean {
  return session.state.page === 'challenge' && !panel.replayed;
}

class StepMode {
  readonly #host: Host;
  readonly #code: StepCode;
  readonly #marks = new NextLineMarks();
  readonly #enqueue = serialQueue();
  #cancellation = new AbortController();
  #pending = 0;
  #error: Text | undefined;
  #play: Play | undefined;
  #marked: StepState | undefined;

  constructor(host: Host) {
    this.#host = host;
    this.#code = new StepCode(host);
    host.session.onChange(() => this.#followSession());
    host.panel.onMessage(({ type }) => type === 'ready' && this.#sendStatus());
    vscode.workspace.onDidSaveTextDocument(({ uri }) => {
      const isPlayed = this.#play?.client === mine && this.#code.sources.has(uri.fsPath);
      if (!isPlayed || host.exercises.saving || host.session.state.phase !== 'ready' || !isStepping(host)) return;
      void showingErrors(host.log, () => this.#change((play) => play, { quiet: true }));
    });
  }

  get busy(): boolean {
    return this.#pending > 0;
  }

  /** Cancels the request in progress and those that wait for it. */
  cancel(): void {
    this.#cancellation.abort(cancelledError());
    this.#cancellation = new AbortController();
  }

  /** Shows a challenge, by default with its flawed client and no moves. */
  async open(lab: LabInfo, wanted: Pick<Play, 'challenge'> & Partial<Play>): Promise<void> {
    const host = this.#host;
    this.cancel();
    await this.#request(async (signal) => {
      const { challenge, found = challenge === foundChallengeId ? this.#current()?.found : undefined } = wanted;
      const client = requireChallenge(lab, { ...wanted, found });
      if (client === mine) await this.#code.saveExercise(lab);
      await abortScene(host);
      this.#play = undefined;
      const play = { moves: [], ...wanted, lab: lab.id, client, found };
      try {
        await unlessAborted(signal, startLab(host, lab.id, { page: 'challenge', challenge, client }));
      } finally {
        if (this.#isSelected(play)) this.#keep(play);
      }
      if (!this.#isSelected(play)) return;
      host.panel.page.focus();
      await this.#goTo(lab, play, signal);
    });
  }

  /** Converts a failure that the fault search found. If that is not possible, the panel stays on the failure. */
  openFailure(lab: LabInfo, client: string, failure: string): Promise<void> {
    const host = this.#host;
    return this.#request(async (signal) => {
      if (client === mine) await this.#code.saveExercise(lab);
      const code = await this.#code.prepare(lab, client, foundChallengeId, signal);
      await startServers(host, lab);
      const answer = await withProgress(
        localize(text('Converting the failure to moves', '正在把错误转换为单步调度')),
        vscode.ProgressLocation.Notification,
        (options) =>
          host.process.request(
            { method: 'step', challenge: foundChallengeId, client, ...code, moves: [], failure },
            options,
          ),
        signal,
      );
      setSelection(host, { page: 'challenge', challenge: foundChallengeId, client, mine: code.mine });
      this.#keep({ ...scheduleOf(lab.id, v.parse(stepState, answer)), ended: true, revision: code.revision });
      await showLab(host, lab, client);
    });
  }

  resume(): Promise<void> {
    return this.#change((play) => play);
  }

  /** Ignores a move that was chosen on other code, or that earlier requests have made impossible. */
  move(move: string): Promise<void> {
    const chosenOn = this.#play;
    return this.#change((play, step) => {
      const isSame = (['challenge', 'client', 'revision'] as const).every((key) => play[key] === chosenOn?.[key]);
      if (!isSame || !step || !offeredMoves(step).includes(move)) return undefined;
      requireRoomForMove(step);
      return { ...play, moves: [...playedMoves(step), move], adapt: false };
    });
  }

  undo(): Promise<void> {
    return this.#change((play, step) => {
      const moves = step ? playedMoves(step) : play.moves;
      return moves.length > 0
        ? { ...play, moves: moves.slice(0, -1), ended: false, adapt: !step && play.adapt === true }
        : undefined;
    });
  }

  restart(): Promise<void> {
    return this.#change((play) => ({ ...play, moves: [], adapt: false }));
  }

  showSolution(): Promise<void> {
    return this.#change((play, step) => {
      const challenge =
        step?.challenge ?? this.#host.session.state.lab?.challenges?.find(({ id }) => id === play.challenge);
      return (
        challenge && { ...play, client: challenge.client, moves: challenge.solution, adapt: false, origin: 'solution' }
      );
    });
  }

  /** Plays the same moves on other code. */
  tryOn(client: string): Promise<void> {
    return this.#change((play) => ({ ...play, client, adapt: play.moves.length > 0 }));
  }

  /** Resolves when the earlier requests have ended. */
  settled(): Promise<void> {
    return this.#request(async () => {});
  }

  /**
   * @param by runs when the earlier requests have ended, and returns undefined to change nothing
   * @param quiet whether to leave the editors as they are, because the learner is typing
   */
  #change(by: (play: Play, step?: StepState) => Play | undefined, { quiet = false } = {}): Promise<void> {
    return this.#request(async (signal) => {
      const { session, panel } = this.#host;
      const { lab } = session.state;
      const before = this.#current();
      const next = before && by(before, session.position);
      if (!lab || !next) return;
      this.#play = before;
      if (next.client === mine && (next.adapt || before.client !== mine || !session.position) && !quiet)
        await this.#code.saveExercise(lab);
      await leaveReplay(this.#host);
      if (!quiet && !panel.page.visible) await showLab(this.#host, lab);
      await this.#goTo(lab, next, signal, quiet);
    });
  }

  async #goTo(lab: LabInfo, wanted: Play, signal: AbortSignal, quiet = false): Promise<void> {
    const host = this.#host;
    const { challenge, client, found } = wanted;
    const before = this.#play ?? wanted;
    const isCodeShown = host.session.position?.client === client;
    const code = await this.#code.prepare(lab, client, challenge, signal);
    // The file may also have changed outside the editor. A move that was chosen on the old code is then dropped.
    const isEdited = client === before.client && before.revision !== undefined && before.revision !== code.revision;
    const moves = isEdited && wanted.moves.length > before.moves.length ? before.moves : wanted.moves;
    const adapt = moves.length > 0 && (isEdited || wanted.adapt === true);
    signal.throwIfAborted();
    await unlessAborted(signal, startServers(host, lab));
    const finish = adapt && wanted.ended && moves.at(-1) !== 'finish' && moves.length < maxMoves ? ['finish'] : [];
    const request = { method: 'step', challenge, client, ...code, moves: moves.concat(finish), adapt, found } as const;
    const step = v.parse(stepState, await host.process.request(request, { signal }));
    if (!this.#isSelected(wanted)) return;
    const origin = moves.length > 0 ? wanted.origin : undefined;
    this.#keep({
      ...wanted,
      moves,
      adapt,
      ...(!adapt && { ended: step.end !== undefined }),
      origin,
      revision: code.revision,
    });
    if (step.end) await setLatestHistory(host, step.end.file);
    if (step.end?.reached && !origin && !found && client === step.challenge.client) await this.#credit(lab, step);
    if (!this.#isSelected(wanted)) return;
    if (!isCodeShown) setSelection(host, { page: 'challenge', client, mine: code.mine });
    if (quiet) return;
    if (!isCodeShown) await showLab(host, lab, client);
    const line = this.#marks.current;
    if (line) host.source.reveal(line).catch((error) => host.log.debug(String(error)));
  }

  #credit(lab: LabInfo, { challenge: { id }, played }: StepState): Promise<void> {
    return this.#host.learning.changeLab(lab.id, ({ challenges }) => ({
      challenges: {
        ...challenges,
        [id]: { ...challenges?.[id], best: Math.min(challenges?.[id]?.best ?? Infinity, played.length) },
      },
    }));
  }

  async #request(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const { signal } = this.#cancellation;
    this.#pending++;
    this.#error = undefined;
    this.#sendStatus();
    await this.#enqueue(async () => {
      try {
        signal.throwIfAborted();
        this.#error = undefined;
        await work(signal);
      } catch (error) {
        const report = reportOf(error);
        if (signal.aborted || report.code === 'cancelled') return;
        this.#error = report.text;
        // The panel and the Problems view show a compile error. A notification after each save would be in the way.
        if (report.code !== 'does-not-compile' || !isStepping(this.#host)) throw error;
      } finally {
        this.#pending--;
        this.#sendStatus();
      }
    });
  }

  #sendStatus(): void {
    const solutionShown = this.#play?.origin === 'solution';
    this.#host.panel.send({ type: 'step-busy', busy: this.busy, solutionShown, error: this.#error });
  }

  /** Returns the moves in the selected challenge. */
  #current(): Play | undefined {
    const { lab, page, challenge, client } = this.#host.session.state;
    if (!lab || page !== 'challenge' || !challenge) return undefined;
    const play = this.#play ?? savedPlay(this.#host.workspaceState, lab, client);
    return play && this.#isSelected(play) ? play : { lab: lab.id, challenge, client, moves: [] };
  }

  #keep(play: Play): void {
    this.#play = play;
    void this.#host.workspaceState.update(playKey, play);
  }

  #isSelected(play: Play): boolean {
    const { lab, page, challenge } = this.#host.session.state;
    return page === 'challenge' && lab?.id === play.lab && challenge === play.challenge;
  }

  #followSession(): void {
    const { session, process, log } = this.#host;
    if (session.position !== this.#marked) this.#marks.set(session.position, session.state.mine);
    this.#marked = session.position;
    if (!this.#play || this.#isSelected(this.#play)) return;
    this.#play = undefined;
    this.#error = undefined;
    this.#code.forget();
    this.cancel();
    // In any other phase, the lab process has already ended the held processes.
    if (session.state.phase === 'ready') void showingErrors(log, () => process.request({ method: 'abort' }));
  }
}

function playedMoves({ played }: StepState): string[] {
  return played.map(({ move }) => move);
}

function offeredMoves(step: StepState): string[] {
  return [step, ...step.actors, ...step.actors.flatMap(({ steps }) => steps)].flatMap(({ moves }) => moves);
}
