import assert from 'node:assert/strict';
import { windowLimits } from '../../../src/common/inspector/event-window.ts';
import { filterFor } from '../../../webview/inspector/model/filter.ts';
import { Playback } from '../../../webview/inspector/model/playback.ts';
import { Recording } from '../../../webview/inspector/model/recording.ts';
import { StableRows } from '../../../webview/inspector/model/stable-rows.ts';
import { SteadyHeadline } from '../../../webview/inspector/model/steady-headline.ts';
import { LaneCache } from '../../../webview/inspector/timeline/lane-cache.ts';
import { barsOf, lanesOf, spanNear } from '../../../webview/inspector/timeline/lanes.ts';
import { scaleOf } from '../../../webview/timeline/scale.ts';
import { blockedShop, InspectionFixture } from '../../support/panel/inspection-fixture.ts';

const lockNames = ({ recording, at }: Playback): string[] => recording.at(at).locks.map(({ name }) => name);

describe('the Inspector view model', () => {
  it('keeps one span for a hold that is renewed and gains a waiter', () => {
    const spans = new Recording(blockedShop().inspection()).spans.all.filter(({ subject }) => subject.group === 'lock');
    assert.deepEqual(
      spans.map(({ kind, client, from, to, cause }) => `${kind} ${client} ${(to - from) / 1e6} ${cause}`.trim()),
      [
        'hold worker 1 released',
        'hold worker 2000 expired',
        'hold shop Infinity',
        'wait worker Infinity',
        'renewal shop 0',
      ],
    );
  });

  it('steps only through changes that match the filter', () => {
    const playback = new Playback(blockedShop().inspection());
    const steps = ([-1, -1, -1, 1] as const).map((direction) => {
      playback.step(direction, filterFor('WORKER brief'));
      return [playback.at / 1e6, ...lockNames(playback)];
    });
    assert.deepEqual(steps, [[1001], [1000, 'lock:brief'], [0], [1000, 'lock:brief']]);
  });

  it('keeps the last activity in view while nothing is open', () => {
    const playback = new Playback(new InspectionFixture().acquire('a', 'shop').after(1).release('a').inspection());
    playback.advance(3600e9);
    assert.deepEqual([playback.range.start, playback.isMoving], [0, false]);
  });

  it('keeps the last span in view while only commands arrive', () => {
    const shop = new InspectionFixture().acquire('a', 'shop').after(1).release('a');
    const playback = new Playback(shop.after(60_000).command('shop', 'redis.ping', []).inspection());
    assert.deepEqual([playback.range.start, playback.at >= 60e9], [0, true]);
  });

  it('bounds live data and drawing, while a paused view keeps evicted events', function () {
    this.timeout(60_000);
    const shop = blockedShop();
    const playback = new Playback(shop.inspection());
    playback.seek(1e9);
    for (let i = 1; i <= 15_000; i++) {
      shop
        .command('shop', 'redis.set', [`k${i}`])
        .acquire(`k${i}`, 'shop')
        .after(1)
        .release(`k${i}`);
      if (i % 500 === 0) playback.source.add(shop.batch());
    }
    assert.deepEqual(lockNames(playback), ['lock:brief']);
    playback.resume();
    const { spans, commands, from } = playback.recording;
    assert.ok(from > 1e9);
    assert.ok(spans.all.length < windowLimits.changes / 2 + 10);
    assert.ok(commands.size <= windowLimits.commandEvents / 2);
    const lanes = lanesOf(spans.all, []);
    assert.equal(lanes[0]?.id, 'lock/redis//lock:stock');
    assert.equal(lanes.filter(({ group }) => group === 'lock').length, 8);
    assert.equal(lanes.flatMap((lane) => lane.spans).length, spans.all.length);
    assert.ok(barsOf(spans.all, scaleOf(shop.now, 0, 500), shop.now).length <= 500);
  });

  it('thins dense live lanes without losing an expiration, a new span or a new lane', () => {
    const shop = new InspectionFixture();
    for (let i = 0; i < 1000; i++)
      shop
        .acquire('a', 'shop')
        .after(1)
        .release('a', i === 500 ? 'expired' : 'released');
    const recording = new Recording(shop.inspection());
    const [cache, everything] = [new LaneCache(), filterFor('')];
    const drawn = (): string[][] => {
      recording.add(shop.batch());
      const lanes = cache.live(recording.spans.all, scaleOf(30e9, 0, 90), everything, shop.now);
      return lanes.map(({ spans }) => spans.map(({ cause }) => cause || 'open'));
    };
    assert.deepEqual(drawn(), [['released', 'expired']]);
    shop.acquire('a', 'shop');
    assert.deepEqual(drawn(), [['released', 'expired', 'open']]);
    shop.acquire('b', 'shop');
    assert.deepEqual(drawn(), [['released', 'expired', 'open'], ['open']]);
  });

  it('draws and selects a 1 ms hold between two long holds', () => {
    const shop = new InspectionFixture().acquire('a', 'first').after(15_000).acquire('a', 'brief');
    const { spans } = new Recording(shop.after(1).acquire('a', 'last').inspection());
    const bars = barsOf(spans.all, scaleOf(30e9, 0, 300), 30e9);
    assert.deepEqual(
      [100, 151, 200].map((x) => spanNear(bars, x)?.client),
      ['first', 'brief', 'last'],
    );
  });

  it("does not reuse a connected client's color for short-lived clients", () => {
    const shop = new InspectionFixture().client('shop');
    const visitors = Array.from({ length: 12 }, (_, i) => `cli-${i}`);
    for (const id of visitors) shop.client(id).log.remove('client', id, 'seen', 0);
    const { colours } = new Recording(shop.inspection());
    assert.ok(visitors.every((id) => colours.classOf(id) !== colours.classOf('shop')));
  });

  it('keeps rows in position, and reuses ended rows unless they are in use', () => {
    const rows = new StableRows();
    const update = (ids: string, now: number, inUse = ''): string =>
      rows
        .update(
          [...ids].map((id) => ({ id })),
          { limit: 3, now, linger: 10, inUse: new Set(inUse) },
        )
        .map((row) => (row?.gone ? `(${row.item.id})` : (row?.item.id ?? '-')))
        .join('');
    assert.equal(update('abcd', 0), 'abc');
    assert.equal(update('cb', 1), '(a)bc');
    assert.equal(update('ce', 2, 'a'), '(a)ec');
    assert.equal(update('c', 50, 'e'), '(a)(e)c');
    assert.equal(update('c', 51), '--c');
  });
});

