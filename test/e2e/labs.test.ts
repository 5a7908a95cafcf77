/** Labs in a real VS Code: they start, break as they say, and are drawn. */
import assert from 'node:assert/strict';
import { describeLab } from '../../src/course/catalogue.ts';
import type { Lab } from '../../src/course/lab.ts';
import { labs } from '../../src/labs/index.ts';
import { begin } from '../support/editor.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { PanelPage } from '../support/panel-page.ts';

/** One on ZooKeeper, and one on Postgres whose processes are parts. Redis has the first lab; what else a lab says is proven without an editor. */
const usual = new Set(['zk-sequential-lock', 'best-effort-notification']);

/** A client, and the number of a scene in which it is said to break; the last such scene, which is seldom the simplest. */
function breaking(lab: Lab): { number: number; client: string } {
  for (const [i, scene] of [...lab.scenes.entries()].reverse()) {
    const client = lab.clients.find(({ id }) => scene.expect[id] === 'violated');
    if (client) return { number: i + 1, client: client.title.en };
  }
  throw new Error(`${lab.id} says of no client that it breaks.`);
}

describe('the labs in a real VS Code', function () {
  this.timeout(300_000);

  for (const lab of labs.filter(({ id }) => isFullSuite || usual.has(id))) {
    it(`${lab.id} starts and breaks`, async () => {
      const { title } = await describeLab(lab);
      const window = await begin();
      const panel = new PanelPage(window);
      await window.command('Distributed Lab: Start a Lab…', title.en);
      await (await window.panel()).locator('.head').getByText(title.en).waitFor();
      const { number, client } = breaking(lab);
      await panel.choose(client);
      await panel.chosenClient(client);
      await panel.scene(number);
      await panel.run();
      assert.ok(await panel.verdict('It broke'));
      await window.screenshot(`lab-${lab.id}`);
      assert.deepEqual(window.violations, []);
    });
  }
});
