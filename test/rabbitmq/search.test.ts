import assert from 'node:assert/strict';
import { withAppSession } from '../../src/break-my-service/session/session.ts';
import { readTest } from '../../src/break-my-service/setup/service-file/saved-tests.ts';
import { isComplete } from '../../src/common/protocol/search-result.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { RunModel } from '../../webview/model/run-model.ts';
import { sequenceOf } from '../../webview/sequence/model/sequence.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import {
  atMostOnce,
  exactlyOnce,
  faultsOf,
  historyOf,
  limits,
  messageOptions,
  oncePerOrder,
  oncePerSuccess,
  scenario,
} from './support.ts';

describe('a search of a service with messages', () => {
  const folder = scratchFolder();
  after(releaseAll);
  const withScenarios = (scenarios, use, config = {}) =>
    withAppSession(messageOptions(folder.path('.'), { scenarios, ...config }), use);

  it('finds each kind of mistake with its fault, and passes an idempotent consumer', () => {
    const findings = {
      'drop-request before PUBLISH once': scenario('commitFirst/once', oncePerOrder, 'drop-request'),
      'crash after COMMIT': scenario('commitFirst/once', oncePerOrder, 'crash'),
      'drop-reply after PUBLISH once': scenario('publishFirst/once', oncePerOrder, 'drop-reply'),
      'drop-request before ACK plain': scenario('send/plain', atMostOnce, 'drop-request'),
      'redeliver after SELECT FROM inbox': scenario('send/checkFirst', atMostOnce, 'redeliver'),
      'crash after INSERT INTO inbox': scenario('send/markFirst', oncePerSuccess, 'crash'),
    };
    const others = {
      twoFaults: scenario('send/givesUp', oncePerSuccess, 'drop-reply'),
      correct: scenario('send/once', oncePerSuccess, 'drop-request drop-reply late-message redeliver'),
      waiting: { ...scenario('delay', atMostOnce, 'drop-request'), before: [{ send: 'POST /send/unread' }] },
      unrouted: scenario(
        'commitFirst/missing',
        { noRows: { first: 'SELECT id FROM orders WHERE id > 1' } },
        'drop-request',
      ),
    };
    others.waiting.together.push({ send: 'POST /send/once' });
    return withScenarios({ ...findings, ...others }, async (session) => {
      const results = [];
      for (const name of Object.keys(findings)) results.push(await session.search(name, limits));
      assert.deepEqual(results.flatMap(faultsOf), Object.keys(findings));

      const { header, events } = await historyOf(results[3]);
      const rows = sequenceOf(new RunModel(header, events)).rows.filter(({ label }) => /message 1/.test(label.en));
      const shown = rows.filter(({ label }) => !/BEGIN|COMMIT/.test(label.en));
      assert.deepEqual(
        shown.map(({ label, reply }) => [label.en, reply?.en].join(' → ')),
        [
          'publish message 1 to plain {"order":1} → confirmed',
          'deliver message 1 from plain → ',
          'message 1: UPDATE stock SET taken = taken + 1 → 1 row',
          'acknowledge message 1 → lost',
          'redeliver message 1 from plain → ',
          'message 1: UPDATE stock SET taken = taken + 1 → 1 row',
          'acknowledge message 1 → ',
        ],
      );
      for (const { line } of shown) assert.match(line.file, /service\.mjs$/);

      const twice = await session.search('twoFaults', limits);
      const test = await readTest(folder.path('.'), twice.test);
      assert.deepEqual(
        test.faults.map(({ queue, occurrence }) => `${queue} ${occurrence}`),
        ['givesUp 1', 'givesUp 2'],
      );
      assert.equal((await session.replayTest(test)).verdict.outcome, 'violated');

      const { search, warnings } = await session.search('correct', limits);
      assert.deepEqual([search.found, isComplete(search), warnings], [false, true, []]);
      assert.ok(search.places.some(({ behind, trials }) => behind && trials[0].outcome === 'holds'));

      const gapsOf = async (name) =>
        (await session.search(name, limits)).search.untriedSituations.map(({ en }) => en).join('\n');
      const gaps = await gapsOf('waiting');
      assert.match(gaps, /waiting for their TTL in delayed.*"skipTime": \["30m"\]/);
      assert.match(gaps, /stayed in the queue unread/);
      assert.match(await gapsOf('unrouted'), /No queue received PUBLISH missing.*\n.*"message-unhandled"/);
    });
  });

  it('loses what is not durable in a restart of the broker, and replays that', () => {
    const paths = ['send/once', 'persist/volatile', 'delay', 'persist/once', 'persist/limited'];
    const scenarios = Object.fromEntries(paths.map((path) => [path, scenario(path, oncePerSuccess, 'restart-broker')]));
    const config = { skipTime: ['30m'], env: { VOLATILE_DELAY: 1 } };
    return withScenarios(
      scenarios,
      async (session) => {
        const results = [];
        for (const path of paths) results.push(await session.search(path, limits));
        const findings = results.slice(0, 3);
        assert.deepEqual(findings.flatMap(faultsOf), [
          'restart-broker before DELIVER once',
          'restart-broker before DELIVER volatile',
          'restart-broker after PUBLISH delayed',
        ]);
        assert.deepEqual(
          findings.map(
            ({ search }) => /persistent|not durable/.exec(search.verdict.finding.statements[0].caption.en)?.[0],
          ),
          ['persistent', 'not durable', 'not durable'],
        );
        for (const { search, warnings } of results.slice(3))
          assert.deepEqual([search.found, isComplete(search), warnings], [false, true, []], JSON.stringify(search));
        const test = await readTest(folder.path('.'), results[1].test);
        assert.equal((await session.replayTest(test)).verdict.outcome, 'violated');
      },
      config,
    );
  });

  it('releases a message that waits for a TTL with a time skip, and tests its handler', () =>
    withScenarios(
      { delay: scenario('delay', exactlyOnce, 'redeliver') },
      async (session) => {
        const { search } = await session.search('delay', limits);
        assert.deepEqual([search.found, isComplete(search)], [false, true]);
        assert.ok(search.places.some(({ during, command }) => during === 'DELIVER once' && command === 'UPDATE stock'));
      },
      { skipTime: ['30m'] },
    ));
});
