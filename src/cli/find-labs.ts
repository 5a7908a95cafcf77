/** All labs that a call can name: ours, and those of the workspace that it is made in. */

import { catalogueOf } from '../course/catalogue.ts';
import type { Lab } from '../course/lab.ts';
import { idOf, unknownId } from '../course/lookup.ts';
import { labs as ours } from '../labs/index.ts';
import type { LabInfo } from '../protocol/catalogue.ts';
import { errorOf, HumanError } from '../protocol/errors.ts';
import type { InvalidLab } from '../protocol/lab-process-messages.ts';
import { type FoundLabs, findLabs, findWorkspaceRoot, infosOf } from '../workspace-labs/find.ts';
import { suggestion } from './arguments/suggestions.ts';

export interface AllLabs {
  readonly labs: readonly Lab[];
  readonly catalogue: readonly LabInfo[];
  readonly broken: readonly InvalidLab[];
}

/** Ours, and those of the nearest workspace from the current folder upward. */
export async function allLabs(): Promise<AllLabs> {
  const workspace = await findWorkspaceRoot(process.cwd());
  const nothing: FoundLabs = { labs: [], broken: [] };
  const taken = ours.map(({ id }) => id);
  const found = workspace === undefined ? nothing : await findLabs([workspace], taken);
  return {
    labs: [...ours, ...found.labs.map(({ lab }) => lab)],
    catalogue: [...(await catalogueOf(ours)), ...infosOf(found)],
    broken: found.broken,
  };
}

/** The lab of this name; undefined: there is none. @throws HumanError the reason, when it is there and cannot be read */
export function labNamed({ labs, broken }: AllLabs, id: string): Lab | undefined {
  const lab = labs.find((known) => known.id === id);
  const unread = broken.find((known) => known.id === id);
  if (!lab && unread) throw errorOf(unread.error);
  return lab;
}

/** @throws HumanError 'unknown-lab', or the reason why the lab cannot be read */
export function knownLab(all: AllLabs, id: string): { lab: Lab; info: LabInfo } {
  const lab = labNamed(all, id);
  const info = all.catalogue.find((known) => known.id === id);
  if (lab && info) return { lab, info };
  throw unknownName('lab', id, all.labs.map(idOf));
}

/** The error for an unknown name, with a suggestion. */
export function unknownName(kind: 'lab' | 'scene' | 'client', typed: string, known: readonly string[]): HumanError {
  const { code, text } = unknownId(kind, typed, known);
  return new HumanError(code, text, suggestion(typed, known));
}
