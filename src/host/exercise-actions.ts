/** What the learner can do with an exercise: each command, lens and button of the panel's card ends in one of these. */
import { isAbsolute, relative } from 'node:path';
import * as vscode from 'vscode';
import { byTrack, type LabInfo, mine } from '../protocol/catalogue.ts';
import type { Actions, Parts, Target } from './actions.ts';
import { documentUri } from './code.ts';
import { saved } from './exercise.ts';
import { commands } from './ids.ts';
import type { Learning } from './learning.ts';
import { say } from './messages.ts';

export class ExerciseActions {
  readonly #actions: Actions;
  readonly #parts: Parts;
  readonly #learning: Learning;

  constructor(actions: Actions, parts: Parts, learning: Learning) {
    this.#actions = actions;
    this.#parts = parts;
    this.#learning = learning;
  }

  /** Brings the learner's file into sight with the panel beside it, and makes it what Run runs. */
  async open({ lab: id }: Target = {}): Promise<LabInfo | undefined> {
    const lab = await this.#actions.lab(id);
    if (!lab) return undefined;
    await this.#actions.leaveReplay();
    await this.#actions.takeUp(lab);
    await this.#actions.choose({ client: mine });
    return lab;
  }

  /** Runs the chosen scene, or the one that is named, on the learner's file. */
  async run(target: Target = {}): Promise<void> {
    const lab = await this.open(target);
    if (lab) await this.#actions.run({ ...target, lab: lab.id, client: mine });
  }

  /**
   * Searches for what breaks the learner's file, and notes when it has held at every place.
   * @param ask whether to ask for how long
   */
  async breakIt(target: Target = {}, ask = true): Promise<void> {
    const { breakMyCode } = await import('./break.ts');
    const searched = await breakMyCode(this.#actions, this.#parts, target, ask);
    if (!searched?.held) return;
    const { withPlaces } = await import('../exercises/progress.ts');
    await this.#learning.change(searched.lab, (before) => withPlaces(before, new Date()));
  }

  /** Starts the lab that follows in the course; asks which after the last. */
  async next(): Promise<void> {
    const labs = byTrack(await this.#parts.catalogue()).flatMap((group) => group.labs);
    const at = labs.findIndex(({ id }) => id === this.#parts.session.standing.lab?.id);
    await this.#actions.start(labs[at + 1]?.id);
  }

  /** Shows the next hint in the panel; after the last one, offers the solution. */
  async hint(target: Target = {}): Promise<void> {
    const lab = await this.open(target);
    if (!lab) return;
    const { length } = lab.exercise.hints;
    let none = false;
    await this.#learning.change(lab, (before) => {
      none = before.hints >= length;
      return none ? before : { ...before, hints: before.hints + 1 };
    });
    if (!none) return;
    const show = vscode.l10n.t('Show Solution');
    const all = vscode.l10n.t('These were all hints; they are in the panel. What is left is the solution.');
    void vscode.window.showInformationMessage(all, show).then((chosen) => {
      if (chosen) void vscode.commands.executeCommand(commands.showSolution, { lab: lab.id });
    });
  }

  /** Shows the learner's file beside our solution, as a difference. */
  async showSolution({ lab: id }: Target = {}): Promise<void> {
    const lab = await this.#actions.lab(id);
    if (!lab) return;
    const file = await this.#parts.exercises.ensure(lab);
    await this.#learning.change(lab, (before) => (before.solutionSeen ? before : { ...before, solutionSeen: true }));
    const title = vscode.l10n.t('{0}: your code ↔ our solution', say(lab.title));
    const place = { viewColumn: vscode.ViewColumn.One, preview: true };
    const { solution } = lab.exercise;
    // A lab of the workspace's own has its files there.
    const ours = isAbsolute(solution) ? vscode.Uri.file(solution) : documentUri(solution);
    await vscode.commands.executeCommand('vscode.diff', file, ours, title, place);
  }

  /** Marks the chosen scene as done, whatever its verdict; or takes the mark back. */
  async markDone(target: Target = {}): Promise<void> {
    const lab = await this.#actions.lab(target.lab);
    if (!lab) return;
    const scene = target.scene ?? this.#parts.session.chosenIn(lab).scene;
    const { withMark } = await import('../exercises/progress.ts');
    await this.#learning.change(lab, (before) => withMark(before, scene));
  }

  /** Begins an exercise again, once the person has agreed; the file is kept beside the new one. */
  async beginAgain({ lab: id }: Target = {}): Promise<void> {
    const lab = await this.#actions.lab(id);
    if (!lab) return;
    const file = await this.#parts.exercises.ensure(lab);
    const again = vscode.l10n.t('Begin Again');
    const question = vscode.l10n.t('Begin the exercise “{0}” again?', say(lab.title));
    const detail = vscode.l10n.t(
      'Your file is kept beside the new one. What you have passed in this lab is forgotten.',
    );
    if ((await vscode.window.showWarningMessage(question, { modal: true, detail }, again)) !== again) return;
    await saved(file);
    const kept = await this.#parts.exercises.beginAgain(lab);
    await this.#learning.forget(lab);
    if (this.#parts.session.standing.lab?.id === lab.id) await this.#actions.reset();
    await this.open({ lab: lab.id });
    const name = relative(vscode.workspace.getWorkspaceFolder(file)?.uri.fsPath ?? '', kept);
    void vscode.window.showInformationMessage(vscode.l10n.t('Your file is kept as {0}.', name));
  }
}
