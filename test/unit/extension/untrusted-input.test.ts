import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from '../../../src/common/text/text.ts';
import { documentPath, readDocument } from '../../../src/course/documents/read-document.ts';
import { doctorPage } from '../../../src/extension/actions/doctor-page.ts';
import { readLabs } from '../../../src/extension/labs/catalogue.ts';
import { panelHtml } from '../../../src/extension/panel/webview-html.ts';
import { readFromPanel } from '../../../src/extension/processes/message-validation.ts';
import { rawSettings } from '../../../src/extension/settings/raw-settings.ts';

describe('editor settings', () => {
  const levels = {
    runtime: { globalValue: 'processes', workspaceValue: 'external' },
    'external.redis': { workspaceValue: 'redis://evil:6379' },
    'containers.memory': { globalValue: 'much', workspaceFolderValue: 1024 },
  } as Readonly<Record<string, object>>;
  const inspect = (key: string): object | undefined => levels[key];

  it('are nested by their dotted keys, and the most specific scope wins', () => {
    assert.deepEqual(rawSettings(inspect, true), {
      runtime: 'external',
      external: { redis: 'redis://evil:6379' },
      containers: { memory: 1024 },
    });
  });

  it('ignore values from an untrusted workspace', () => {
    assert.deepEqual(rawSettings(inspect, false), { runtime: 'processes', containers: { memory: 'much' } });
  });
});

describe('built-in documents', () => {
  it('are limited to the code and guides of labs and patterns', () => {
    assert.equal(documentPath('redis-lock/naive.ts'), '/labs/redis-lock/naive.ts');
    assert.equal(documentPath('../patterns/redis-lock.ts'), '/patterns/redis-lock.ts');
    for (const file of [
      '../../package.json',
      '../extension.cjs',
      '/etc/passwd',
      '../../../../etc/x.ts',
      'a\\..\\b.ts',
      '',
    ]) {
      assert.throws(() => documentPath(file), { code: 'unknown-file' }, file);
    }
  });

  it('are read from the package, with heading attributes removed from guides', async () => {
    const dist = await mkdtemp(join(tmpdir(), 'documents-'));
    try {
      await mkdir(join(dist, 'labs', 'x'), { recursive: true });
      await writeFile(join(dist, 'labs', 'x', 'guide.md'), '# X\n\n## The trap {#trap}\n\nSee {#this}.\n');
      assert.equal(await readDocument(dist, '/labs/x/guide.md'), '# X\n\n## The trap\n\nSee {#this}.\n');
      await writeFile(
        join(dist, 'labs', 'x', 'guide.md'),
        '## The trap {#trap}\n\n### Why? {scene=trap client=naive}\n\nSo.\n\n### And there? {lab=y scene=z}\n',
      );
      const expected = '## The trap\n\n### Why?\n\n*→ The trap*\n\nSo.\n\n### And there?\n';
      assert.equal(await readDocument(dist, '/labs/x/guide.md'), expected);
      await assert.rejects(readDocument(dist, '/labs/x/gone.ts'), { code: 'unknown-file' });
      await assert.rejects(readDocument(dist, '/labs/../../etc/gone.ts'), { code: 'unknown-file' });
    } finally {
      await rm(dist, { recursive: true });
    }
  });
});

describe("the panel's page", () => {
  it('allows only one script, and resources from its own folder', () => {
    const html = panelHtml({
      cspSource: 'https://own.example',
      nonce: 'abc+/=',
      script: 'https://own.example/panel.js?a=1&b="2"',
      style: 'https://own.example/panel.css',
      language: 'zh-cn',
      title: 'A <b> title',
    });
    const policy = /http-equiv="Content-Security-Policy" content="([^"]+)"/.exec(html)?.[1];
    assert.match(
      policy ?? '',
      /^default-src 'none'; script-src 'nonce-abc\+\/='; style-src https:\/\/own\.example 'nonce-abc\+\/='; /,
    );
    assert.doesNotMatch(policy ?? '', /unsafe|\*/);
    assert.equal(html.match(/<script/g)?.length, 1);
    assert.doesNotMatch(html, /<b>|b="2"/);
  });
});

describe('input validation', () => {
  it('accepts only panel messages that match the protocol', () => {
    assert.deepEqual(readFromPanel({ type: 'run' }), { type: 'run' });
    assert.deepEqual(readFromPanel({ type: 'goto', line: { file: 'redis-lock/naive.ts', line: 3 } }), {
      type: 'goto',
      line: { file: 'redis-lock/naive.ts', line: 3 },
    });
    const wrong: unknown[] = [
      ...[undefined, null, 7, 'run', [], {}, { type: 'eval', code: '1' }, { type: 'Run' }],
      { type: 'goto', line: { file: 'redis-lock/naive.ts', line: 0 } },
      { type: 'goto', line: 'redis-lock/naive.ts:3' },
      { type: 'fault', fault: 'explode', target: 'A', on: true },
      { type: 'fault', fault: 'kill', target: 'A' },
      { type: 'choose', scene: 'x'.repeat(201) },
    ];
    for (const message of wrong) assert.equal(readFromPanel(message), undefined, JSON.stringify(message));
  });

  it('rejects a damaged lab catalog', () => {
    assert.deepEqual(readLabs('[]'), []);
    for (const damaged of ['', '{', '{}', '[{"id":"x"}]']) assert.throws(() => readLabs(damaged), Error, damaged);
  });
});

describe('the doctor page', () => {
  const findings = [
    { id: 'node', status: 'ok', text: text('Node 24', 'Node 24') },
    {
      id: 'redis',
      status: 'missing',
      text: text('No redis-server | here', '没有 redis-server'),
      fix: 'apt-get install redis-server',
    },
  ] as const;

  it('lists the findings and the commands that fix them', () => {
    const page = doctorPage(findings, 'en');
    assert.match(page, /\| ✓ \| Node 24 \|/);
    assert.match(page, /\| – \| No redis-server \\\| here \|/);
    assert.match(page, /```sh\napt-get install redis-server\n```/);
  });

  it('separates required fixes from optional setup', () => {
    const image = {
      id: 'image',
      status: 'info',
      text: text('No image yet', '没有镜像'),
      fix: 'docker pull x',
    } as const;
    const page = doctorPage([...findings, image], 'en');
    const [fixes, optional] = [page.indexOf('## How to fix'), page.indexOf('## Optional setup')];
    assert.ok(fixes > 0 && optional > fixes);
    assert.ok(page.indexOf('apt-get install') < optional && page.indexOf('docker pull x') > optional);
  });

  it('starts with the ready message and requires no fixes when labs can run', () => {
    const chosen = { id: 'chosen', status: 'ok', text: text('Ready.', '可以开始了。') } as const;
    const page = doctorPage([chosen, ...findings], 'en');
    assert.match(page, /^# .*\n\n\*\*Ready\.\*\*\n/);
    assert.ok(!page.includes('## How to fix'));
    assert.ok(page.indexOf('apt-get install') > page.indexOf('## Optional setup'));
    const broken = doctorPage([{ ...chosen, status: 'broken' }, ...findings], 'en');
    assert.ok(broken.includes('## How to fix'));
    assert.ok(broken.indexOf('apt-get install') > broken.indexOf('## How to fix'));
  });

  it('reports in Chinese that no fixes are needed', () => {
    const page = doctorPage(findings.slice(0, 1), 'zh-cn');
    assert.match(page, /无需修复。/);
    assert.doesNotMatch(page, /```/);
  });
});
