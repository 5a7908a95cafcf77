import assert from 'node:assert/strict';
import { checkFile } from '../../../src/cli/commands/check.ts';
import { verdictJson } from '../../../src/cli/output/verdict.ts';
import { describeChallenge } from '../../../src/course/challenge.ts';
import { pick, randomFrom } from '../../../src/engine/search/random.ts';
import { labs } from '../../../src/labs/index.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { useStepMode } from '../../support/labs/step-session.ts';

const repeat = (times: number, move: (i: number) => string) => Array.from({ length: times }, (_, i) => move(i));
const prepares = ['orders', 'inventory', 'accounts'].map((name) => `run coordinator>${name}`);

/** The English sentence and the Chinese cause after a challenge's solution. */
const citations: Record<string, [string, string]> = {
  'two-holders': [
    'B and C both held lock:order-42 during move 6.',
    'A 在第 5 步执行的 DEL 删掉了 B 的锁：A 自己的租约早在第 2 步就到期了。',
  ],
  'past-the-watchdog': [
    "The store accepted A's stale write at move 6, after B's, even though the lock had passed from A to B. B's write was lost.",
    'A 的执行时间超过了租约，于是 A 还没结束，B 就拿到了锁。A 的写入没有带隔离令牌，存储无从拒绝。',
  ],
};

/** Schedules that must miss the goal, by challenge. */
const misses: Record<string, [title: string, client: string, outcome: string, moves: string[]][]> = {
  'half-committed': [
    ['recovery follows a lost decision', 'solution', 'holds', [...prepares, 'lose coordinator>orders']],
  ],
  'reserved-forever': [
    ['finishing does not interleave requests', 'recorded', 'holds', ['drop coordinator>account-service', 'finish']],
    [
      'recovery follows the last lost Cancel',
      'solution',
      'holds',
      repeat(9, (i) => `${i ? 'lose' : 'drop'} coordinator>account-service`).concat('finish'),
    ],
  ],
  'paid-and-rejected': [
    [
      'other damage is not the goal',
      'compensating',
      'violated',
      ['run coordinator>order-service', 'run coordinator>account-service', 'drop coordinator>stock-service', 'finish'],
    ],
    [
      'a restart follows a lost log write',
      'solution',
      'holds',
      ['orders', 'order-service', 'stock-service', 'account-service']
        .map((name) => `run coordinator>${name}`)
        .concat('lose coordinator>orders'),
    ],
  ],
  'one-click': [
    [
      'Ann retries after the last attempt',
      'solution',
      'holds',
      ['run balancer', ...repeat(15, (i) => `drop balancer>payments-${((i % 5) % 2) + 1}`)],
    ],
  ],
};

type Stepped = Awaited<ReturnType<ReturnType<typeof useStepMode>>>;

/** Asserts that no text of a verdict has a time, and that its stored history is worded the same when checked again. */
async function assertCitesMoves({ verdict, played, end }: Stepped): Promise<void> {
  assert.ok(verdict && end);
  assert.doesNotMatch(JSON.stringify(verdict), /\d (ns|µs|ms|s|min)\b|\d ?(毫秒|秒)/);
  assert.deepEqual(
    verdict.moves,
    played.map(({ time }) => time),
  );
  const { json } = await checkFile(end.file);
  assert.deepEqual(json, { ...json, ...verdictJson(verdict) });
}

for (const lab of labs.filter(({ challenges }) => challenges)) {
  describe(`challenges of ${lab.id}`, () => {
    const step = useStepMode(lab);

    for (const { id: challenge, client, fixed, solution } of lab.challenges?.map(describeChallenge) ?? []) {
      it(`${challenge}: the solution reaches the goal, but does not break the fixed code`, async () => {
        const solved = await step({ challenge, client, moves: solution });
        assert.deepEqual(
          solved.played.map(({ move }) => move),
          solution,
        );
        assert.equal(solved.end?.reached, true, solved.verdict?.sentence.en);
        await assertCitesMoves(solved);
        const cited = citations[challenge];
        if (cited) assert.deepEqual([solved.verdict?.sentence.en, solved.verdict?.cause?.['zh-cn']], cited);

        const retried = await step({ challenge, client: fixed, moves: solution, adapt: true });
        await assertCitesMoves(retried);
        const { verdict } = retried;
        assert.equal(verdict?.outcome, 'holds', verdict?.sentence.en);
        assert.notEqual(verdict.summary?.decisive, undefined, 'No step protects the fixed code.');
      });

      itInFullSuite(`${challenge}: finishing at once does not reach the goal`, async () => {
        const { verdict } = await step({ challenge, client, moves: ['finish'] });
        assert.equal(verdict?.outcome, 'holds', verdict?.sentence.en);
      });

      for (const [title, code, outcome, moves] of misses[challenge] ?? []) {
        itInFullSuite(`${challenge}: ${title}`, async () => {
          const { verdict, end, skipped } = await step({ challenge, client: code, moves });
          assert.deepEqual([verdict?.outcome, end?.reached, skipped], [outcome, false, []], verdict?.sentence.en);
        });
      }

      itInFullSuite(`${challenge}: random schedules do not break the fixed code`, async () => {
        for (let seed = 1; seed <= 8; seed++) {
          const random = randomFrom(seed);
          const moves: string[] = [];
          let state = await step({ challenge, client: fixed, moves });
          while (!state.end) {
            const own = state.actors.flatMap((actor) => [actor, ...actor.steps].flatMap((one) => one.moves));
            const offered = [...own, ...state.moves].filter((move) => move !== 'finish');
            const runs = offered.filter((move) => move.startsWith('run '));
            const choices = runs.length > 0 && random() < 0.6 ? runs : offered;
            moves.push(moves.length < 14 && choices.length > 0 ? pick(random, choices) : 'finish');
            state = await step({ challenge, client: fixed, moves });
            assert.deepEqual(state.skipped, [], moves.join(', '));
          }
          assert.match(
            `${state.verdict?.outcome}`,
            /holds|unknown/,
            `${moves.join(', ')}: ${state.verdict?.sentence.en}`,
          );
        }
      });
    }
  });
}
