/**
 * Checks that controls do not move while a lab's servers are starting, because the user may already be clicking them.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import { emptyView, type LabServerStatus } from '../../src/common/protocol/panel-state.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import { labs } from '../../src/labs/index.ts';
import { twoPhaseCommit } from '../../src/labs/two-phase-commit/lab.ts';
import { isFullSuite } from '../support/full-suite.ts';
import type { PanelUnderTest } from '../support/panel/panel-browser.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { wrongRelease } from '../support/panel/redis-lock-histories.ts';
import { onePanel } from './panel-fixture.ts';

const versions: Readonly<Record<string, string>> = { redis: '7.0.15', postgres: '15.18', zookeeper: '3.9.4' };

/** Yields the server statuses when the lab opens, and again as each server becomes ready. */
function* statusUpdates({ services }: LabInfo): Generator<LabServerStatus[]> {
  const statuses = services.map(({ id, kind }): LabServerStatus => {
    return { id, kind, state: 'starting', version: '', runtime: 'containers', address: '' };
  });
  yield [...statuses];
  for (const [i, status] of statuses.entries()) {
    statuses[i] = {
      ...status,
      state: 'ready',
      version: versions[status.kind] ?? '1.22.7',
      address: `127.0.0.1:${40_000 + i}`,
    };
    yield [...statuses];
  }
}

describe('a lab whose servers are starting', () => {
  const empty = onePanel();

  function open(panel: PanelUnderTest, lab: LabInfo): Promise<void> {
    const [scene, client] = [lab.scenes[0]?.id ?? '', lab.clients[0]?.id ?? ''];
    return panel.snapshot({ ...emptyView, lab, scene, client, phase: 'starting' });
  }

  for (const width of isFullSuite ? [360, 500, 900] : [360]) {
    it(`keeps its buttons in place at a width of ${width} px`, async () => {
      const panel = await empty({ width });
      const moved: string[] = [];
      for (const lab of await Promise.all(labs.map(describeLab))) {
        await open(panel, lab);
        const top = (): Promise<number> =>
          panel.page.evaluate(`document.querySelector('.action-bar').getBoundingClientRect().top`);
        const positions = [await top()];
        for (const services of statusUpdates(lab)) {
          await panel.batch([{ type: 'standing', standing: { services } }]);
          positions.push(await top());
        }
        if (new Set(positions).size > 1) moved.push(`${lab.id}: ${positions.join(', ')}`);
      }
      assert.deepEqual(moved, []);
    });
  }

  it('registers a click when a server becomes ready between mouse down and mouse up', async () => {
    const lab = await describeLab(twoPhaseCommit);
    const panel = await empty({ width: 500 });
    await open(panel, lab);
    const [first, second] = statusUpdates(lab);
    await panel.batch([{ type: 'standing', standing: { services: first ?? [] } }]);
    await panel.page.getByRole('button', { name: 'Run scene' }).hover();
    await panel.page.mouse.down();
    await panel.batch([{ type: 'standing', standing: { services: second ?? [] } }]);
    await panel.page.mouse.up();
    assert.deepEqual(await panel.posted(), [{ type: 'run' }]);
  });

  it("does not show details of the previous lab's run", async () => {
    const panel = await empty();
    await panel.snapshot(viewOf(wrongRelease('naive')));
    const facts = panel.page.locator('.run-facts');
    assert.match((await facts.textContent()) ?? '', /^3 clients · naive · [\d.]+ s$/);
    const lab = await describeLab(twoPhaseCommit);
    await panel.batch([{ type: 'standing', standing: { lab, scene: lab.scenes[0]?.id ?? '', client: 'naive' } }]);
    assert.equal(await facts.textContent(), '1 process');
  });
});
