/**
 * `npm run pictures` regenerates the screenshots for the READMEs, walkthrough and gallery, and writes the gallery
 * pages. The gallery uses recorded runs. The README screenshots show VS Code, so run `npm run package` first.
 * Pass `gallery`, `step`, `inspector`, `service`, `recording`, `calls` or `messages` to regenerate only those screenshots.
 */

import { mkdir, mkdtempDisposable, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser } from 'playwright-core';
import { byTrack, trackTitles } from '../../src/common/course/tracks.ts';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import type { History, Verdict } from '../../src/common/protocol/history.ts';
import type { Language } from '../../src/common/text/text.ts';
import { headlineOf } from '../../src/common/verdicts/headline.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import type { Lab, Scene } from '../../src/course/lab.ts';
import { findById, findScene } from '../../src/course/lookup.ts';
import { sharePage } from '../../src/course/sharing/run-page.ts';
import { labs } from '../../src/labs/index.ts';
import { recordSample, useShop } from '../../test/e2e/recorded-shop.ts';
import { CodeServer } from '../../test/support/editor/code-server.ts';
import { InspectorEditor } from '../../test/support/editor/inspector-editor.ts';
import { PanelPage } from '../../test/support/editor/panel-page.ts';
import { launchChromium, Window } from '../../test/support/editor/vscode.ts';
import { rechecked } from '../../test/support/histories/recheck-recording.ts';
import { bundled, startBrowser } from '../../test/support/panel/panel-browser.ts';
import { installChinese } from '../setup/chinese-language-pack.ts';
import { root } from '../setup/project-paths.ts';
import { copySampleService, sampleWorkspace } from '../setup/sample-workspace.ts';

const languages = ['en', 'zh-cn'] as const satisfies readonly Language[];
const suffix = (language: Language): string => (language === 'en' ? '' : `.${language}`);

interface Shown {
  readonly lab: LabInfo;
  readonly run: History;
  readonly verdict: Verdict;
}

async function shownOf(lab: Lab, client: string, scene: Scene): Promise<Shown> {
  return { lab: await describeLab(lab), ...rechecked(lab, `${lab.id}/${client}/${scene.id}`) };
}

/**
 * Picks a representative run of the lab's first client. Uses the first scene in which that client fails. If the client
 * never fails, uses the last scene.
 */
function example(lab: Lab): Promise<Shown> {
  const client = lab.clients[0]?.id ?? '';
  const scene = lab.scenes.find(({ expect }) => expect[client] === 'violated') ?? lab.scenes.at(-1);
  if (!scene) throw new Error(`${lab.id} has no scenes.`);
  return shownOf(lab, client, scene);
}

/** Margin around a screenshot, in pixels. */
const gap = 12;

/** Source of a PNG-to-WebP converter that runs in the browser. */
const convert = `async (png) => {
  const image = new Image();
  image.src = 'data:image/png;base64,' + png;
  await image.decode();
  const canvas = Object.assign(document.createElement('canvas'), { width: image.width, height: image.height });
  canvas.getContext('2d').drawImage(image, 0, 0);
  return canvas.toDataURL('image/webp', 1);
}`;

/** Converts a PNG to lossless WebP, which is smaller. */
async function asWebp(browser: Browser, png: Buffer): Promise<Buffer> {
  // Use a blank page, because the other pages restrict images through their content security policy.
  const page = await browser.newPage();
  const url = await page.evaluate<string>(`(${convert})('${png.toString('base64')}')`);
  await page.close();
  return Buffer.from(url.slice(url.indexOf(',') + 1), 'base64');
}

/** Takes screenshots of runs exported as HTML pages. `folder` contains the pages' script and style sheet. */
interface Photographer {
  readonly browser: Browser;
  readonly folder: string;
}

/**
 * Captures the verdict and the main diagram.
 * @param width viewport width in pixels
 */
