import assert from 'node:assert/strict';
import { lessonSteps } from '../../src/common/course/lesson-steps.ts';
import { catalogueOf } from '../../src/course/catalogue.ts';
import { labs } from '../../src/labs/index.ts';
import { open, theServer } from '../support/editor/editor.ts';
import { guideAt, untilMarked } from '../support/editor/editor-position.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';
import { isFullSuite, itInFullSuite } from '../support/full-suite.ts';

const catalogue = await catalogueOf(labs);
/** Names and identifiers that are allowed to appear untranslated in the Chinese UI. */
const names = new Set([
  ...'Distributed Lab SET PX NX DEL EVAL lock order key naive ts TS us ms'.split(' '),
  ...catalogue.flatMap(({ title, services }) => [
    ...(title['zh-cn'].match(/[A-Z][A-Za-z]+/g) ?? []),
    ...services.flatMap(({ id, kind }) => [kind, ...id.split('-')]),
  ]),
]);

/** A page script that returns all visible text outside the editors. */
const texts = `[...document.querySelectorAll('.part.titlebar, .part.sidebar, .part.statusbar, .tab, main')].flatMap((part) => {
  const found = [];
  const walker = document.createTreeWalker(part, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const { data, parentElement } = walker.currentNode;
    // Skip progress messages from built-in extensions. Their translations come from the marketplace, which tests do not use.
    if (parentElement.checkVisibility() && !parentElement.closest('[id="status.progress"]')) found.push(data);
  }
  return found;
})`;

/** Returns the visible Latin-script words in a window, excluding names and code. */
async function englishIn(window: Window): Promise<string[]> {
  const frames = [window.page.mainFrame(), await window.panel()];
  const seen = (await Promise.all(frames.map((frame) => frame.evaluate<string[]>(texts)))).flat().join(' ');
  const withoutTokens = seen.replace(/\b[\da-f]+…[\da-f]+\b/g, '');
  return [...new Set(withoutTokens.match(/[A-Za-z]{2,}/g))].filter((word) => !names.has(word));
}

async function inChinese(folder: string | undefined): Promise<Window> {
  const server = await theServer();
  await server.speak('zh-cn');
  return open(folder, {}).finally(() => server.speak('en'));
}

describe('the editor in Simplified Chinese', function () {
  this.timeout(300_000);
  let window: Window;

  before(async () => {
    window = await inChinese(undefined);
  });

  after(() => window.close());

  it('translates the commands, trees, panel, status bar and guide', async () => {
    const panel = new PanelPage(window, 'zh-cn');
    await window.command('Distributed Lab: 开始实验…', 'Redis 锁');
    await panel.scene(4);
    await panel.run();
    await panel.verdict('失败');
    await window.status(/Redis 锁 · .* · 失败/).waitFor();
    await window.showScenes('Redis 锁');
    await window.treeRow('✗ 场景 2 的修复').waitFor();
    await window.screenshot('chinese');
    assert.deepEqual(await englishIn(window), []);
    await (await panel.button('指南')).click();
    await window.tab('guide.zh-cn.md').waitFor();
    await guideAt(window, '响应丢失');
  });

  it('explains that the exercise needs an open folder', async () => {
    await window.tab('Distributed Lab').click();
    await new PanelPage(window, 'zh-cn').choose('我的');
    await window.message('文件夹').getByRole('button', { name: '打开文件夹' }).waitFor();
  });

  it('translates the walkthrough', async () => {
    // Close the editors and the bottom panel, because VS Code hides walkthrough pages when space is limited.
    await window.clear();
    await window.command('Welcome: Open Walkthrough...', 'Distributed Lab 入门');
    await window.frameWith('选择服务器的运行方式');
    await window.screenshot('chinese-walkthrough');
  });

  itInFullSuite('translates the exercise card, code lenses, hints and solution', async () => {
    await window.close();
    window = await inChinese((await theServer()).folder('chinese'));
    await window.command('Distributed Lab: 开始实验…', 'Redis 锁');
    const panel = new PanelPage(window, 'zh-cn');
    await window.command('Distributed Lab: 打开练习');
    await panel.chosenClient('我的');
    await window.page.locator('.codelens-decoration').getByText('调试场景').waitFor();
    await (await panel.button('提示')).click();
    await (await window.panel()).locator('.hints summary', { hasText: '提示 1/3' }).waitFor();
    await window.screenshot('exercise-chinese');
    await (await panel.button('参考答案')).click();
    await window.tab('你的代码 ↔ 参考答案').waitFor();
  });
});

