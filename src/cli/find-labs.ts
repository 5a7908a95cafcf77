/** Finds the built-in and workspace labs that are available to a command. */

import type { LabInfo } from '../common/protocol/catalogue.ts';
import type { InvalidLab } from '../common/protocol/lab-process-messages.ts';
import { errorOf, HumanError } from '../common/text/errors.ts';
import { builtInCatalogue } from '../course/catalogue.ts';
import type { Lab } from '../course/lab.ts';
import { idOf, unknownId } from '../course/lookup.ts';
import { type FoundLabs, findLabs, findWorkspaceRoot, infosOf } from '../course/workspace-labs/find.ts';
import { labs as builtInLabs } from '../labs/index.ts';
import { suggestion } from './arguments/suggestions.ts';

export interface AllLabs {
  readonly labs: readonly Lab[];
  readonly catalogue: readonly LabInfo[];
  readonly broken: readonly InvalidLab[];
}

/** Loads the built-in labs and the labs of the nearest workspace at or above the current folder. */
export async function allLabs(): Promise<AllLabs> {
  const workspace = await findWorkspaceRoot(process.cwd());
  const noLabs: FoundLabs = { labs: [], broken: [] };
  const taken = builtInLabs.map(({ id }) => id);
  const found = workspace === undefined ? noLabs : await findLabs([workspace], taken);
  return {
    labs: [...builtInLabs, ...found.labs.map(({ lab }) => lab)],
    catalogue: [...(await builtInCatalogue(builtInLabs)), ...infosOf(found)],
    broken: found.broken,
  };
}

/**
 * Returns the lab with this ID, or undefined if there is none.
 * @throws HumanError if the lab exists but cannot be loaded.
 */
export function labNamed({ labs, broken }: AllLabs, id: string): Lab | undefined {
  const lab = labs.find((known) => known.id === id);
  const invalid = broken.find((known) => known.id === id);
  if (!lab && invalid) throw errorOf(invalid.error);
  return lab;
}

/** @throws HumanError 'unknown-lab' if the lab does not exist, or its load error if it is invalid. */
export function knownLab(all: AllLabs, id: string): { lab: Lab; info: LabInfo } {
  const lab = labNamed(all, id);
  const info = all.catalogue.find((known) => known.id === id);
  if (lab && info) return { lab, info };
  throw unknownName('lab', id, all.labs.map(idOf));
}

/** Creates the error for an unknown name, with a suggestion. */
export function unknownName(
  kind: 'lab' | 'scene' | 'client' | 'challenge',
  typed: string,
  known: readonly string[],
): HumanError {
  const { code, text } = unknownId(kind, typed, known);
  return new HumanError(code, text, suggestion(typed, known));
}