async function capturePage(
  { browser, folder }: Photographer,
  { run, lab }: Shown,
  language: Language,
  picture: string,
  width = 760,
): Promise<void> {
  const file = join(folder, 'run.html');
  const sharing = { lab, language, isOwn: () => false, package: join(labsFolder, '..'), assets: folder };
  await sharePage(run, file, sharing);
  const page = await browser.newPage({ locale: language, viewport: { width, height: 1000 } });
  await page.goto(pathToFileURL(file).href);
  await page.locator('h2').waitFor();
  const [title, end] = await Promise.all(['h2', '.picture'].map((part) => page.locator(part).boundingBox()));
  if (!title || !end) throw new Error(`The page for ${lab.id} has no title or no diagram.`);
  const top = title.y - gap / 2;
  const clip = { x: 0, y: top, width, height: end.y + end.height + gap - top };
  await writeFile(picture, await asWebp(browser, await page.screenshot({ fullPage: true, clip })));
  await page.close();
}

const galleryText = {
  en: {
    title: 'Gallery',
    other: '[简体中文](gallery.zh-cn.md)',
    intro:
      'This page shows one run from each lab, using a typical first implementation. Every run was recorded against real servers. The screenshots show the page that **Share This Run…** exports. To run a scene on your machine and export the same page, use the command below its screenshot.',
  },
  'zh-cn': {
    title: '运行示例',
    other: '[English](gallery.md)',
    intro:
      '每个实验一次运行，用的都是大家常见的写法，在真实的服务器上录制。图中的网页就是 **分享本次运行…** 导出的网页；图下的命令会在你的机器上再跑一次，并写出同样的网页。',
  },
} as const;

function galleryOf(shown: readonly Shown[], language: Language): string {
  const { title, other, intro } = galleryText[language];
  const tracks = byTrack(shown.map(({ lab }) => lab)).map(({ track, labs: own }) => {
    const entries = shown.filter(({ lab }) => own.includes(lab)).map((one) => entryOf(one, language));
    return `## ${trackTitles[track][language]}\n\n${entries.join('\n\n')}`;
  });
  return `# ${title}\n\n${other}\n\n${intro}\n\n${tracks.join('\n\n')}\n`;
}

function entryOf({ lab, run, verdict }: Shown, language: Language): string {
  const { scene, client } = run.header;
  return [
    `### ${lab.title[language]}`,
    `![${headlineOf(verdict)[language]}](../gallery/${lab.id}${suffix(language)}.webp)`,
    `\`dlab run ${lab.id} --scene ${scene} --client ${client} --html run.html\``,
  ].join('\n\n');
}

async function takeGallery(photographer: Photographer, shown: readonly Shown[]): Promise<void> {
  const docs = join(root, 'docs');
  await mkdir(join(docs, 'gallery'), { recursive: true });
  for (const language of languages) {
    for (const one of shown) {
      const picture = join(docs, 'gallery', `${one.lab.id}${suffix(language)}.webp`);
      await capturePage(photographer, one, language, picture);
    }
    await writeFile(join(docs, 'reference', `gallery${suffix(language)}.md`), galleryOf(shown, language));
  }
}

/** Captures a failing and a passing run of the `wrong-release` scene, sized for the walkthrough. */
async function takeWalkthrough(photographer: Photographer): Promise<void> {
  const redisLock = findById('lab', labs, 'redis-lock');
  const scene = findScene(redisLock, 'wrong-release');
  for (const [step, client] of [
    ['break', 'naive'],
    ['hold', 'solution'],
  ] as const) {
    const shown = await shownOf(redisLock, client, scene);
    for (const language of languages) {
      const picture = join(root, 'media', 'walkthrough', `${step}${suffix(language)}.webp`);
      await capturePage(photographer, shown, language, picture, 640);
    }
  }
}

