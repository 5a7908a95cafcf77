/**
 * `npm run mutate` grades mutants of each lab's solution and lists those that pass. A survivor is either a harmless
 * change or a bug that the lab misses. It accepts the options of `grade.ts`, except `--kind`, and saves the
 * mutants in `out/mutants/`.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { labsFolder } from '../src/common/platform/package-paths.ts';
import type { Lab } from '../src/course/lab.ts';
import { sourceOf } from '../src/course/verification/sample-answers.ts';
import { labs } from '../src/labs/index.ts';
import { seededSample } from '../test/support/search/search-cases.ts';
import { batchOptions, gradeBatch, type Submission } from './grading/grade-batch.ts';
import { categoryOf } from './grading/results.ts';
import { type Mutant, mutantsOf } from './mutation/mutants.ts';
import { root } from './setup/project-paths.ts';
import { exitWithUsage } from './usage.ts';

type LabMutant = Mutant & { readonly lab: Lab; readonly file: string };

const usage = 'mutate -- [lab…] [--list] [--sample n] [--seed 1] [--out file] [--search-only] [--confirm]';
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { ...batchOptions, list: { type: 'boolean' }, sample: { type: 'string' } },
});
if (!/^[1-9]\d*$/.test(values.sample ?? '1') || !/^\d+$/.test(values.seed)) exitWithUsage(usage, labs);
const named = positionals.map((id) => labs.find((lab) => lab.id === id) ?? exitWithUsage(usage, labs));

function selectMutants(lab: Lab): LabMutant[] {
  const all = mutantsOf(sourceOf(lab, join(labsFolder, lab.exercise.solution)));
  const selected = values.sample ? seededSample(all, Number(values.sample), values.seed, ({ id }) => id) : all;
  console.log(`${lab.id}: ${selected.length} of ${all.length} mutants`);
  // This layout lets `npm run grade` test a single mutant again.
  return selected.map((mutant) => ({
    ...mutant,
    lab,
    file: join(root, 'out', 'mutants', lab.id, 'wrong', `${mutant.id}.ts`),
  }));
}

function writeMutant({ lab, id, file, source }: LabMutant): Submission {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, source);
  return { lab, id, file, kind: 'wrong' };
}

function formatMutant({ lab, line, operator, diff }: LabMutant): string {
  return [`src/labs/${lab.exercise.solution}:${line} ${operator}`, ...diff].join('\n    ');
}

const mutants = (named.length > 0 ? named : labs).flatMap(selectMutants);
if (values.list) {
  for (const mutant of mutants) console.log(formatMutant(mutant));
} else {
  const results = await gradeBatch(mutants.map(writeMutant), values);
  const counts: string[] = [];
  for (const [category, group] of Map.groupBy(results, categoryOf)) {
    const heading = `${group.length} ${category === 'missed' ? 'survived' : category}`;
    counts.push(heading);
    if (category === 'caught') continue;
    console.log(`\n${heading}:`);
    for (const mutant of mutants.filter(({ id }) => group.some((result) => result.id === id))) {
      console.log(`${formatMutant(mutant)}\n    ${mutant.file}`);
    }
  }
  console.log(`\n${results.length} mutants: ${counts.join(', ')}`);
}
