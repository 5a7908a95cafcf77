/** Checks the summaries of the bookshop labs against the raw events of their recordings. */
import assert from 'node:assert/strict';
import { applySummary } from '../../src/course/summarize-run.ts';
import { labs } from '../../src/labs/index.ts';
import { rechecked } from '../support/histories/recheck-recording.ts';
import { summarizedRuns } from '../support/histories/summarized-runs.ts';

const labOf = (name: string) => labs.find(({ id }) => id === name.split('/')[0]);

function load(name: string) {
  const {
    run: { events },
    verdict,
  } = rechecked(labOf(name), name);
  const { summary } = verdict;
  const eventAt = (index: number) => events.find((event) => event.index === index);
  const table = summary.values.map(({ label, before, after, expected }) =>
    [label, before, after, expected].map(({ en }) => en).join(' | '),
  );
  return {
    events,
    verdict,
    summary,
    table,
    decisive: eventAt(summary.decisive),
    evidence: summary.evidence.map(eventAt),
  };
}

describe('order summaries', () => {
  for (const id of ['saga', 'tcc', 'two-phase-commit', 'xa']) {
    it(`agree with the raw events of every ${id} recording`, () => {
      for (const { name, run, verdict } of summarizedRuns(labOf(id))) {
        const { summary, sentence, cause } = verdict;
        if (!summary) continue;
        const states = run.events.filter(({ type }) => type === 'state');
        const ann = states.filter(({ key }) => key === 'account/ann').map(({ value }) => JSON.parse(value));
        const money = (column: string) => [ann[0], ann.at(-1)].map((row) => (row[column] / 100).toFixed(2));
        const prepared = new Map(
          states
            .filter(({ key }) => key.startsWith('prepared/'))
            .map(({ service, key, value }) => [service + key, value]),
        );
        const raw = {
          "Ann's balance": money('balance'),
          'Balance at the end': money('balance'),
          "Ann's reserved money": money('reserved'),
          'Prepared branches': ['0', String([...prepared.values()].filter(Boolean).length)],
        };
        const rows = summary.values.filter(({ label }) => label.en in raw);
        assert.ok(rows.length > 0, name);
        for (const { label, before, after } of rows) assert.deepEqual([before.en, after.en], raw[label.en], name);
        assert.ok(!summary.lucky || !/\/(reference|right)\//.test(name), name);
        for (const words of [sentence, cause, summary.consequence, summary.explanation])
          assert.doesNotMatch(words?.['zh-cn'] ?? '', /not enough money|insufficient funds|sold out/, name);
      }
    });
  }

  it('point at the late charge and the missing refund of a saga', () => {
    const { summary, decisive, table } = load('saga/compensating/late-step');
    assert.equal(summary.consequence.en, 'Ann paid 25.00 for a rejected order.');
    assert.deepEqual(
      [decisive.key, decisive.cause, JSON.parse(decisive.value).balance],
      ['account/ann', 'update', 7500],
    );
    assert.deepEqual(
      summary.missing.map(({ to, label }) => [to, label.en]),
      [['account-service', 'refund 25.00']],
    );
    assert.deepEqual(table, ['order-1 | none | rejected | rejected', "Ann's balance | 100.00 | 75.00 | 100.00"]);
  });

  it("agree with the verdict's interval, which starts when the late charge commits", () => {
    const { events, verdict } = load('saga/compensating/late-step');
    const commit = events.find(({ service, value }) => service === 'accounts' && value?.[0] === 'COMMIT');
    assert.deepEqual(verdict.interval, { from: commit.time, to: events.at(-2).time });
  });

  it('take the customer and the amounts from the history', () => {
    const { events, verdict } = load('saga/compensating/late-step');
    const replacements = { ann: 'bob', 2500: '1234', 7500: '8766' };
    const changed = JSON.stringify(events.slice(0, -1)).replace(/\b(ann|2500|7500)\b/g, (word) => replacements[word]);
    const { summary } = applySummary(labOf('saga').summarize, JSON.parse(changed), verdict);
    assert.equal(summary.consequence.en, 'Bob paid 12.34 for a rejected order.');
    assert.equal(summary.values.at(-1).after.en, '87.66');
  });

  it('call a saga lucky if an uncompensated charge happened not to commit', () => {
    const { events } = load('saga/compensating/late-step');
    const requested = events.find(({ type }) => type === 'invoke').time;
    const lost = events
      .slice(0, -1)
      .filter(
        ({ time, service, process }) => time < requested || (service !== 'accounts' && process !== 'account-service'),
      );
    const { scenes, summarize } = labOf('saga');
    const verdict = scenes.find(({ id }) => id === 'late-step').check(lost);
    assert.equal(applySummary(summarize, lost, verdict).summary.lucky, true);
  });

  it('show a negative reservation that a late Try hides again', () => {
    const { summary, decisive, table } = load('tcc/naive/late-try');
    assert.match(summary.consequence.en, /fell to -25\.00/);
    assert.equal(JSON.parse(decisive.value).reserved, -2500);
    assert.deepEqual(table.slice(1, 3), [
      'Reserved, mid-run | 0.00 | -25.00 | 0.00',
      'Balance, mid-run | 100.00 | 125.00 | 100.00',
    ]);
  });

  it('cite the no vote, and each PREPARE before its rollback', () => {
    const { decisive, evidence } = load('two-phase-commit/naive/all-or-none');
    assert.deepEqual([decisive.type, decisive.service], ['fail', 'accounts']);
    assert.deepEqual(
      evidence.map(({ value }) => value[0].split(' ')[0]),
      ['PREPARE', 'PREPARE', 'ROLLBACK', 'ROLLBACK'],
    );
  });

  it('cite every PREPARE before the crash that blocks a sale', () => {
    const { decisive, evidence, summary } = load('two-phase-commit/naive/in-doubt');
    assert.equal(decisive.key, 'waiting/stock-service');
    assert.deepEqual(
      evidence.slice(0, 4).map(({ service, fault }) => service ?? fault),
      ['orders', 'inventory', 'accounts', 'kill'],
    );
    assert.equal(summary.missing.length, 3);
  });

  it('name the XA command that failed, and the KILL that lets it succeed', () => {
    const { summary, decisive } = load('xa/naive/coordinator-hangs');
    assert.match(summary.explanation.en, /`XA ROLLBACK`.*`Unknown XID`/);
    assert.deepEqual([decisive.type, decisive.service], ['fail', 'accounts']);
    assert.match(load('xa/reference/coordinator-hangs').decisive.value[0], /^KILL/);
  });
});
