/** Checks that labs start in VS Code and show their expected failures. */
import assert from 'node:assert/strict';
import { describeLab } from '../../src/course/catalogue.ts';
import type { Lab } from '../../src/course/lab.ts';
import { labs } from '../../src/labs/index.ts';
import { begin } from '../support/editor/editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import { isFullSuite } from '../support/full-suite.ts';

/**
 * The default suite runs one lab with Postgres-backed services. `lesson.test.ts` covers Redis.
 * All other lab behavior is tested outside the editor.
 */
const usual = new Set(['best-effort-notification']);

/**
 * Returns a scene and a client that is expected to fail in that scene. The last such scene is chosen, because later
 * scenes tend to be more complex.
 */
function expectedFailure(lab: Lab): { number: number; client: string } {
  for (const [i, scene] of [...lab.scenes.entries()].reverse()) {
    const client = lab.clients.find(({ id }) => scene.expect[id] === 'violated');
    if (client) return { number: i + 1, client: client.title.en };
  }
  throw new Error(`Lab ${lab.id} has no expected failures.`);
}

describe('the labs in VS Code', function () {
  this.timeout(300_000);

  for (const lab of labs.filter(({ id }) => isFullSuite || usual.has(id))) {
    it(`starts ${lab.id} and shows an expected failure`, async () => {
      const { title } = await describeLab(lab);
      const window = await begin();
      const panel = new PanelPage(window);
      await window.command('Distributed Lab: Start a Lab…', title.en);
      await (await window.panel()).locator('.head').getByText(title.en).waitFor();
      const { number, client } = expectedFailure(lab);
      await panel.scene(number);
      await panel.choose(client);
      await panel.chosenClient(client);
      await panel.run();
      assert.ok(await panel.verdict('Failed'));
      await window.screenshot(`lab-${lab.id}`);
      assert.deepEqual(window.violations, []);
    });
  }
});
