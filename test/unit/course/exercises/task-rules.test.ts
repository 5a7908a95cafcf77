/** Checks that a lab rejects code only for breaking a rule that its task states. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { labFixturesFolder, labsFolder } from '../../../../src/common/platform/package-paths.ts';
import { failureKinds } from '../../../../src/common/verdicts/failure-kinds.ts';
import { taskOf } from '../../../../src/course/exercises/task.ts';
import type { Lab } from '../../../../src/course/lab.ts';
import { labs } from '../../../../src/labs/index.ts';
import { limitedTo, outsideExercises, rules } from '../../../fixtures/task-rules.ts';

const failures: readonly string[] = Object.values(failureKinds).flat();
const advice = 'State the rule in the task, and quote it in test/fixtures/task-rules.ts.';

const matchesIn = (file: string, pattern: RegExp): string[] =>
  Array.from(readFileSync(file, 'utf8').matchAll(pattern), ([, match = '']) => match);

/** Returns the failures in a lab's recordings, and those that the lab's own code or an imported checker names. */
function failuresOf({ id, search, scenes }: Lab): string[] {
  const files = new Set([join(labsFolder, id, 'lab.ts')]);
  for (const file of files) {
    const imported = matchesIn(file, /^import (?!type )[^;']*from '(\.[^']+)'/gm).map((to) => join(dirname(file), to));
    // The checkers in core/ serve every lab. The verdicts of a model are added below.
    for (const next of imported) if (/src.(labs|workloads|checkers.(?!core))/.test(next)) files.add(next);
  }
  const named = [...files].flatMap((file) => matchesIn(file, /(?<!== |id: )'([a-z-]+)'/g));
  const possible = named.filter((name) =>
    limitedTo.every(([ids, ...verdicts]) => !verdicts.includes(name) || ids.test(id)),
  );
  const contract = search?.workload.model ? ['invalid-result', 'wrong-final-state'] : [];
  const violation = new RegExp(
    `^(?:${scenes.flatMap((one) => (one.extra ? [] : one.id)).join('|')}) .*· violated · (\\S+)`,
    'gm',
  );
  const recorded = matchesIn(join(labFixturesFolder, id, 'recorded', 'verdicts.txt'), violation);
  return [...new Set([...possible, ...contract, ...recorded])].filter(
    (name) => failures.includes(name) && !outsideExercises.includes(name),
  );
}

function quotationsIn({ exercise }: Lab): string[] {
  const task = taskOf(join(labsFolder, exercise.file), labsFolder, 'en').replace(/\s+/g, ' ');
  return Object.keys(rules).filter((quotation) => task.includes(quotation));
}

describe('the rules in the tasks', () => {
  for (const lab of labs) {
    it(`cover every failure that ${lab.id} can report`, () => {
      const covered = quotationsIn(lab).flatMap((quotation) => rules[quotation]);
      const possible = failuresOf(lab);
      assert.ok(possible.length > 0);
      assert.deepEqual(
        possible.filter((name) => !covered.includes(name)),
        [],
        advice,
      );
    });
  }

  it('cover every known failure, and include every quotation', () => {
    const covered = new Set([...Object.values(rules).flat(), ...outsideExercises]);
    assert.deepEqual([...covered.symmetricDifference(new Set(failures))], [], advice);
    const quoted = new Set(labs.flatMap(quotationsIn));
    assert.deepEqual([...new Set(Object.keys(rules)).difference(quoted)], [], 'No task contains these words.');
  });
});
