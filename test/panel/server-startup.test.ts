/** While a lab's services come up a person already reads, and chooses: nothing may move away under the mouse. */
import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { describeLab } from '../../src/course/catalogue.ts';
import { labs } from '../../src/labs/index.ts';
import { twoPhaseCommit } from '../../src/labs/two-phase-commit/lab.ts';
import type { LabInfo } from '../../src/protocol/catalogue.ts';
import { emptyView, type LabServerStatus } from '../../src/protocol/panel-state.ts';
import { isFullSuite } from '../support/full-suite.ts';
import type { PanelUnderTest } from '../support/panel-browser.ts';
import { viewOf } from '../support/panel-views.ts';
import { wrongRelease } from '../support/redis-lock-histories.ts';
import { onePanel } from './panel-fixture.ts';

const versions: Readonly<Record<string, string>> = { redis: '7.0.15', postgres: '15.18', zookeeper: '3.9.4' };

/** What is told of the services from the lab's opening on, as each of them starts and is ready. */
function* news({ services }: LabInfo): Generator<LabServerStatus[]> {
  const told = services.map(({ id, kind }): LabServerStatus => {
    return { id, kind, state: 'starting', version: '', runtime: 'containers', address: '' };
  });
  yield [...told];
  for (const [i, status] of told.entries()) {
    told[i] = {
      ...status,
      state: 'ready',
      version: versions[status.kind] ?? '1.22.7',
      address: `127.0.0.1:${40_000 + i}`,
    };
    yield [...told];
  }
}

describe('a lab whose services are coming up', () => {
  const empty = onePanel();

  function open(panel: PanelUnderTest, lab: LabInfo): Promise<void> {
    const [scene, client] = [lab.scenes[0]?.id ?? '', lab.clients[0]?.id ?? ''];
    return panel.snapshot({ ...emptyView, lab, scene, client, phase: 'starting' });
  }

  for (const width of isFullSuite ? [360, 500, 900] : [360]) {
    it(`keeps its buttons where they are, ${width} px wide`, async () => {
      const panel = await empty({ width });
      const moved: string[] = [];
      for (const lab of await Promise.all(labs.map(describeLab))) {
        await open(panel, lab);
        const top = (): Promise<number> =>
          panel.page.evaluate(`document.querySelector('.choice').getBoundingClientRect().top`);
        const places = [await top()];
        for (const services of news(lab)) {
          await panel.batch([{ type: 'standing', standing: { services } }]);
          places.push(await top());
        }
        if (new Set(places).size > 1) moved.push(`${lab.id}: ${places.join(', ')}`);
      }
      assert.deepEqual(moved, []);
    });
  }

  it('hears a button that is pressed before and let go after a service has come up', async () => {
    const lab = await describeLab(twoPhaseCommit);
    const panel = await empty({ width: 500 });
    await open(panel, lab);
    const [first, second] = news(lab);
    await panel.batch([{ type: 'standing', standing: { services: first ?? [] } }]);
    await panel.page.getByRole('radio', { name: 'reference' }).hover();
    await panel.page.mouse.down();
    await panel.batch([{ type: 'standing', standing: { services: second ?? [] } }]);
    await panel.page.mouse.up();
    assert.deepEqual(await panel.posted(), [{ type: 'choose', client: 'reference' }]);
  });

  it('tells nothing of the run of the lab before', async () => {
    const panel = await empty();
    await panel.snapshot(viewOf(wrongRelease('naive')));
    const facts = panel.page.locator('.run-facts');
    assert.match((await facts.textContent()) ?? '', /^3 clients · naive · [\d.]+ s$/);
    const lab = await describeLab(twoPhaseCommit);
    await panel.batch([{ type: 'standing', standing: { lab, scene: lab.scenes[0]?.id ?? '', client: 'naive' } }]);
    assert.equal(await facts.textContent(), '1 client');
  });
});
