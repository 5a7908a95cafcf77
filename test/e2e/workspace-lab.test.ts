import { mkdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { withTypes } from '../support/editor/code-server.ts';
import { begin, theServer } from '../support/editor/editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { orderLab } from './order-lab.ts';

describe('a workspace lab', function () {
  this.timeout(300_000);

  itInFullSuite('appears in the tree with the built-in labs, runs, and is flagged if it is invalid', async () => {
    const window = await begin({ ...(await orderLab()), ...withTypes });
    const { workspace } = await theServer();
    await window.openView();
    const row = window.labRow('Order lock');
    await row.waitFor();
    await window.startFromTree(row);
    // The panel may still show the previous test's lab.
    await window.status('Order lock · Mutual exclusion · ready').waitFor();
    const panel = new PanelPage(window);
    await panel.scene(4);
    await window.tab('naive.ts').waitFor();
    await panel.run();
    await panel.verdict('Failed');
    // The type of `key` is inferred from the declarations that the extension writes next to the lab.
    const { page } = window;
    const key = window.line('async release(key)').getByText('key', { exact: true });
    await window.insist(() => key.hover(), page.locator('.monaco-hover').getByText('(parameter) key: string'));
    // The editor may have reported type errors before the declarations were written. Those errors must disappear.
    await page.locator('.squiggly-error').first().waitFor({ state: 'detached' });
    await window.screenshot('workspace-lab');

    const folder = join(workspace, '.distributed-lab', 'torn');
    await mkdir(`${folder}.new`);
    await writeFile(join(`${folder}.new`, 'lab.json'), '{\n  "track": "lox"\n}\n');
    await rename(`${folder}.new`, folder);
    await window.openView();
    const torn = window.treeRow(/^torn\s*cannot be read$/);
    await torn.waitFor();
    await torn.click();
    await window.tab('lab.json').waitFor();
    await window.status('Ln 2, Col 12').waitFor();
    await window.screenshot('workspace-lab-broken');
  });
});
