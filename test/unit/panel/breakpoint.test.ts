import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { eventText } from '../../../webview/descriptions/event-text.ts';
import { refs, tooltipContent } from '../../../webview/descriptions/tooltip-content.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { storyOf } from '../../../webview/story/story.ts';
import { stringsOf } from '../../../webview/strings/strings.ts';
import { oneAtATime } from '../../support/panel/redis-lock-histories.ts';

describe('a client with a debugger', () => {
  const { header, events } = oneAtATime();
  const pause: HistoryEvent = { type: 'life', index: 9000, time: 5e6, of: 'A', phase: 'paused' };
  const paused = (debugged?: string): RunModel =>
    new RunModel({ ...header, ...(debugged ? { debugged } : {}) }, [...events, pause]);

  it('is shown as paused at a breakpoint in the event text and the tooltip, in both languages', () => {
    for (const [language, expected] of [
      ['en', 'paused at a breakpoint'],
      ['zh-cn', '停在断点处'],
    ] as const) {
      const t = stringsOf(language);
      assert.ok(eventText(paused('A'), t, pause).includes(expected));
      assert.ok(tooltipContent(paused('A'), t, refs.frozen('A', 0))?.title.includes(expected));
    }
  });

  it('gets a breakpoint step instead of an ordinary pause', () => {
    const steps = (debugged: string, language: 'en' | 'zh-cn'): string[] =>
      storyOf(paused(debugged))
        .slice(0, 1)
        .map(({ text }) => text[language]);
    assert.deepEqual(
      [steps('A', 'en'), steps('A', 'zh-cn'), steps('B', 'en')],
      [['A: paused at a breakpoint'], ['A：停在断点处'], ['A: paused']],
    );
  });

  it("does not affect how other clients' pauses are shown", () => {
    const t = stringsOf('en');
    for (const model of [paused('B'), paused()]) assert.equal(eventText(model, t, pause), 'A: paused');
  });
});