describe('the editor with only the language setting in Chinese', function () {
  this.timeout(300_000);

  itInFullSuite('finds the outbox lab, has Chinese messages, and opens the exercise on a required scene', async () => {
    await using stack = new AsyncDisposableStack();
    const server = await theServer();
    await server.setSettings({ 'distributedLab.language': 'zh-cn', 'distributedLab.exerciseLanguage': 'typescript' });
    stack.defer(() => server.setSettings({}));
    const window = stack.adopt(await open(server.folder('setting'), {}), (one) => one.close());
    const panel = new PanelPage(window, 'zh-cn');
    await window.command('Distributed Lab: Start a Lab…');
    const rows = window.page.locator('.quick-input-list .monaco-list-row');
    for (const word of ['发件箱', 'outbox']) {
      await window.page.getByPlaceholder('选择一个实验').fill(word);
      await rows.filter({ hasText: 'Redis 锁' }).waitFor({ state: 'detached' });
      await window.row('本地消息表（发件箱）').waitFor();
    }
    await window.screenshot('chinese-picker');
    await window.row('本地消息表（发件箱）').click();
    await panel.scene(6);
    const frame = await window.panel();
    await frame.locator('.named-step').nth(1).click();
    await frame.locator('.exercise').waitFor();
    assert.equal(await frame.locator('#scene-title .number').innerText(), '1');
    await window.screenshot('chinese-exercise-first');
    await window.command('Distributed Lab: Share This Run…');
    await window.message('请先运行一个场景').getByRole('button', { name: '查看日志' }).waitFor();
  });
});

describe('the core path in Java and Chinese', function () {
  this.timeout(600_000);
  let window: Window;

  afterEach(async () => {
    await window?.close();
    await (await theServer()).setSettings({});
  });

  /** Asserts that nothing on screen mentions TypeScript, and that no text or comment is in English. */
  async function assertOneLanguage(step: string): Promise<void> {
    await window.screenshot(`java-chinese-${step.replace(':', '-')}`);
    const frames = [window.page.mainFrame(), await window.panel()];
    const seen = (await Promise.all(frames.map((frame) => frame.evaluate<string[]>(texts)))).flat();
    const code = await window.page.locator('.editor-instance .view-lines').innerText();
    const quoted = await (await window.panel()).locator('code:not(.diff-comment)').allTextContents();
    const found = [
      // One button on the first page offers TypeScript.
      ...seen.filter((one) => /\.ts\b|.TypeScript|TypeScript./.test(one.trim())),
      ...seen.filter(
        (one) => !quoted.some((line) => line.trim() === one.trim()) && /\b[a-z]+ [a-z]+ [a-z]+\b/.test(one),
      ),
      ...code.split('\n').filter((line) => /\/\/.*\b[a-z]+\s[a-z]+\s[a-z]+\b/.test(line)),
    ];
    assert.deepEqual(found, [], step);
  }

  for (const lab of catalogue.filter(({ lesson }) => lesson.core)) {
    const title = `shows no TypeScript and no English in ${lab.id}, and shows the code that runs`;
    (lab.id === 'redis-lock' ? it : itInFullSuite)(title, async () => {
      window = await inChinese((await theServer()).folder(`java-${lab.id}`));
      await window.page.setViewportSize({ width: 1280, height: 720 });
      const panel = new PanelPage(window, 'zh-cn');
      await window.command('Distributed Lab: 开始实验…', lab.title['zh-cn']);
      const frame = await window.panel();
      await (await panel.button('Java')).click();
      const next = frame.locator('.action-bar .next:not(.stop)');
      const ended = frame.locator('.verdict h3');
      const untilShown = (path) => window.page.locator(`.monaco-editor[data-uri*="/labs/${path}"]`).waitFor();
      for (const { id, kind, scene } of lessonSteps(lab)) {
        if (kind === 'scene') {
          const { lesson } = lab.scenes.find((one) => one.id === scene);
          await frame.locator('.prediction').waitFor();
          if (lesson.title)
            assert.ok((await frame.locator('#scene-title').innerText()).endsWith(lesson.title['zh-cn']));
          await untilMarked(window, false);
          await assertOneLanguage(`${lab.id}-${id}-question`);
          await frame.locator('.prediction button').first().click();
          await frame.locator('.answer-note vscode-link', { hasText: '.java:' }).waitFor();
          await untilMarked(window, true);
        } else if (kind === 'fix') {
          await frame.locator('.diff').waitFor();
          await assertOneLanguage(`${lab.id}-${id}-diff`);
          await next.click();
          await ended.waitFor();
          await frame.locator('.verdict.holds').waitFor();
          await untilShown(`${lab.id}-fix-${scene}/`);
        } else if (kind === 'challenge') {
          await panel.position(0);
          if (isFullSuite) {
            await frame.getByRole('button', { name: '提示' }).click();
            await frame.locator('.step-hint vscode-link').click();
            await ended.waitFor();
            await untilMarked(window, true);
            await assertOneLanguage(`${lab.id}-${id}-reached`);
            await next.click();
            await frame.locator('.verdict.holds').waitFor();
            await untilShown(`${lab.id}/solution.java`);
          }
        } else if (kind === 'exercise') await window.tab(/^Exercise\.java/).waitFor();
        else if (kind === 'idea') await window.tab(/\.java/).waitFor();
        else await frame.locator('.recap').waitFor();
        await assertOneLanguage(`${lab.id}-${id}`);
        if (kind !== 'challenge') assert.equal(await window.tab('solution.').count(), 0, id);
        if (kind === 'exercise') await frame.getByRole('button', { name: '回顾' }).click();
        else if (kind !== 'recap') await next.click();
      }
    });
  }
});
