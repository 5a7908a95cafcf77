/** Tests the replication and store cards with a recorded Redis failover that loses the lock. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../src/common/history/read.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import { redisFailover } from '../../src/labs/redis-failover/lab.ts';
import type { PanelUnderTest } from '../support/panel/panel-browser.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const ms = 1e6;
const { history } = parseHistory(readFileSync('test/fixtures/redis-failover-acknowledged-naive.jsonl'));

describe('a failover in the panel', () => {
  const open = onePanel();

  /** Shows the first `time` milliseconds of the run. `phase` determines whether the run is still in progress. */
  async function at(time: number, phase: 'ready' | 'running' = 'ready'): Promise<PanelUnderTest> {
    const panel = await open({ height: 1100 });
    const events = history.events.filter((event) => event.time <= time * ms && event.type !== 'verdict');
    const lab = await describeLab(redisFailover);
    await panel.snapshot(viewOf({ ...history, events }, { lab, phase }), phase === 'running' ? time * ms : -1);
    return panel;
  }

  const members = (of: PanelUnderTest): Promise<string[]> => of.page.locator('.member').allInnerTexts();
  const writes = (of: PanelUnderTest): Promise<string[]> => of.page.locator('.write').allInnerTexts();

  it("shows the primary and the replica's lag", async () => {
    const lines = await members(await at(85));
    assert.match(lines[0] ?? '', /^primary\s+primary\s/);
    assert.match(lines[1] ?? '', /^replica\s+down\s+partitioned\s+207 bytes behind/);
  });

  it('shows the promotion, and that the primary is down', async () => {
    const lines = await members(await at(140));
    assert.match(lines[0] ?? '', /^primary\s+down/);
    assert.match(lines[1] ?? '', /^replica\s+primary\s+partitioned\s+promoted at 0\.122 s/);
  });

  it('shows each accepted write with its client and fencing token', async () => {
    const [b, a, ...others] = await writes(await at(500));
    assert.match(b ?? '', /^B\s+shipped by B\s+token 1/);
    assert.match(a ?? '', /^A\s+packed by A\s+token 1/);
    assert.deepEqual(others, []);
  });

  it("labels a row's bars and card with its value instead of a lock owner", async () => {
    const shown = await at(500);
    const bars = await shown.page.locator('.lane .owner').allTextContents();
    assert.match(bars.at(-1) ?? '', /^shipped by B/);
    assert.ok(!bars.includes('unknown owner'), bars.join());
    const card = shown.page.locator('.says', { hasText: 'Postgres state' });
    assert.match(await card.innerText(), /orders\/order-42\s+A\s+packed by A · fence 1$/);
  });

  it('partitions, reconnects and promotes a server, and offers only applicable faults', async () => {
    const before = await at(33, 'running');
    await before.page.getByRole('button', { name: 'Cut primary off from the other servers', exact: true }).click();
    await before.page.getByRole('button', { name: 'Promote replica to primary', exact: true }).click();
    assert.deepEqual(await before.posted(), [
      { type: 'fault', fault: 'cut', target: 'primary', on: true },
      { type: 'fault', fault: 'promote', target: 'replica', on: true },
    ]);
    const later = await at(140, 'running');
    await later.page.getByRole('button', { name: 'Reconnect replica to the other servers', exact: true }).click();
    assert.deepEqual(await later.posted(), [{ type: 'fault', fault: 'cut', target: 'replica', on: false }]);
    assert.equal(await later.page.getByRole('button', { name: 'Promote replica to primary', exact: true }).count(), 0);
    assert.equal(
      await later.page.getByRole('button', { name: 'Cut postgres off from the other servers', exact: true }).count(),
      0,
    );
  });

  it('fits the panel width and is readable in every theme', async () => {
    const shown = await at(500);
    await assertFits(shown, 'failover');
    await assertReadable(shown);
  });
});
