/** Compares the service labs' summaries with their raw histories, without using the checkers' analyses. */
import assert from 'node:assert/strict';
import type { HistoryEvent, ServerState } from '../../src/common/protocol/history.ts';
import type { RunSummary } from '../../src/common/protocol/run-summary.ts';
import { findScene } from '../../src/course/lookup.ts';
import { applySummary } from '../../src/course/summarize-run.ts';
import { labs } from '../../src/labs/index.ts';
import { type SummarizedRun, summarizedRuns } from '../support/histories/summarized-runs.ts';

interface Run extends SummarizedRun, RunSummary {
  readonly events: readonly HistoryEvent[];
  readonly event: HistoryEvent | undefined;
}

function runsOf(...ids: readonly string[]): Run[] {
  const all = labs.filter(({ id }) => ids.includes(id)).flatMap(summarizedRuns);
  const runs = all.flatMap((one) => {
    const [{ events }, { summary }] = [one.run, one.verdict];
    return summary ? { ...one, ...summary, events, event: events.find(({ index }) => index === summary.decisive) } : [];
  });
  assert.ok(runs.length > 0);
  return runs;
}

function lastRow(events: readonly HistoryEvent[], key: string): Record<string, number | null> {
  const state = events.findLast((event): event is ServerState => event.type === 'state' && event.key === key);
  return JSON.parse(state?.value ?? '{}');
}

describe('summaries of the service labs', () => {
  it('call a stale lookup AP and a refused lookup CP, whatever the product', () => {
    for (const { name, isBuiltIn, event, values, explanation } of runsOf('cap', 'cap-consul')) {
      if (!isBuiltIn) continue;
      assert.ok(event?.type === 'ok' && event.operation === 'lookup', name);
      const { address } = event.value as { address?: string };
      assert.equal(values[1]?.after.en, address ?? 'unknown', name);
      assert.match(explanation.en, address ? /chose AP \(.+\) over CP \(/ : /chose CP \(.+\) over AP \(/, name);
    }
  });

  it('label each compared registry by its behavior in the run', () => {
    const runs = runsOf('cap-compared');
    const choices = (client: string): unknown =>
      runs.find(({ name }) => name.includes(client))?.values.flatMap(({ label }) => /[CA]P/.exec(label.en) ?? []);
    assert.deepEqual(choices('naive'), ['CP', 'CP', 'AP']);
    assert.deepEqual(choices('stale-consul'), ['CP', 'AP', 'CP']);
  });

  it('claim neither CP nor AP if the history has no partition', () => {
    for (const { name, run, events } of runsOf('cap', 'cap-compared')) {
      const lab = labs.find(({ id }) => id === run.header.lab);
      const faultless = events.filter(({ type }) => type !== 'fault');
      const { summary } = applySummary(lab?.summarize, faultless, findScene(lab, run.header.scene).check(faultless));
      assert.doesNotMatch(JSON.stringify(summary), /chose [CA]P|\([CA]P\)/, name);
    }
  });

  it('count the charges that the Eureka instances made', () => {
    for (const { name, events, consequence, values } of runsOf('eureka')) {
      const [order] = consequence.en.split(' ');
      const charges = events.filter(
        (one) => one.type === 'ok' && one.operation === 'charge' && (one.value as { id: string }).id === order,
      );
      assert.equal(values[0]?.after.en, String(charges.length), name);
    }
  });

  it("show Ann's final balance, and charges that account for it", () => {
    for (const { name, events, values } of runsOf('idempotency')) {
      const [balance, ...charges] = values.filter(({ label }) => !label.en.startsWith('Response'));
      assert.equal(Number(balance?.after.en) * 100, lastRow(events, 'account/ann').balance, name);
      for (const column of ['after', 'expected'] as const) {
        const total = charges.flatMap((row) => row[column].en.split('+')).reduce((sum, one) => sum + Number(one), 0);
        assert.equal(Number(balance?.before.en) - total, Number(balance?.[column].en), name);
      }
    }
  });

  it('show the final cart, and open a failed run on the stale write', () => {
    for (const { name, events, event, verdict, values, lucky } of runsOf('request-order')) {
      assert.equal(lucky === true, name.endsWith('always-the-same-instance/on-the-way'), name);
      if (verdict.figures) continue;
      assert.equal(values[0]?.after.en, String(lastRow(events, 'entry/book').value ?? 'not in cart'), name);
      if (verdict.outcome === 'violated') assert.equal(event && lastRow([event], 'entry/book').value, 1, name);
    }
  });

  it('blame a stale write that lands before the newer change is acknowledged', () => {
    const { verdict } =
      runsOf('request-order').find(({ name }) => name.endsWith('looks-before-it-writes/standstill')) ?? {};
    assert.match(verdict?.cause?.en ?? '', /service-1 wrote change 1 after change 2/);
    assert.ok(verdict?.line);
  });

  it('count the calls of the report that they describe', () => {
    for (const { name, events, event, values } of runsOf('split-system')) {
      const row = values.find(({ label }) => label.en === 'Service calls');
      if (!row) continue;
      assert.ok(event && 'op' in event, name);
      const calls = events.filter(
        (one) => one.type === 'invoke' && one.parent === (event.parent ?? event.op) && one.service !== 'postgres',
      );
      assert.equal(row.after.en, String(calls.length), name);
    }
  });
});
