import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { diagnosisOf, recordedFailure } from '../support/histories/search-failures.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { wrongRelease } from '../support/panel/redis-lock-histories.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

describe('the diagnosis in the verdict card', () => {
  const open = onePanel();
  const layouts = [
    { theme: 'dark', width: 1000, language: 'en' },
    { theme: 'light', width: 380, language: 'en' },
    { theme: 'light', width: 1000, language: 'zh-cn' },
    { theme: 'dark', width: 380, language: 'zh-cn' },
  ] as const;
  for (const layout of layouts) {
    it(`shows the fault, reaction, advice and replays at ${layout.width} px in ${layout.language}`, async () => {
      const failure = recordedFailure('compares-then-deletes');
      const { line, guilty, ...found } = diagnosisOf(failure);
      const diagnosis = { ...found, replays: { of: 3, failed: 3 } };
      const events = failure.failing.events.map((event) =>
        event.type === 'verdict' ? { ...event, line, guilty, diagnosis } : event,
      );
      const panel = await open(layout);
      await panel.snapshot(viewOf({ header: { ...wrongRelease('naive').header, client: 'mine' }, events }));
      const rows = await panel.page.locator('.diagnosis dd').allTextContents();
      const expected = [found.fault, found.reaction, found.advice].map((part) =>
        part?.[layout.language].replaceAll('`', ''),
      );
      assert.deepEqual(rows.slice(0, 2), expected.slice(0, 2));
      const hint = panel.page.locator('.suggestion');
      assert.ok(!(await hint.innerText()).includes(expected[2]), 'the advice should be behind a hint');
      await hint.locator('summary').click();
      assert.ok((await hint.innerText()).includes(expected[2]));
      assert.match(rows[2] ?? '', /3.*3/);
      await panel.screenshot(`diagnosis-${layout.width}-${layout.language}`);
      await assertFits(panel);
      await assertReadable(panel);
    });
  }
});