describe('a warning on the timeline', () => {
  it('has one mark per occurrence, however often it is updated', () => {
    const shop = new InspectionFixture().warn('a', 1, { ongoing: true }).after(5).warn('a', 1, { ongoing: false });
    assert.equal(new Recording(shop.warn('a', 2).inspection()).spans.all.length, 2);
  });
});

describe('the live headline', () => {
  it('changes slowly, never delays the end of an all-clear, and announces a problem once', () => {
    const steady = new SteadyHeadline();
    const show = (kind: 'clear' | 'blocked' | 'ongoing', en: string, now: number): unknown[] => [
      steady.update({ kind, inferred: false, text: { en, 'zh-cn': en } }, now, false).text.en,
      steady.announced?.en,
    ];
    show('clear', 'none', 0);
    assert.deepEqual(show('blocked', 'one', 10), ['one', 'one']);
    assert.deepEqual(show('blocked', 'two', 20), ['one', 'one']);
    assert.deepEqual(show('clear', 'none', 2000), ['none', 'one']);
    assert.ok(steady.isPending);
    assert.deepEqual(show('blocked', 'three', 20_000), ['three', 'one']);
    show('ongoing', 'four', 30_000);
    assert.deepEqual(show('clear', 'none', 30_010), ['none', 'four']);
  });
});
