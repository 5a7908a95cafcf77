/** Builds the code that runs in step mode, once for each revision. */

import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import { exerciseFile } from '../../common/workspace/exercise-paths.ts';
import { readRevision } from '../../course/exercises/revision.ts';
import type { Host } from '../actions/host.ts';
import { prepareClient, prepareExercise } from '../actions/run-scene.ts';
import { codeLanguage } from '../editor/code-language.ts';
import { unsavedText } from '../exercises/source-changes.ts';

type Code = { readonly mine?: string; readonly program?: string; readonly revision?: string };

export class StepCode {
  readonly #host: Host;
  readonly #built = new Map<string, Code>();
  /** The paths of the exercise and its imports. */
  sources: ReadonlySet<string> = new Set();

  constructor(host: Host) {
    this.#host = host;
  }

  /** Creates the exercise if it is missing, and saves its unsaved changes. */
  async saveExercise(lab: LabInfo): Promise<void> {
    const { exercises } = this.#host;
    await exercises.saveForRun((await readRevision((await exercises.ensure(lab)).fsPath, unsavedText)).files);
  }

  /** @throws HumanError if the workspace is untrusted or the code does not compile. */
  async prepare(lab: LabInfo, client: string, challenge: string, signal: AbortSignal): Promise<Code> {
    const key = `${lab.id}/${challenge}/${client}/${codeLanguage()}`;
    const exercise = client === mine ? await this.#readExercise(lab) : undefined;
    const built = this.#built.get(key);
    if (built && built.revision === exercise?.revision) return built;
    this.#built.delete(key);
    const code = await (exercise
      ? prepareExercise(this.#host, exercise, { signal })
      : prepareClient(this.#host, lab, { scene: '', client, page: 'challenge', challenge }, { signal }));
    this.#built.set(key, code);
    return code;
  }

  forget(): void {
    this.#built.clear();
  }

  async #readExercise(lab: LabInfo): Promise<{ file: string; revision: string }> {
    const file = exerciseFile(await this.#host.exercises.workspace(lab), lab.id);
    const { id, files } = await readRevision(file);
    this.sources = files;
    return { file, revision: id };
  }
}
