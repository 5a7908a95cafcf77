import { describe, it } from 'mocha';
import { wholeSystem } from '../../src/common/protocol/time-skips.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { wrongRelease } from '../support/panel/redis-lock-histories.ts';
import { onePanel } from './panel-fixture.ts';

describe('a time skip in the panel', () => {
  const open = onePanel();

  it('appears on the timeline and in the list of steps, in both languages', async () => {
    const run = wrongRelease('naive');
    const skip = { type: 'fault', fault: 'time-skip', target: wholeSystem, by: 'scene', id: 99, time: 1e9 } as const;
    const events = [
      ...run.events,
      { ...skip, phase: 'begin' } as const,
      { ...skip, phase: 'end', length: 3600e9 } as const,
    ]
      .sort((a, b) => a.time - b.time)
      .map((event, index) => ({ ...event, index }));
    const panel = await open();
    await panel.snapshot(viewOf({ ...run, events }));
    for (const [language, hasText] of [
      ['zh-cn', '过了 1 小时'],
      ['en', '1 h passes'],
    ] as const) {
      await panel.send({ type: 'hello', language });
      for (const part of ['.timeline .time-skip', '.story']) await panel.page.locator(part, { hasText }).waitFor();
    }
    await panel.screenshot('time-skip');
  });
});