/** Saves `docs/<name>.webp` in each language. `arrange` opens a window and sets up what the screenshot shows. */
async function captureEditor(
  name: string,
  settings: Record<string, unknown>,
  arrange: (server: CodeServer, browser: Browser, language: Language) => Promise<Window>,
): Promise<void> {
  await installChinese();
  await using server = await CodeServer.start({ settings });
  await using browser = await launchChromium();
  for (const language of languages) {
    await server.speak(language);
    const window = await arrange(server, browser, language);
    const file = join(root, 'docs', `${name}${suffix(language)}.webp`);
    await writeFile(file, await asWebp(browser, await window.page.screenshot()));
    await window.close();
  }
}

/** Shows a failed `wrong-release` run next to the code that caused the failure. */
async function arrangeEditor(server: CodeServer, browser: Browser, language: Language): Promise<Window> {
  const window = await Window.open(browser, server.url, { width: 1400, height: 860 });
  await window.ready();
  const panel = new PanelPage(window, language);
  const [start, title] =
    language === 'en' ? ['Distributed Lab: Start a Lab…', 'Redis lock'] : ['Distributed Lab: 开始实验…', 'Redis 锁'];
  await window.command(start, title);
  await panel.scene(2);
  await panel.run();
  await panel.runEnded();
  await panel.verdict(language === 'en' ? 'Failed' : '失败');
  await window.status(language === 'en' ? / · failed$/ : / · 失败$/).waitFor();
  if (await window.page.locator('.part.sidebar').isVisible()) await window.page.keyboard.press('Control+b');
  return window;
}

/** Shows a challenge just before A deletes B's lock, beside the line that each client runs next. */
async function arrangeStepMode(server: CodeServer, browser: Browser, language: Language): Promise<Window> {
  const window = await Window.open(browser, server.url, { width: 1400, height: 720 });
  await window.ready();
  const lab = await describeLab(findById('lab', labs, 'redis-lock'));
  const { title, client, solution } = findById('challenge', lab.challenges ?? [], 'two-holders');
  const answers = [lab.title, title, findById('client', lab.clients, client).title].map((answer) => answer[language]);
  await window.command(language === 'en' ? 'Distributed Lab: Step Mode…' : 'Distributed Lab: 单步模式…', ...answers);
  const panel = new PanelPage(window, language);
  await panel.position(0);
  for (const [i, move] of solution.slice(0, -2).entries()) {
    await (await window.panel()).locator(`[data-move="${move}"]`).click();
    await panel.position(i + 1);
  }
  await window.page.mouse.move(0, 0);
  return window;
}

/** Shows the sample program beside the Inspector while one worker holds the lock and the other is waiting. */
async function arrangeInspector(server: CodeServer, browser: Browser, language: Language): Promise<Window> {
  const home = server.folder(language);
  const url = server.urlOf(sampleWorkspace(home, home, language));
  const window = await Window.open(browser, url, { width: 1500, height: 860 });
  await window.ready();
  await window.command(language === 'en' ? 'Distributed Lab: Start Sandbox' : 'Distributed Lab: 启动沙箱');
  const editor = new InspectorEditor(window);
  await editor.runInTerminal('node shop/shop.mjs --orders 20 --step-ms 3000');
  await window.page.keyboard.press('Control+j');
  const page = await window.inspector('sandbox');
  await page.locator('[data-lock] button.source').first().click();
  await window.line('async function lock').waitFor();
  await window.page.locator('.editor-group-container').nth(1).waitFor();
  await window.page.keyboard.press('Control+b');
  await window.page.mouse.move(0, 0);
  // Wait for a few lock handoffs to fill the timeline.
  await window.page.waitForTimeout(15_000);
  await editor.note('', /2[67] s.* · /);
  await page.locator('[data-headline=blocked]').waitFor();
  return window;
}

