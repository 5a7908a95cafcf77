import assert from 'node:assert/strict';
import { setTimeout as think } from 'node:timers/promises';
import { text } from '../../../src/common/text/text.ts';
import { buildPort } from '../../../src/course/exercises/build-port.ts';
import { passed } from '../../../src/engine/checkers/core/check-result.ts';
import { part } from '../../../src/engine/processes/process-spec.ts';
import { labs } from '../../../src/labs/index.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { isFullSuite, itInFullSuite } from '../../support/full-suite.ts';
import { useStepMode } from '../../support/labs/step-session.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const { signal } = new AbortController();

describe('step mode', () => {
  const folder = scratchFolder();
  const content = "CREATE TABLE item (id text PRIMARY KEY, n int); INSERT INTO item VALUES ('A', 0), ('B', 0);";
  const step = useStepMode({
    ...redisLock,
    services: [{ id: 'db', kind: 'postgres', content }],
    challenges: [
      {
        ...redisLock.challenges[0],
        id: 'free',
        processes: ['A', 'B'].map((name) => part(name, { part: 'worker', operations: ['work'], reaches: ['db'] })),
        actors: ['A', 'B'].map((process) => ({
          process,
          faults: ['crash'],
          script: ({ ask }) => ask('work', process),
        })),
        watch: ['item'],
        check: () => passed('ran', text('Ran.', 'Ran.')),
      },
    ],
  });
  const withCode = async (body: string) => {
    const work = `(me) => database.transaction(async ({ query }) => {
      const add = (id) => query('UPDATE item SET n = n + 1 WHERE id = $1', [id]);
      ${body}
    })`;
    const mine = await folder.write('code.ts', `export const worker = ({ database }) => ({ work: ${work} });`);
    return (...moves: string[]) => step({ challenge: 'free', client: 'mine', mine, moves });
  };
  const resultOf = ({ events }, name: string) =>
    events.findLast(({ operation, process }) => operation === 'work' && process === name);
  const [a, b] = ['run A>db', 'run B>db'];

  it('shows the blocker of a command, which completes when the blocker commits or crashes', async () => {
    const play = await withCode("await add('A');");
    const [{ status, blockers, resource, line }] = (await play(a, b)).actors[1].steps;
    assert.deepEqual([status, blockers, resource, line.line], ['blocked', ['A'], 'item/A', 2]);
    for (const release of [a, 'crash A']) {
      const [next] = (await play(a, b, release)).actors[1].steps;
      assert.deepEqual([next.status, [next.command.args].flat()[0]], ['ready', 'COMMIT']);
    }
  });

  itInFullSuite('stops the clocks and timers of the code and the database between moves', async () => {
    const play = await withCode(`
      const [wall, steady, timeout] = [Date.now(), performance.now(), AbortSignal.timeout(4000)];
      await add(me);
      const { rows } = await query('SELECT 1000 * extract(epoch FROM clock_timestamp() - now()) AS ms');
      return { expired: timeout.aborted, elapsed: [Date.now() - wall, performance.now() - steady, Number(rows[0].ms)] };`);
    const { run } = await play();
    await think(5000);
    const end = await play(a, a, a);
    assert.equal(end.run, run, 'The live run should continue.');
    const { value, time } = resultOf(end, 'A');
    assert.equal(value.expired, false);
    for (const ms of [...value.elapsed, time / 1e6]) assert.ok(ms >= 0 && ms < 4000, `${ms} ms passed`);
  });

  itInFullSuite('replays the moves if a timeout on the server fires between them', async () => {
    const play = await withCode("await query('SET LOCAL lock_timeout = 3000'); await add('A');");
    const { run } = await play(a, a, b, b);
    await think(4000);
    const end = await play(a, a, b, b, a, b);
    assert.notEqual(end.run, run);
    assert.equal(resultOf(end, 'B').type, 'ok');
  });

  itInFullSuite('aborts the same side of a deadlock with and without thinking time', async () => {
    const play = await withCode("await add(me); await add(me === 'A' ? 'B' : 'A');");
    const victimOf = ({ events }) => events.find(({ error }) => /deadlock/.test(error)).process;
    const victim = victimOf(await play(a, b, a, b));
    await play(a, b, a);
    await think(1500);
    assert.equal(victimOf(await play(a, b, a, b)), victim);
  });

  itInFullSuite('stops at an impossible move, and offers a long sleep as a move', async () => {
    const play = await withCode('await add(me); await new Promise((wake) => setTimeout(wake, 3_600_000));');
    const stopped = await play(a, a, b);
    assert.deepEqual([stopped.skipped, stopped.end], [[a, b], undefined]);
    assert.ok(resultOf(await play(a, 'run A', a), 'A').time > 3600e9);
  });

  itInFullSuite('does not pass code that never finishes, exits or does not compile', async () => {
    for (const [body, reason] of [
      ['await new Promise(() => {});', 'scene-stuck'],
      ['await add(me); process.exit(1);', 'ended-early'],
      ['await (;', 'does-not-compile'],
    ]) {
      const { verdict } = await (await withCode(body))('finish');
      assert.deepEqual([verdict.outcome, verdict.reason], ['aborted', reason]);
    }
  });
});

if (isFullSuite) {
  describe('five idle minutes', () => {
    const cases = [
      ...[undefined, 'java', 'python', 'go'].map((language) => ({ id: 'redis-lock', language })),
      ...['lease-pause', 'zk-session-pause', 'tcc'].map((id) => ({ id, language: undefined })),
    ].map(({ id, language }) => {
      const lab = labs.find((one) => one.id === id);
      return { lab, language, step: useStepMode(lab) };
    });

    it('expire no lease, session or call, in any language', async function () {
      this.timeout(600_000);
      const checks = [];
      for (const { lab, language, step } of cases) {
        const program = language && (await buildPort(lab, 'solution', language, () => {}, signal));
        const choice = { challenge: lab.challenges[0].id, client: 'solution', program, moves: [] };
        let before = await step(choice);
        const next = () => before.actors[0].steps[0]?.moves[0];
        while (/^run .*>/.test(next())) {
          choice.moves.push(next());
          before = await step(choice);
        }
        assert.match(
          JSON.stringify([before.moves, before.actors]),
          /"expire|"blocked"/,
          `${lab.id} has nothing to lose`,
        );
        checks.push(async () => {
          const after = await step(choice);
          const offered = ({ actors, moves }) => [moves, actors.map((one) => [one, ...one.steps].map((s) => s.moves))];
          assert.deepEqual(offered(after), offered(before));
          if (!language) assert.equal(after.run, before.run, `${lab.id} should still be live`);
          const { events, verdict } = await step({ ...choice, moves: [...choice.moves, 'finish'] });
          assert.equal(verdict.outcome, 'holds');
          assert.deepEqual(
            events.filter(({ type, cause }) => type === 'info' || cause === 'expired'),
            [],
          );
        });
      }
      await think(300_000);
      for (const check of checks) await check();
    });
  });
}
