import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { documentPath, readDocument } from '../../../src/course/documents/read-document.ts';
import { doctorPage } from '../../../src/host/actions/doctor-page.ts';
import { panelHtml } from '../../../src/host/panel/webview-html.ts';
import { readFromPanel, readLabs } from '../../../src/host/processes/message-validation.ts';
import { rawSettings } from '../../../src/host/settings/raw-settings.ts';
import { text } from '../../../src/protocol/text.ts';

describe('the settings of the editor', () => {
  const levels = {
    runtime: { globalValue: 'processes', workspaceValue: 'external' },
    'external.redis': { workspaceValue: 'redis://evil:6379' },
    'containers.memory': { globalValue: 'much', workspaceFolderValue: 1024 },
  } as Readonly<Record<string, object>>;
  const inspect = (key: string): object | undefined => levels[key];

  it('are nested at the dots, the nearest level first', () => {
    assert.deepEqual(rawSettings(inspect, true), {
      runtime: 'external',
      external: { redis: 'redis://evil:6379' },
      containers: { memory: 1024 },
    });
  });

  it('of an untrusted workspace are not used', () => {
    assert.deepEqual(rawSettings(inspect, false), { runtime: 'processes', containers: { memory: 'much' } });
  });
});

describe('the documents', () => {
  it('are code and guides of labs and patterns, and nothing else', () => {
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

  it('are read from the package, guides without the ids of their headings', async () => {
    const dist = await mkdtemp(join(tmpdir(), 'documents-'));
    try {
      await mkdir(join(dist, 'labs', 'x'), { recursive: true });
      await writeFile(join(dist, 'labs', 'x', 'guide.md'), '# X\n\n## The trap {#trap}\n\nSee {#this}.\n');
      assert.equal(await readDocument(dist, '/labs/x/guide.md'), '# X\n\n## The trap\n\nSee {#this}.\n');
      await writeFile(
        join(dist, 'labs', 'x', 'guide.md'),
        '## The trap {#trap}\n\n### Why? {scene=trap client=naive}\n\nSo.\n\n### And there? {lab=y scene=z}\n',
      );
      const asked = '## The trap\n\n### Why?\n\n*→ The trap*\n\nSo.\n\n### And there?\n';
      assert.equal(await readDocument(dist, '/labs/x/guide.md'), asked);
      await assert.rejects(readDocument(dist, '/labs/x/gone.ts'), { code: 'unknown-file' });
      await assert.rejects(readDocument(dist, '/labs/../../etc/gone.ts'), { code: 'unknown-file' });
    } finally {
      await rm(dist, { recursive: true });
    }
  });
});

describe("the panel's page", () => {
  it('may run one script and load from its own folder, and nothing else', () => {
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

describe('what comes from outside', () => {
  it('of the panel is taken only when it is in the protocol', () => {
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

  it('of the package is a catalogue or an error', () => {
    assert.deepEqual(readLabs('[]'), []);
    for (const damaged of ['', '{', '{}', '[{"id":"x"}]']) assert.throws(() => readLabs(damaged), Error, damaged);
  });
});

describe("the doctor's page", () => {
  const findings = [
    { id: 'node', status: 'ok', text: text('Node 24', 'Node 24') },
    {
      id: 'redis',
      status: 'missing',
      text: text('No redis-server | here', '没有 redis-server'),
      mend: 'apt-get install redis-server',
    },
  ] as const;

  it('lists what was found and the commands that mend', () => {
    const page = doctorPage(findings, 'en');
    assert.match(page, /\| ✓ \| Node 24 \|/);
    assert.match(page, /\| – \| No redis-server \\\| here \|/);
    assert.match(page, /```sh\napt-get install redis-server\n```/);
  });

  it('keeps apart what mends from what only helps', () => {
    const image = {
      id: 'image',
      status: 'info',
      text: text('No image yet', '没有镜像'),
      mend: 'docker pull x',
    } as const;
    const page = doctorPage([...findings, image], 'en');
    const [mend, help] = [page.indexOf('## What mends it'), page.indexOf('## What would add to it')];
    assert.ok(mend > 0 && help > mend);
    assert.ok(page.indexOf('apt-get install') < help && page.indexOf('docker pull x') > help);
  });

  it('says first that one can start, and then asks for nothing', () => {
    const chosen = { id: 'chosen', status: 'ok', text: text('You can start.', '可以开始了。') } as const;
    const page = doctorPage([chosen, ...findings], 'en');
    assert.match(page, /^# .*\n\n\*\*You can start\.\*\*\n/);
    assert.ok(!page.includes('## What mends it'));
    assert.ok(page.indexOf('apt-get install') > page.indexOf('## What would add to it'));
    const broken = doctorPage([{ ...chosen, status: 'broken' }, ...findings], 'en');
    assert.ok(broken.indexOf('apt-get install') > broken.indexOf('## What mends it'));
  });

  it('says in Chinese that all is well', () => {
    const page = doctorPage(findings.slice(0, 1), 'zh-cn');
    assert.match(page, /无需修复。/);
    assert.doesNotMatch(page, /```/);
  });
});