/** Shows a finding in an Express sample beside the line that causes it. */
async function arrangeService(
  server: CodeServer,
  browser: Browser,
  language: Language,
  [sample, scenario]: readonly [string, string] = ['shop-express', 'two orders'],
): Promise<Window> {
  const folder = server.folder(join(language, sample));
  copySampleService(sample, folder, language);
  await symlink(join(root, 'node_modules'), join(folder, '..', 'node_modules'));
  const window = await Window.open(browser, server.urlOf(folder), { width: 1500, height: 960 });
  await window.ready();
  await window.page.keyboard.press('Control+b');
  await window.command(
    language === 'en' ? 'Distributed Lab: Break My Service' : 'Distributed Lab: 攻破我的服务',
    'buggy.app.json',
    scenario,
  );
  await window.tab('buggy.mjs').waitFor({ timeout: 300_000 });
  await (await window.panel()).locator('.evidence').waitFor();
  await window.page.mouse.move(0, 0);
  return window;
}

/** Shows the report on the recorded sample beside its generated scenarios. */
async function arrangeRecording(server: CodeServer, browser: Browser, language: Language): Promise<Window> {
  const folder = server.folder(join(language, 'recording'));
  await mkdir(folder, { recursive: true });
  const window = await Window.open(browser, server.urlOf(folder), { width: 1500, height: 960 });
  await window.ready();
  const recording = await recordSample(window, folder, language);
  for (const customer of ['ann', 'bob']) await useShop(window, recording, customer);
  await recording.locator('[data-action=finish]').click();
  const done = window.message(language === 'en' ? '3 endpoints' : '共 3 个接口');
  await done.waitFor({ timeout: 600_000 });
  await done.hover();
  await done.locator('.codicon-notifications-clear').click();
  await window.page.locator('.activitybar [aria-label^="Distributed Lab"]').first().click();
  await window.page.mouse.move(0, 0);
  return window;
}

/** Shows a release that overtakes its reservation, beside the callee's code. */
async function arrangeCalls(server: CodeServer, browser: Browser, language: Language): Promise<Window> {
  const window = await arrangeService(server, browser, language, ['orders-express', 'place an order']);
  const panel = await window.panel();
  await panel.locator('.sequence .row', { hasText: 'UPDATE reservation' }).click();
  await window.line("routes.post('/release'").waitFor();
  await panel.locator('.sequence').evaluate((diagram) => diagram.scrollIntoView({ block: 'end' }));
  await window.page.mouse.move(0, 0);
  return window;
}

/** Shows a message that is delivered twice, beside its consumer's code. */
async function arrangeMessages(server: CodeServer, browser: Browser, language: Language): Promise<Window> {
  const window = await arrangeService(server, browser, language, ['points-express', 'send a gift']);
  await (await window.panel()).locator('.sequence').evaluate((diagram) => diagram.scrollIntoView({ block: 'end' }));
  return window;
}

const only = process.argv[2];
const wants = (name: string): boolean => only === undefined || only === name;
if (wants('gallery')) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'pictures-'));
  const files = await bundled({ shared: 'webview/shared-page/main.ts' });
  await Promise.all([...files].map(([name, content]) => writeFile(join(folder.path, name), content)));
  await using browser = await startBrowser();
  const photographer = { browser, folder: folder.path };
  await takeGallery(photographer, await Promise.all(labs.map(example)));
  await takeWalkthrough(photographer);
}
if (only === undefined) await captureEditor('wrong-release', { 'editor.minimap.enabled': false }, arrangeEditor);
if (wants('step')) await captureEditor('step-mode', {}, arrangeStepMode);
const wrapped = { 'editor.fontSize': 13, 'editor.wordWrap': 'bounded', 'editor.wordWrapColumn': 76 };
if (wants('inspector')) await captureEditor('inspector', wrapped, arrangeInspector);
if (wants('service')) await captureEditor('break-my-service', { 'editor.fontSize': 13 }, arrangeService);
if (wants('recording')) await captureEditor('recording', wrapped, arrangeRecording);
if (wants('calls')) await captureEditor('multiple-services', wrapped, arrangeCalls);
if (wants('messages')) await captureEditor('messages', wrapped, arrangeMessages);
