import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describeLab } from '../../../src/course/catalogue.ts';
import { declaredClients } from '../../../src/course/lab.ts';
import { runCheckers } from '../../../src/engine/plan.ts';
import { checkPrices } from '../../../src/labs/cache-consistency/checker.ts';
import { priceModel } from '../../../src/labs/cache-consistency/model.ts';
import { isCacheWrite } from '../../../src/labs/cache-consistency/price-history.ts';
import { labs } from '../../../src/labs/index.ts';
import { recorded } from '../../support/histories/read-recording.ts';
import { rechecked } from '../../support/histories/recheck-recording.ts';

describe('cache-consistency', () => {
  const lab = labs.find(({ id }) => id === 'cache-consistency');
  const eventsOf = (run) => recorded(`${lab.id}/${run}`).events.slice(0, -1);
  const withResult = (run, operation, change) =>
    eventsOf(run).map((event) =>
      event.type === 'ok' && event.operation === operation ? { ...event, ...change } : event,
    );

  it('does not count a read as a cache write', () => {
    const writes = ['mget', 'hmget', 'watch', 'mset'].filter((name) =>
      isCacheWrite({ service: 'redis', name: `redis.${name}` }),
    );
    assert.deepEqual(writes, ['mset']);
  });

  for (const [language, file, luck] of [
    ['en', 'guide.md', 'luck'],
    ['zh-cn', 'guide.zh-cn.md', '侥幸'],
  ]) {
    it(`has a table in ${file} that matches the recordings`, async () => {
      const guide = readFileSync(`src/labs/${lab.id}/${file}`, 'utf8');
      const { scenes } = await describeLab(lab);
      const cell = ({ verdict }) => (verdict.summary.lucky ? luck : { holds: '✓', violated: '✗' }[verdict.outcome]);
      const rows = declaredClients(lab).map(({ id, title }) => [
        title[language],
        ...scenes.map((scene) => cell(rechecked(lab, `${lab.id}/${id}/${scene.id}`))),
      ]);
      for (const row of [scenes.map(({ title }) => title[language]), ...rows])
        assert.ok(guide.includes(`| ${row.join(' | ')} |`), row.join(' | '));
    });
  }

  it('allows every price from the newest settled one onward', () => {
    const allowed = (settled) => priceModel.outcomes({ prices: [20, 25, 30], settled }, { name: 'get' });
    assert.deepEqual(
      [0, 2].map((settled) => allowed(settled).map(({ result }) => result)),
      [[{ price: 20 }, { price: 25 }, { price: 30 }], [{ price: 30 }]],
    );
  });

  it('neither passes nor fails an old price until the relay has succeeded', () => {
    assert.equal(checkPrices(withResult('lease/writer-crash', 'relay', { type: 'info' })).outcome, 'unknown');
  });

  it('allows a second load only after a minute, which includes skipped time', () => {
    const events = eventsOf('wrong/never-caches/writer-crash').filter(
      ({ type, process }) => type === 'state' || process === 'reader',
    );
    const { time } = events.find(({ type, operation }) => type === 'ok' && operation === 'get');
    const skip = { type: 'fault', fault: 'time-skip', target: '*', id: 0, time };
    const skipping = (length) => [...events, { ...skip, phase: 'begin' }, { ...skip, phase: 'end', length }];
    assert.equal(runCheckers([checkPrices], skipping(50e9)).name, 'not-cached');
    assert.equal(runCheckers([checkPrices], skipping(60e9)).outcome, 'holds');
  });

  it('rejects a price that was never committed for the product', () => {
    for (const value of [{ price: 8 }, { price: '25' }, null])
      assert.equal(checkPrices(withResult('solution/delete-first', 'get', { value })).name, 'uncommitted-price');
  });

  it('rejects an update that returns without a commit', () => {
    const events = eventsOf('solution/delete-first').filter(
      ({ key, cause }) => key !== 'product/book' || cause === 'seen',
    );
    assert.equal(checkPrices(events).name, 'false-success');
  });
});
