/** Tests a shared run by opening its HTML file as a recipient would. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';
import { after, afterEach, before, describe, it } from 'mocha';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { appLabInfo } from '../../src/common/course/service-lab-info.ts';
import { readHistory } from '../../src/common/history/read.ts';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import type { History } from '../../src/common/protocol/history.ts';
import type { StepState } from '../../src/common/protocol/step/step-state.ts';
import { text } from '../../src/common/text/text.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import type { Lab } from '../../src/course/lab.ts';
import { readShared } from '../../src/course/sharing/read-run-page.ts';
import { sharePage } from '../../src/course/sharing/run-page.ts';
import { labs } from '../../src/labs/index.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { AppHistory } from '../support/histories/app-history.ts';
import { recorded } from '../support/histories/read-recording.ts';
import { rechecked } from '../support/histories/recheck-recording.ts';
import { findingsOf } from '../support/panel/axe.ts';
import { bundled, startBrowser } from '../support/panel/panel-browser.ts';
import { recordedPositions } from './recorded-positions.ts';

/** Text that would be interpreted as markup or script if it were not escaped. */
const hostile = `</script><img src=x onerror="document.title='broken'"><!--\u2028&lt;\${1}`;

const labOf = (id: string): Lab => labs.find((lab) => lab.id === id) ?? assert.fail(id);

