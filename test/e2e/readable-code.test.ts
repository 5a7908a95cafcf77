/** Checks the code beside the panel in a small window. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { open, theServer } from '../support/editor/editor.ts';
import { highlightAt } from '../support/editor/editor-position.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';

const setting = 'distributedLab.exerciseLanguage';

const codeRows = '.view-line > span';

/** Waits until no line of code or reason reaches the minimap or the scroll bar. */
async function untilNothingIsCut(
  window: Window,
  rows = `${codeRows}, .codelens-decoration:has(.codicon-error)`,
): Promise<void> {
  await window.until(`(() => {
    const editor = document.querySelector('.editor-instance .monaco-editor');
    const edge = editor.getBoundingClientRect().right - editor.querySelector('.minimap').offsetWidth;
    const rows = editor.querySelectorAll('${rows}');
    return rows.length > 0 && [...rows].every((row) => row.getBoundingClientRect().right < edge);
  })()`);
}

describe('code beside the panel at 1280×720', function () {
  this.timeout(400_000);
  let window: Window;

  async function startLab(settings: Record<string, unknown>, folder?: string): Promise<PanelPage> {
    await (await theServer()).setSettings({ 'editor.minimap.enabled': true, ...settings });
    window = await open(folder, {});
    await window.page.setViewportSize({ width: 1280, height: 720 });
    await window.openView();
    await window.command('Distributed Lab: Start Redis Lock');
    await window.page.locator('.part.sidebar').waitFor({ state: 'hidden' });
    const panel = new PanelPage(window);
    await panel.scene(2);
    await window.tab(/naive\.ts|exercise\.(java|py)/).waitFor();
    await untilNothingIsCut(window);
    return panel;
  }

  afterEach(async () => {
    await window?.screenshot('readable-last');
    await window?.close();
    await (await theServer()).setSettings({});
  });

  itInFullSuite('wraps, and follows a run of the Java solution', async () => {
    const folder = (await theServer()).folder('java-solution');
    const panel = await startLab({ [setting]: 'java' }, folder);
    await panel.choose('solution');
    await window.tab('solution.java').waitFor();
    await untilNothingIsCut(window);
    await window.screenshot('readable-fix');
    await panel.run();
    await panel.verdict('Passed');
    await highlightAt(window, 'client.eval(');
    await window.screenshot('readable-solution');
    assert.ok(!existsSync(join(folder, '.distributed-lab', 'java')));
  });

  itInFullSuite('keeps to the language of a run after the learner has chosen another', async () => {
    const panel = await startLab({ [setting]: 'java' }, (await theServer()).folder('language-change'));
    await panel.run();
    await panel.verdict('Failed');
    const frame = await window.panel();
    await frame.getByText('Idea', { exact: true }).click();
    await (await panel.button('TypeScript')).click();
    await window.page.locator('.tab.active', { hasText: 'naive.ts' }).waitFor();
    await panel.scene(2);
    await frame
      .locator('.verdict vscode-link', { hasText: /exercise\.java:\d+/ })
      .first()
      .waitFor();
    await window.page.locator('.tab.active', { hasText: 'exercise.java' }).waitFor();
    await window.screenshot('readable-language-change');
    await panel.next('Show the fix');
    await panel.next('Run with the fix');
    await panel.verdict('Passed');
    await window.page.locator('.tab.active', { hasText: 'naive.ts' }).waitFor();
  });

  itInFullSuite('continues in TypeScript without a folder if the toolchain is missing', async () => {
    const server = await theServer();
    const panel = await startLab({ [setting]: 'python', 'distributedLab.pythonPath': server.folder('no-python') });
    await window.tab('exercise.py').waitFor();
    await panel.run();
    await panel.verdict('Failed');
    await (await window.panel()).locator('.language-note', { hasText: /cannot be built.*no-python/s }).waitFor();
    await window.tab('naive.ts').waitFor();
    await highlightAt(window, 'redis.del(');
    await server.untilSetting(setting, 'python');
    await window.screenshot('readable-typescript');
  });

  for (const language of ['typescript', 'java']) {
    itInFullSuite(`shows a whole ${language} exercise and its reason, and wraps with the side bar open`, async () => {
      const panel = await startLab({ [setting]: language }, (await theServer()).folder(`wrapped-${language}`));
      await panel.choose('mine');
      await panel.chosenClient('mine');
      await panel.scene(2);
      await window.command('Distributed Lab: Run Scene on My Code');
      await panel.verdict('Failed');
      await (await window.panel())
        .locator('.verdict vscode-link', { hasText: /\.(ts|java):\d+/ })
        .first()
        .click();
      await window.page.locator('.codelens-decoration .codicon-error').waitFor();
      await untilNothingIsCut(window);
      await window.screenshot(`readable-${language}-reason`);
      await window.openView();
      await window.screenshot(`readable-${language}-narrow`);
      await untilNothingIsCut(window, codeRows);
    });
  }
});
