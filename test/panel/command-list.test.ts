import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { Locator } from 'playwright-core';
import type { HistoryEvent, Invoke } from '../../src/common/protocol/history.ts';
import type { View } from '../../src/common/protocol/panel-state.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import { saga } from '../../src/labs/saga/lab.ts';
import { recorded } from '../support/histories/read-recording.ts';
import { findingsOf } from '../support/panel/axe.ts';
import type { PanelUnderTest } from '../support/panel/panel-browser.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

describe('the Commands tab', () => {
  const open = onePanel();
  const run = recorded('saga/compensating/late-step');
  const commands = run.events.filter((event): event is Invoke => event.type === 'invoke' && 'service' in event);
  let panel: PanelUnderTest;
  const rows = (): Locator => panel.page.locator('.command-row');
  const marked = (name: string): Promise<void> => panel.page.getByRole('option', { name, selected: true }).waitFor();

  async function show(view: View, now?: number): Promise<void> {
    panel = await open({ width: 521, height: 798 });
    await panel.snapshot(view, now);
    await panel.page.getByRole('tab', { name: 'Commands' }).click();
    await filter('');
  }

  async function filter(text: string, failuresOnly = false): Promise<string[]> {
    await panel.page.getByRole('searchbox').fill(text);
    await panel.page.getByLabel('Failures only').setChecked(failuresOnly);
    await panel.send();
    return rows().allInnerTexts();
  }

  it('lists and filters statements with their parameters and replies', async () => {
    await show(viewOf(run, { lab: await describeLab(saga) }));
    assert.equal(await rows().count(), commands.length);
    const [charge = ''] = await filter('update BALANCE "ann"');
    assert.match(charge, /account-service → accounts.*OK.*UPDATE account .*\$2 = -2500.*Reply 1 row/s);
    const failures = await filter('', true);
    assert.ok(failures.some((row) => /Outcome unknown.*call charge.*"amount":2500.*Error \S/s.test(row)));
    assert.ok(!failures.some((row) => row.includes('BEGIN')));
    assert.deepEqual(await filter('no-such-command'), []);
    await filter('');
    assert.deepEqual(await findingsOf(panel.page), []);
    await assertReadable(panel, ['high-contrast', 'dark', 'light']);
    await assertFits(panel, 'commands');
  });

  it('selects a source line with the mouse and the keyboard', async () => {
    await show(viewOf(run, { lab: await describeLab(saga) }));
    await rows().first().click();
    assert.deepEqual((await panel.allPosted()).at(-1), { type: 'follow', line: commands[0]?.line, by: 'user' });
    for (const key of ['ArrowDown', 'ArrowDown', 'Enter']) await panel.page.keyboard.press(key);
    assert.deepEqual((await panel.allPosted()).at(-1), { type: 'goto', line: commands[2]?.line });
    await panel.page.locator('#command-2[aria-selected=true]').waitFor();
  });

  it('follows a live run of 10,000 commands one page at a time', async () => {
    const base = { process: 'A', operation: 'redis.get', service: 'redis' };
    const get = (op: number): HistoryEvent => ({ ...base, type: 'invoke', op, index: op, time: op, value: [`k${op}`] });
    const { header } = recorded('redis-lock/naive/wrong-release');
    await show(viewOf({ header, events: [] }, { phase: 'running' }), 1e6);
    const add = (events: HistoryEvent[]): Promise<void> => panel.batch([{ type: 'events', events }], 1e6);
    await add(Array.from({ length: 10_000 }, (_, i) => get(i)));
    await marked('Waiting GET k9999');
    assert.equal(await rows().count(), 100);
    await add([{ ...base, type: 'ok', op: 9999, index: 20_000, time: 9999, value: null }]);
    await marked('OK GET k9999 Reply nil');
    await panel.page.getByRole('button', { name: 'Previous page' }).click();
    await add([get(10_000)]);
    await marked('GET k9899');
    await panel.page.getByRole('button', { name: 'Show latest' }).click();
    await marked('GET k10000');
  });
});
