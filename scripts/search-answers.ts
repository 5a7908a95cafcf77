/**
 * `npm run test:places -- <lab> [--seconds 60] [--brief] [file…]` runs the fault search on the given files and prints
 * the injection points at which each file fails. By default, it tests the lab's solution, reference implementation and
 * sample solutions. To test the reference implementation alone, pass `reference` instead of a file.
 * `--brief` skips random schedules and stops at the first failure.
 * Files in a `wrong` or `searched` folder are expected to fail, and all other files are expected to pass. The exit code
 * is 1 if any result is unexpected.
 */
import { basename, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { countOutcomes, describePoint } from '../src/common/protocol/injection-results.ts';
import { caseLabels } from '../src/common/protocol/published-faults.ts';
import type { SearchResult } from '../src/common/protocol/search-result.ts';
import { answersOf } from '../src/course/verification/sample-answers.ts';
import { labs } from '../src/labs/index.ts';
import { sceneOnlyMistakes } from '../test/fixtures/scene-only-mistakes.ts';
import { caseOfFile, type SearchCase, searchCasesOf } from '../test/support/search-cases.ts';
import { runSearch } from '../test/support/search-runs.ts';
import { withLab } from '../test/support/with-labs.ts';
import { exitWithUsage } from './usage.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seconds: { type: 'string', default: '60' }, brief: { type: 'boolean' } },
});
const [id, ...named] = positionals;
const limits = { seconds: Number(values.seconds), seed: 1, extent: values.brief ? 'brief' : undefined } as const;
const lab = labs.find((known) => known.id === id);
if (!lab || !(limits.seconds > 0)) exitWithUsage('test:places -- <lab> [--seconds 60] [--brief] [file…]', labs);

const sceneOnly = sceneOnlyMistakes.flatMap((mistake) => (mistake.lab === id ? mistake.answers : []));
const wrong = answersOf(lab).filter(({ id, kind }) => kind === 'wrong' && !sceneOnly.includes(basename(id)));

function caseOf(name: string): SearchCase {
  return name === 'reference' ? { id: name, kind: 'right' } : caseOfFile(resolve(name));
}

/** Returns a summary line, followed by a line for each fault case that ran and did not pass. */
function detailsOf({ places = [], tries, ms, orders }: SearchResult): string[] {
  const counts = Object.entries(countOutcomes(places)).flatMap(([name, count]) =>
    count > 0 ? `, ${count} ${name}` : [],
  );
  if (orders) counts.push(`; ${orders.all - orders.untried} of ${orders.all} interleavings`);
  const lines = [`${tries} runs in ${Math.round(ms / 1000)} s; ${places.length} injection points${counts.join('')}`];
  for (const place of places) {
    for (const { name, outcome, sentence } of place.trials) {
      if (outcome === 'holds' || outcome === 'untried') continue;
      lines.push(`${place.process} ${describePoint(place).en}, ${caseLabels[name].en}: ${sentence?.en ?? outcome}`);
    }
  }
  return lines;
}

await withLab(lab, async (bench) => {
  for (const code of named.length > 0 ? named.map(caseOf) : [...wrong, ...searchCasesOf(lab)]) {
    const { result, lines } = await runSearch(bench, lab, code, limits);
    const isExpected = result.found === (code.kind === 'wrong');
    if (!isExpected) process.exitCode = 1;
    const outcome = result.found ? (result.verdict.name ?? result.verdict.reason) : 'passed';
    console.log([`${isExpected ? '✓' : '✗'} ${code.id}: ${outcome}`, ...lines, ...detailsOf(result)].join('\n      '));
  }
});
