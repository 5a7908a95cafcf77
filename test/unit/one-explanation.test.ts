/** Checks, on every recorded failure, that all views give one explanation, and tell it in the right order. */
import assert from 'node:assert/strict';
import { runModelOf } from '../../src/common/run-model/run-model.ts';
import { detailLines, explanationOf, headlineOf } from '../../src/common/verdicts/headline.ts';
import { labs } from '../../src/labs/index.ts';
import {
  diagnosisOf,
  failureNames,
  type RecordedFailure,
  recordedFailure,
} from '../support/histories/search-failures.ts';
import { summarizedRuns } from '../support/histories/summarized-runs.ts';

describe('every recorded failure', () => {
  let failures: readonly (RecordedFailure & { readonly name: string })[] = [];

  before(function () {
    this.timeout(60_000);
    const scenes = labs.flatMap((lab) =>
      summarizedRuns(lab).flatMap(({ name, run: { events }, verdict }) => {
        const failing = { events, verdict };
        return verdict.outcome === 'violated'
          ? { name, lab, file: verdict.line?.file ?? '', source: '', failing, passing: [] }
          : [];
      }),
    );
    failures = [...scenes, ...failureNames.map((name) => ({ name, ...recordedFailure(name) }))];
  });
  after(() => {
    failures = [];
  });

  it('has the same cause in the panel, the terminal and the JSON output', () => {
    for (const { name, failing } of failures) {
      const { verdict } = failing;
      if (!verdict.cause) continue;
      assert.deepEqual([explanationOf(verdict), detailLines(verdict).at(-1)], [verdict.cause, verdict.cause], name);
      const lines = [headlineOf(verdict), ...detailLines(verdict)].map(({ en }) => en);
      assert.equal(new Set(lines).size, lines.length, name);
    }
  });

  it('keeps the line and the advice of the rule that names its mistake', () => {
    const decided = failures.filter(({ failing: { verdict }, file }) => verdict.advice && verdict.line?.file === file);
    assert.ok(decided.length > 50, `${decided.length} failures`);
    for (const failure of decided) {
      const [{ line, advice }, { verdict }] = [diagnosisOf(failure), failure.failing];
      assert.deepEqual([line, advice], [verdict.line, verdict.advice], failure.name);
    }
  });

  it('tells a stale write after the write that it overwrote', () => {
    const stale = failures.filter(({ failing }) => failing.verdict.name === 'stale-write');
    assert.ok(stale.some(({ name }) => name === 'lease-pause/naive/in-flight'));
    for (const failure of stale) {
      const { events, verdict } = failure.failing;
      const [newer, late] = verdict.operations.map((op) => runModelOf(events).operations.get(op)?.process);
      // Without the rule's advice, the diagnosis chooses what to tell.
      for (const advice of [verdict.advice, undefined]) {
        const { en } = diagnosisOf({ ...failure, failing: { events, verdict: { ...verdict, advice } } }).reaction;
        const lateWrite = en.search(new RegExp(`${late}'s \`write\`, \`UPDATE|Then \`UPDATE`));
        if (lateWrite !== -1) assert.ok(en.lastIndexOf(`${newer}'s \`write\``) < lateWrite, `${failure.name}: ${en}`);
      }
    }
  });

  it('tells both writes if the row is not their first parameter, as in JDBC', () => {
    const failure = failures.find(({ name }) => name === 'lease-pause/naive/in-flight') ?? assert.fail();
    const events = failure.failing.events.map((event) =>
      event.type === 'invoke' && event.operation === 'postgres.query'
        ? { ...event, value: [event.value[0], ...event.value.slice(1).toReversed()] }
        : event,
    );
    const { reaction } = diagnosisOf({ ...failure, failing: { ...failure.failing, events } });
    assert.match(reaction.en, /^B's `write` sent `UPDATE.* In A's `write`, `UPDATE/);
  });

  it('quotes no JSON that is cut short', () => {
    for (const failure of failures) assert.doesNotMatch(diagnosisOf(failure).reaction.en, /`[[{][^`]*…`/, failure.name);
  });
});
