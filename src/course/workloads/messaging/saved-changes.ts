/** Tests requests that may report success only after their change has been saved. */
import { effectOf } from '../../../common/run-model/command-classification.ts';
import type { RunOperation } from '../../../common/run-model/model-types.ts';
import type { RunModel } from '../../../common/run-model/run-model.ts';
import { lastIndex } from '../../../common/run-model/sorted-lists.ts';
import { sqlOf } from '../../../common/run-model/sql-commands.ts';
import { text } from '../../../common/text/text.ts';
import type { Model } from '../../../engine/checkers/core/model/model.ts';
import type { InjectionPoint } from '../../../engine/search/injection-points.ts';

export interface Saving {
  /** Set if the request reported success although its change had not been saved. No state allows that. */
  readonly isUnsaved?: boolean;
}

/**
 * Returns a function that finds the earliest moment at which a change requested at `since` can have been saved: when
 * the next of the selected writes was committed, whatever it wrote. The result is Infinity if there is none.
 */
export function earliestSave(run: RunModel, selects: (command: RunOperation) => boolean): (since: number) => number {
  const hasRoutines = run.commands.some(definesRoutine);
  const commits = run.commands.filter(selects).flatMap((command) => {
    const [sql, words] = [sqlOf(command), String([command.args].flat()[0])];
    // A routine or the missing part of a truncated statement can write anything.
    const isUnknown = !sql || hasRoutines || words.includes('…');
    const writes = isUnknown ? effectOf(command.name, words) === 'writes' : sql.writes.length > 0;
    return writes ? ((sql ? run.commitOf(command) : command)?.from ?? []) : [];
  });
  commits.sort((a, b) => a - b);
  return (since) => commits[lastIndex(commits, since - 1, (time) => time) + 1] ?? Infinity;
}

function definesRoutine(command: RunOperation): boolean {
  const { verb, words = [] } = sqlOf(command) ?? {};
  return verb === 'DO' || (verb === 'CREATE' && words.some((word) => /^(FUNCTION|PROCEDURE|RULE)$/.test(word)));
}

export const explainUnsaved: NonNullable<Model<unknown, Saving>['explain']> = ({ operation, request }, id = '') => {
  if (!request.isUnsaved) return undefined;
  const { process, name } = operation;
  const sentence = text(
    `${process}'s ${name}() reported success for ${id}, although the change had not been saved.`,
    `${process} 的 ${name}() 为 ${id} 返回了成功，但这次变更当时还没有保存。`,
  );
  return { name: 'false-success', sentence, ids: [id] };
};

/**
 * Selects the points at which an operation has begun but has not saved its change. A pause there needs a single
 * activity, because the usual ones save newer changes that hide a false success.
 */
export const isUnsavedAt = ({ side, uncommitted, effect }: InjectionPoint): boolean =>
  side === 'before' || (uncommitted === true && effect !== 'none');
