import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sampleWorkspace } from '../../scripts/setup/sample-workspace.ts';
import { open, theServer } from '../support/editor/editor.ts';
import { runInNewTerminal } from '../support/editor/terminal.ts';

const script = `set -e
dlab=$(command -v dlab)
echo "$dlab" > launcher.txt
PATH=/nonexistent "$dlab" exercise redis-lock
dlab run redis-lock --client mine --scene one-at-a-time --runtime processes --junit '测试 report.xml'
`;

describe('dlab in the integrated terminal', function () {
  this.timeout(400_000);

  it('runs from the VSIX in the sample workspace, before any lab is opened and without a system Node', async () => {
    const home = (await theServer()).folder('terminal');
    await mkdir(home, { recursive: true });
    const folder = sampleWorkspace(home, home, 'en');
    await writeFile(join(folder, 'try.sh'), script);
    const window = await open(folder);
    try {
      // The Testing view appears when the extension has been activated.
      await window.page.getByRole('tab', { name: /^Testing/ }).waitFor();
      await runInNewTerminal(window, 'sh try.sh > log.txt 2>&1; echo "exit=$?"', /exit=\d/);
    } finally {
      await window.close();
    }
    const read = (name: string): Promise<string> => readFile(join(folder, name), 'utf8');
    assert.match(await read('log.txt'), /^✓ one-at-a-time · mine/m);
    assert.match(await read('launcher.txt'), /extensions\/.*\/bin\/terminal\/dlab\n$/);
    assert.match(await read('测试 report.xml'), /tests="1" failures="0" errors="0"/);
  });
});
