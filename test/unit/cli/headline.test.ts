import assert from 'node:assert/strict';
import { language } from '../../../src/cli/arguments/language-and-usage-error.ts';
import { checkFile } from '../../../src/cli/commands/check.ts';
import { formatClaim } from '../../../src/cli/commands/verify.ts';
import type { Result } from '../../../src/cli/output/collect-results.ts';
import { junitXml } from '../../../src/cli/output/junit-xml.ts';
import { formatLines } from '../../../src/cli/output/output.ts';
import { formatScene } from '../../../src/cli/output/scene-result.ts';
import { formatSearch } from '../../../src/cli/output/search-result.ts';
import { formatStep } from '../../../src/cli/step/step-result.ts';
import type { History, Verdict } from '../../../src/common/protocol/history.ts';
import { foundChallengeText } from '../../../src/common/protocol/step/found-failure.ts';
import { text } from '../../../src/common/text/text.ts';
import { detailLines, headlineOf } from '../../../src/common/verdicts/headline.ts';
import { findScene } from '../../../src/course/lookup.ts';
import { withSummary } from '../../../src/course/summarize-run.ts';
import { verifySearch } from '../../../src/course/verification/verify-search.ts';
import { blamedLineOf } from '../../../src/extension/editor/blamed-line.ts';
import { testOutcome } from '../../../src/extension/test-explorer/test-outcome.ts';
import { labs } from '../../../src/labs/index.ts';
import { verdictCard } from '../../../webview/parts/verdict.ts';
import { stringsOf } from '../../../webview/strings/strings.ts';
import { rechecked } from '../../support/histories/recheck-recording.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const headline = text('Ann paid 25.00 for a rejected order.', 'Ann 为一笔被拒绝的订单支付了 25.00。')[language];
const subject = { lab: 'saga', scene: 'late-refusal', client: 'mine', runtime: 'processes', page: undefined };

/** Renders a Lit template as text. */
function markupOf(part: unknown): string {
  if (typeof part === 'string') return part;
  if (Array.isArray(part)) return part.map(markupOf).join('');
  const { strings, values } = Object(part);
  return strings ? String.raw({ raw: strings }, ...values.map(markupOf)) : '';
}

describe("a run's headline", () => {
  const folder = scratchFolder();
  const lab = labs.find(({ id }) => id === 'saga');
  let run: History;
  let verdict: Verdict;

  before(() => {
    ({ run, verdict } = rechecked(lab, 'saga/naive/late-refusal'));
    verdict = { ...verdict, expected: false, line: { file: import.meta.filename, line: 1 } };
  });

  const sceneResult = (shown: Verdict): Result => formatScene(subject, { verdict: shown, file: 'run', duration: 1 });
  const search = () => ({
    found: true,
    seed: 1,
    tries: 1,
    ms: 1,
    shrunk: [],
    playbacks: { of: 1, failed: 1 },
    verdict,
  });

  async function checked(stored: Verdict): Promise<Result> {
    const lines = [{ ...run.header, client: 'reference' }, ...run.events.slice(0, -1), stored];
    return checkFile(await folder.write('run.jsonl', lines.map((line) => `${JSON.stringify(line)}\n`).join('')));
  }

  /** @param row the line of terminal output that starts with the headline */
  function assertReported(result: Result, row = 1): void {
    const [first, second] = formatLines(result.lines)
      .replace(/^[✗ ]+/gm, '')
      .split('\n')
      .slice(row);
    assert.ok(first.startsWith(headline), first);
    assert.ok(second.startsWith(verdict.sentence[language]), second);
    assert.ok(junitXml('', [result]).includes(`<failure message="${headline}`));
    assert.equal(result.json.headline, headline);
    assert.equal(result.json.sentence, second);
  }

  it('is the same in the panel, the terminal and the JUnit report', () => {
    const frame = { t: stringsOf(language), language, view: { language }, folds: { isOpen: () => false } };
    assert.equal(/<h3>(.*)<\/h3>/.exec(markupOf(verdictCard(frame, verdict)))?.[1], headline);
    assertReported(sceneResult(verdict));
  });

  it('leads the result of a search and of a verification', async () => {
    assertReported(formatSearch(subject, search()), 0);
    const { value: claim } = await verifySearch(lab, async () => search(), new Set()).next();
    assertReported(formatClaim('saga', claim));
  });

  it('comes with the replays of a search, even without a diagnosis', () => {
    const result = { ...search(), verdict: { ...verdict, diagnosis: undefined }, playbacks: { of: 3, failed: 2 } };
    assert.deepEqual(formatSearch(subject, result).json.diagnosis, { replays: { of: 3, failed: 2 } });
  });

  it('is derived from the events when a history is checked', async () => {
    assertReported(await checked({ ...verdict, summary: { ...verdict.summary, consequence: text('Edited.', '') } }));
  });

  it("is the checker's sentence, printed once, in a history without a summary", async () => {
    const { message, lines } = await checked({ ...verdict, summary: undefined });
    assert.equal(message, verdict.sentence[language]);
    assert.equal(formatLines(lines).split(message).length, 2);
  });

  it("leads the editor's messages", () => {
    for (const { message } of [testOutcome(verdict), blamedLineOf(subject, verdict)])
      assert.deepEqual(message[language].split('\n').slice(0, 2), [headline, verdict.sentence[language]]);
  });

  it('is not called unexpected if step mode reproduced the failure', () => {
    const challenge = { ...foundChallengeText, id: 'found', found: {} };
    const stepped = (reached: boolean): Result =>
      formatStep(subject, { challenge, played: [], skipped: [], end: { reached, file: 'run' } }, verdict);
    const remark = /not the expected result|与预期不符/;
    assert.doesNotMatch(formatLines(stepped(true).lines), remark);
    assert.match(formatLines(stepped(false).lines), remark);
    assert.equal(stepped(true).status, 'failed');
  });

  it('is the reason beside the blamed line, because the cause starts with what led to the damage', () => {
    assert.equal(blamedLineOf({ client: 'mine' }, verdict).short.en, 'Ann paid 25.00 for a rejected order');
  });

  it('states the number of charges once', () => {
    const payments = labs.find(({ id }) => id === 'idempotency');
    const { run, verdict: twice } = rechecked(payments, 'idempotency/naive/lost-answer');
    const last = run.events.findLast(({ type, key }) => type === 'state' && key.startsWith('charge/'));
    const third = { ...last, key: 'charge/3', value: JSON.stringify({ ...JSON.parse(last.value), id: 3 }) };
    const events = run.events.slice(0, -1).flatMap((event) => (event === last ? [last, third] : event));
    const result = findScene(payments, 'lost-answer').check(events);
    const thrice = withSummary(payments.summarize, events, { ...twice, summary: undefined, ...result });
    const countsIn = (shown: Verdict): string[] =>
      [headlineOf(shown), ...detailLines(shown)].flatMap(({ en }) => en.match(/twice|\d+ times/g) ?? []);
    assert.deepEqual([twice, thrice].map(countsIn), [['twice'], ['3 times']]);
  });

  it('is followed by the notice about omitted events', () => {
    const cause = text(`${verdict.cause.en} The history file omits the last event.`, '');
    assert.equal(detailLines({ ...verdict, cause, omittedEvents: 1 }).at(-1), cause);
  });

  it('is followed by the flaw if the run passed only by luck', () => {
    const { lines } = sceneResult({ ...verdict, outcome: 'holds', summary: { ...verdict.summary, lucky: true } });
    assert.equal(lines[2].trim(), verdict.summary.explanation[language]);
  });
});
