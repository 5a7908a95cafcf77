import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installed } from '../../../scripts/bootstrap.mjs';
import { root } from '../../../scripts/setup/project-paths.ts';

type Packages = Record<string, { version: string; optional?: boolean }>;

describe('installing the dependencies', () => {
  /** Whether each call of an npm that does this was told to prefer its cache, and the exit code in the end. */
  function calls(npm: string): [boolean[], number | null] {
    const folder = mkdtempSync(join(tmpdir(), 'distributed-lab-'));
    try {
      mkdirSync(join(folder, 'scripts'));
      for (const file of ['bootstrap.mjs', 'test.mjs'])
        copyFileSync(join(root, 'scripts', file), join(folder, 'scripts', file));
      const npm_execpath = join(folder, 'npm.cjs');
      writeFileSync(npm_execpath, `console.log('cache', process.argv.includes('--prefer-offline')); ${npm}`);
      const env = { ...process.env, npm_execpath };
      const { stdout, status } = spawnSync(process.execPath, ['scripts/test.mjs'], {
        cwd: folder,
        env,
        encoding: 'utf8',
      });
      return [[...stdout.matchAll(/^cache .*?(true|false)/gm)].map(([, is]) => is === 'true'), status];
    } finally {
      rmSync(folder, { recursive: true });
    }
  }

  it('asks the registry where what npm has kept is not enough', () => {
    assert.deepEqual(calls('process.exit(7);'), [[true, false], 7]);
  });

  it('does not begin again after Ctrl+C', () => {
    const interrupted = `process.on('SIGINT', () => process.exit(1)); setTimeout(() => {}, 30_000); process.kill(process.ppid, 'SIGINT');`;
    assert.deepEqual(calls(interrupted), [[true], 1]);
  });
});

describe('whether the dependencies are installed', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'distributed-lab-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function state(locked: Packages, present?: Packages): boolean {
    const own = { '': { version: '0.1.0' } };
    writeFileSync(join(folder, 'package-lock.json'), JSON.stringify({ packages: { ...own, ...locked } }));
    if (present) {
      mkdirSync(join(folder, 'node_modules'));
      const file = join(folder, 'node_modules', '.package-lock.json');
      writeFileSync(file, JSON.stringify({ packages: present }));
    }
    return installed(folder);
  }

  it('no: nothing there', () => {
    assert.equal(state({ 'node_modules/a': { version: '1.0.0' } }), false);
  });

  it('yes: all there', () => {
    assert.equal(state({ 'node_modules/a': { version: '1.0.0' } }, { 'node_modules/a': { version: '1.0.0' } }), true);
  });

  it('no: another version', () => {
    assert.equal(state({ 'node_modules/a': { version: '1.0.1' } }, { 'node_modules/a': { version: '1.0.0' } }), false);
  });

  it('no: one is missing', () => {
    const locked = { 'node_modules/a': { version: '1.0.0' }, 'node_modules/b': { version: '1.0.0' } };
    assert.equal(state(locked, { 'node_modules/a': { version: '1.0.0' } }), false);
  });

  it('yes: one for another platform is missing, as it should be', () => {
    const locked = { 'node_modules/a': { version: '1.0.0' }, 'node_modules/b': { version: '1.0.0', optional: true } };
    assert.equal(state(locked, { 'node_modules/a': { version: '1.0.0' } }), true);
  });

  it('no: an optional one is there in another version', () => {
    const locked = { 'node_modules/b': { version: '1.0.0', optional: true } };
    assert.equal(state(locked, { 'node_modules/b': { version: '0.9.0' } }), false);
  });
});