describe('a shared run page', () => {
  let browser: Browser;
  let folder: string;
  let context: BrowserContext | undefined;
  const faults: string[] = [];

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'shared-'));
    await mkdir(join(folder, 'assets'));
    const files = await bundled({ shared: 'webview/shared-page/main.ts' });
    await Promise.all([...files].map(([name, content]) => writeFile(join(folder, 'assets', name), content)));
    browser = await startBrowser();
  });

  after(async () => {
    await browser.close();
    await rm(folder, { recursive: true });
  });

  afterEach(async () => {
    await context?.close();
    context = undefined;
    assert.deepEqual(faults.splice(0), []);
  });

  /**
   * Shares a run and returns the page's path.
   * @param own the learner's file
   */
  async function share(history: History, own?: string, step?: StepState): Promise<string> {
    const page = join(folder, 'run.html');
    // The run was recorded before the test wrote these files.
    for (const name of await readdir(folder)) await utimes(join(folder, name), 0, 0);
    await sharePage(history, page, {
      lab: await describeLab(labOf(history.header.lab)),
      mine: own,
      step,
      isOwn: (path) => resolve(path) === own,
      package: join(labsFolder, '..'),
      assets: join(folder, 'assets'),
      language: 'en',
    });
    return page;
  }

  /** Opens a page from disk. Any other request or any console output fails the test. */
  async function open(path: string, locale = 'en-GB', width = 1400): Promise<Page> {
    context = await browser.newContext({ locale, viewport: { width, height: 900 } });
    const page = await context.newPage();
    const { href } = pathToFileURL(path);
    page.on('request', (request) => {
      if (request.url() !== href) faults.push(request.url());
    });
    page.on('console', (line) => faults.push(line.text()));
    page.on('pageerror', (error) => faults.push(String(error)));
    await page.goto(href);
    await page.locator('h2').waitFor();
    return page;
  }

  const run = recorded('redis-lock/naive/wrong-release');
  const guilty = '.lines .guilty code';

  it('is read back with the lesson that version 0.6.0 embedded', async () => {
    const page = await share(run);
    const lesson = JSON.stringify({ fix: { diffs: [{ hunks: { en: [{ line: 1, lines: [] }] } }] } });
    const html = await readFile(page, 'utf8');
    const old = html.replace('"scenes":[{', `"scenes":[{"lesson":${lesson},`);
    assert.notEqual(old, html);
    await writeFile(page, old);
    assert.equal((await readShared(page)).files[0].file, 'redis-lock/naive.ts');
  });

  it('shows the goal and the numbered moves of a schedule, finished or not, without controls', async () => {
    const views = await recordedPositions('lock');
    for (const { run: history, step } of [views[5], views[6]]) {
      await context?.close();
      const page = await open(await share(history, undefined, step));
      assert.match(await page.locator('h2').innerText(), /two clients hold the lock/);
      assert.equal(await page.locator('.played-moves li').count(), step.played.length);
      assert.equal(await page.locator('.verdict').count(), step.end ? 1 : 0);
      assert.equal(await page.locator('.move, .lesson-links').count(), 0);
      await page.getByRole('button', { name: /^B → redis · Run · SET/ }).click();
      await page.locator('.lines .now', { hasText: 'redis.set' }).waitFor();
      await page.screenshot({ path: 'out/screenshots/shared-schedule.png' });
    }
  });

  it('shows the verdict, steps, timeline and code from a single file', async () => {
    const page = await open(await share(run));
    await page.screenshot({ path: 'out/screenshots/shared.png' });
    assert.match(await page.title(), /^B and C both held .* · Redis lock$/);
    assert.equal(await page.locator('.verdict.violated h3').count(), 1);
    assert.equal((await page.locator('.timeline .lane').count()) > 0, true);
    assert.equal(await page.locator(guilty).innerText(), '    await redis.del(key);');
    // The arrow keys must select another step and highlight that step's source line.
    const now = page.locator('.story [aria-current=step] span').first();
    const before = await now.innerText();
    for (let i = 0; i < 4; i++) await page.keyboard.press('ArrowUp');
    await now.filter({ hasNotText: before }).waitFor();
    await page.locator('.lines .now code', { hasText: 'redis.set' }).waitFor();
  });

  it("shows a finding in the user's service, and keeps files with the same name apart", async () => {
    const service = new AppHistory();
    const request = service.begin('A', 'POST /orders');
    for (const name of ['orders', 'stock']) {
      service.line = { file: join(folder, name, 'views.py'), line: 1 };
      await mkdir(join(folder, name));
      await writeFile(service.line.file, `read_${name}()`);
      await utimes(service.line.file, 0, 0);
      service.sql(request, [`SELECT * FROM ${name}`]);
    }
    const finding = { invariant: 'stock', output: hostile, lesson: { lab: 'redis-lock', scene: 'crash' } };
    const history = service.finish({ line: service.line, finding });
    const [file, assets, lab] = [join(folder, 'service.html'), join(folder, 'assets'), appLabInfo(history.header)];
    await sharePage(history, file, { lab, isOwn: () => true, package: folder, assets, language: 'en' });
    const page = await open(file);
    assert.equal(await page.locator('.evidence').textContent(), hostile);
    assert.equal(await page.locator(guilty).innerText(), 'read_stock()');
    await page.getByText('The redis-lock lab teaches the fix.').waitFor();
    assert.ok(!(await readFile(file, 'utf8')).includes(folder));
  });

  it("uses the browser's language and can switch to the other language", async () => {
    const page = await open(await share(run), 'zh-CN');
    assert.equal(await page.locator('h2').innerText(), '误删别人的锁 · 朴素写法');
    assert.match(await page.locator('.lines').innerText(), /常见的写法/);
    await page.getByRole('button', { name: 'English' }).click();
    await page.locator('h2', { hasText: /^Releasing another client's lock · naive$/ }).waitFor();
  });

  itInFullSuite('passes axe in light and dark mode', async () => {
    const page = await open(await share(run));
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      await page.locator(`body.vscode-${colorScheme}`).waitFor();
      assert.deepEqual(await findingsOf(page), [], colorScheme);
    }
  });

  it("jumps to a line's events, and to the line that the verdict links to", async () => {
    const page = await open(await share(run));
    await page.locator('.lines button').first().click();
    await page.locator('.lines .now code', { hasText: 'redis.set' }).waitFor();
    await page.locator('.verdict vscode-link').click();
    await page.locator('.lines .now.guilty code').waitFor();
  });

  itInFullSuite('fits wide and narrow windows', async () => {
    const path = await share(run);
    for (const width of [1400, 900, 360]) {
      const page = await open(path, 'en-GB', width);
      const excess = await page.evaluate('document.documentElement.scrollWidth - innerWidth');
      assert.ok(Number(excess) <= 0, `${excess} px too wide at ${width}`);
      await context?.close();
    }
  });

  it("escapes the learner's text and omits local folder paths", async () => {
    const own = join(folder, 'my-lock.ts');
    const code = `// ${hostile.replace('\u2028', '')}\nexport default "${homedir()}/secret";\n`;
    await writeFile(own, code);
    const inJson = (text: string): string => JSON.stringify(text).slice(1, -1);
    const changed = JSON.stringify(run)
      .replaceAll('order-42', inJson(hostile))
      .replaceAll('redis-lock/naive.ts', inJson(own))
      .replaceAll('"client":"naive"', `"client":"${mine}"`);
    const path = await share(JSON.parse(changed) as History, own);
    const html = await readFile(path, 'utf8');
    assert.ok(!html.includes(folder) && !html.includes(`${homedir()}/`), 'the page contains a local folder path');

    const page = await open(path);
    assert.ok((await page.locator('.verdict h3').textContent())?.includes(hostile));
    assert.equal(await page.locator('.lines code').first().textContent(), code.split('\n')[0]);
    assert.equal(await page.locator('img').count(), 0);
    assert.ok((await page.title()).startsWith('B and C both held'));
  });

  it("includes the learner's file once if the history spells its path differently, as on Windows", async () => {
    const own = join(folder, 'once.ts');
    await writeFile(own, 'await release();');
    const changed = JSON.stringify({ ...run, header: { ...run.header, client: mine } }).replaceAll(
      'redis-lock/naive.ts',
      `${folder}/./once.ts`,
    );
    const shared = await readShared(await share(JSON.parse(changed) as History, own));
    assert.deepEqual(
      shared?.files.map(({ file }) => file).filter((file) => file.startsWith('once')),
      ['once.ts'],
    );
  });

  it('does not apply TypeScript highlighting to other languages', async () => {
    const own = join(folder, 'lock.py');
    await writeFile(own, "half = ttl // 2  # it's the lease\n");
    const changed = JSON.stringify(run).replaceAll('redis-lock/naive.ts', JSON.stringify(own).slice(1, -1));
    const page = await open(await share(JSON.parse(changed) as History, own));
    await page.getByRole('tab', { name: 'lock.py' }).click();
    assert.equal(
      await page
        .locator('.lines')
        .innerHTML()
        .then((html) => /code-(?:comment|string)/.test(html)),
      false,
    );
    assert.match(await page.locator('.lines code').innerText(), /^half = ttl \/\/ 2/);
  });

  it('omits files that are named only by the history or are not source code', async () => {
    for (const [name, isOwn] of [
      ['secret.ts', false],
      ['.env', true],
    ] as const) {
      const secret = join(folder, name);
      await writeFile(secret, 'not for others');
      const changed = JSON.stringify(run).replaceAll('redis-lock/naive.ts', JSON.stringify(secret).slice(1, -1));
      const html = await readFile(await share(JSON.parse(changed) as History, isOwn ? secret : undefined), 'utf8');
      assert.ok(html.includes(name) && !html.includes('not for others') && !html.includes(folder), name);
    }
  });

  it("opens a caller from a call stack, and omits folders and other people's source", async () => {
    const [own, other] = [join(folder, 'caller.ts'), join(folder, 'other.ts')];
    await writeFile(own, '// checkout\nawait release();');
    await writeFile(other, 'not for others');
    const callers = [
      { file: own, line: 2, name: 'checkout' },
      { file: other, line: 1 },
    ];
    const events = run.events.map((event) =>
      (event.type === 'invoke' || event.type === 'verdict') && event.line
        ? { ...event, stack: [event.line, ...callers] }
        : event,
    );
    const file = await share({ ...run, events }, own);
    const html = await readFile(file, 'utf8');
    assert.ok(!html.includes('not for others') && !html.includes(folder));
    const page = await open(file);
    await page.locator('.verdict .call-stack vscode-link').nth(1).press('Enter');
    await page.locator('.lines .now', { hasText: 'await release()' }).waitFor();
    await page.getByRole('tab', { name: 'Commands' }).click();
    await page.locator('.command-stack .function').waitFor();
    await page.screenshot({ path: 'out/screenshots/shared-call-stack.png' });
  });

  it('follows the sequence diagram and the command list in its code pane', async () => {
    const page = await open(await share(rechecked(labOf('saga'), 'saga/compensating/late-step').run));
    await page.screenshot({ path: 'out/screenshots/shared-sequence.png' });
    await page.keyboard.press('ArrowUp');
    await page.locator('.sequence .row:focus').waitFor();
    await page.getByRole('tab', { name: 'Commands' }).click();
    await page.getByRole('option', { name: 'COMMIT' }).last().click();
    await page.getByRole('tab', { name: 'saga-step.ts', selected: true }).waitFor();
    const line = await page.locator('.lines .now', { hasText: 'transaction' }).boundingBox();
    assert.ok(line && line.y > 0 && line.y < 900, 'the line should be scrolled into view');
  });

  it("masks passwords and home folders in the verdict's summary and diagnosis", async () => {
    const secrets = 'Xk29-made-up sunshine /home/ann/lock.ts';
    const leak = text(`Read ${secrets}`, `读到 ${secrets}`);
    const summary = {
      consequence: leak,
      explanation: leak,
      evidence: [],
      missing: [{ from: 'A', to: 'redis', label: leak, after: 0 }],
      values: [{ label: leak, before: leak, after: leak, expected: leak, wrong: true }],
    };
    const diagnosis = { fault: leak, reaction: leak, advice: leak, replays: { of: 0, failed: 0 } };
    const value = ['redis://:Xk29-made-up@host', 'redis://:sunshine@host', 'sunshine'];
    const events = run.events.map((event) => {
      if (event.type === 'verdict') return { ...event, summary, diagnosis };
      return event.type === 'invoke' && event.operation === 'redis.del' ? { ...event, value } : event;
    });
    const path = await share({ ...run, events });
    assert.equal((await readFile(path, 'utf8')).match(/Xk29|sunshine|home\/ann/g), null);
    assert.equal(await (await open(path)).title(), 'Read *** *** ~/lock.ts · Redis lock');
  });

  it('reads a page from an earlier release and shows its run in the current views', async () => {
    const archive = await readFile('test/compatibility/releases/a46d6ca0.workspace.json.br');
    const old = join(folder, 'old.html');
    await writeFile(old, JSON.parse(brotliDecompressSync(archive).toString())['run.html']);
    assert.equal((await readShared(old))?.lab.id, 'redis-lock');
    const page = await open(await share((await readHistory(old)).history));
    await page.locator('.verdict.violated h3').waitFor();
    await page.getByRole('tab', { name: 'Commands' }).click();
    await page.getByRole('option', { name: 'DEL lock:order-42' }).first().waitFor();
  });

  it('can be read back as the original history', async () => {
    const { history } = await readHistory(await share(run));
    const { digest, ...header } = run.header as History['header'] & { digest: string };
    assert.ok(digest, 'the recording should have a digest');
    assert.deepEqual(history, { ...run, header });
    const shared = await readShared(join(folder, 'run.html'));
    assert.deepEqual(
      shared?.files.map(({ file }) => file),
      ['redis-lock/naive.ts'],
    );
  });
});
