/** Solves the Redis lock exercise in Java, Python and Go, as a new user without a terminal would. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { solutionCode } from '../../src/course/exercises/solution-code.ts';
import { lensLine } from '../../src/extension/exercises/lens-line.ts';
import { begin, theServer } from '../support/editor/editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { lineWith } from '../support/labs/learner-code.ts';

const setting = 'distributedLab.exerciseLanguage';

const cases = [
  { name: 'Java', file: 'Exercise.java', release: 'client.del(key)', typo: 'client.evl(key)', error: 'method evl' },
  { name: 'Python', file: 'exercise.py', release: 'client.delete(key)', typo: 'client.delete key', error: 'syntax' },
  { name: 'Go', file: 'exercise.go', release: 'client.Del(', typo: 'client.Evl(', error: 'client.Evl undefined' },
];

describe('an exercise in another language', function () {
  this.timeout(400_000);

  afterEach(async () => (await theServer()).setSettings({}));

  for (const { name, file, release, typo, error } of cases) {
    const id = name.toLowerCase();
    const extension = file.split('.')[1];

    (name === 'Java' ? it : itInFullSuite)(
      `${name}: is chosen, fails, gives a hint, is fixed and searched`,
      async () => {
        const server = await theServer();
        const window = await begin();
        await server.setSettings({ [setting]: 'ask' });
        await window.reload();

        await window.showScenes();
        await window.press(window.labRow('Redis lock'), 'Open Exercise');
        await window.row(name).waitFor();
        await window.screenshot(`${id}-choose`);
        await window.pick(name);
        await window.tab(file).waitFor();
        await server.untilSetting(setting, id);
        await window.message(`install the ${name} extension`).waitFor({ timeout: 180_000 });
        const folder = join(server.workspace, '.distributed-lab', id, 'redis-lock');
        const starter = readFileSync(join(folder, name === 'Java' ? 'src/main/java/exercise' : '', file), 'utf8');

        await window.command('View: Toggle Primary Side Bar Visibility');
        const goTo = async (code, snippet) => {
          await window.tab(file).click();
          await window.type(`:${lineWith(code, snippet)}`);
          await window.page.keyboard.press('Enter');
        };

        // A compile error appears at its line.
        const squiggle = window.page.locator('.editor-instance .squiggly-error').first();
        // The editor replaces these elements when it redraws, so both are read in one step.
        const isUnderlined = (code) =>
          window.until(`(() => {
          const top = (element) => element?.getBoundingClientRect().top;
          const lines = [...document.querySelectorAll('.editor-instance .view-line')];
          const line = lines.find((each) => each.textContent.replaceAll('\\xa0', ' ').includes(${JSON.stringify(code)}));
          return line && top(line) === top(document.querySelector('.editor-instance .squiggly-error'));
        })()`);
        const panel = new PanelPage(window);
        await panel.scene(2);
        await window.replaceText(file, starter.replace(release, typo));
        await goTo(starter, release);
        await panel.run();
        await window.message(error).getByRole('button', { name: 'Show Problems' }).click();
        await window.page.locator('.markers-panel .monaco-list-row', { hasText: error }).waitFor();
        await window.screenshot(`${id}-compile-error`);
        await window.command('View: Toggle Panel Visibility');
        await isUnderlined(typo);

        // The failure is blamed on the release.
        await window.replaceText(file, starter);
        await goTo(starter, release);
        await squiggle.waitFor({ state: 'detached' });
        await panel.run();
        await panel.verdict('Failed');
        await isUnderlined(release);
        await window.screenshot(`${id}-blamed`);

        // The hints and the solution are in the learner's language.
        const shown = await window.panel();
        await goTo(starter, starter.split('\n')[lensLine(starter, id)]);
        await window.lens('Hint', shown.locator('.hints li').first());
        if ((await shown.locator('.hints li').count()) < 2) await (await panel.button('Next hint')).click();
        await shown.locator('.hints pre', { hasText: /client\.eval\(/i }).waitFor({ state: 'attached' });
        await window.screenshot(`${id}-hint`);
        await (await panel.button('Solution')).click();
        await window.page
          .locator('.monaco-diff-editor .modified .view-line', { hasText: /^(package|import)\s/ })
          .first()
          .waitFor();
        await window.screenshot(`${id}-solution`);
        await window.tab('↔').click({ button: 'middle' });

        const source = readFileSync(join(labsFolder, 'redis-lock', `solution.${extension}`), 'utf8');
        await window.replaceText(file, solutionCode(source, 'en', file));
        await panel.run();
        await panel.verdict('Passed');

        await window.command('Distributed Lab: Break My Code');
        await window.page.locator('.quick-input-widget input[type="text"]').fill('1');
        await window.page.keyboard.press('Enter');
        const marks = window.page.locator('.glyph-margin-widgets [class*="TextEditorDecorationType"]');
        await marks.first().waitFor({ timeout: 180_000 });
        const hover = window.page.locator('.monaco-hover').getByText(/release, before EVAL/);
        await window.insist(() => window.line('deleted').getByText('deleted').first().hover(), hover.first());
        await window.screenshot(`${id}-gutter`);

        // The language can be changed, and the results in each language stay separate.
        await window.command('Distributed Lab: Change Exercise Language…', 'TypeScript');
        await window.tab('redis-lock.ts').waitFor();
        await shown.locator('#exercise-title', { hasText: 'redis-lock.ts' }).waitFor();
        assert.equal(await shown.locator('.passes li.holds').count(), 0);
        await server.untilSetting(setting, 'typescript');
      },
    );
  }
});
