/** Runs a learner's TypeScript on each supported Node version. The full suite uses both the tarball and the VSIX. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createVSIX } from '@vscode/vsce';
import { root } from '../../../scripts/setup/project-paths.ts';
import { run } from '../../../scripts/setup/run-command.ts';
import { isFullSuite, itInFullSuite } from '../../support/full-suite.ts';
import { nodeExecutable, nodeVersions } from '../../support/node-versions.ts';

const lock = `import type { Redis } from 'ioredis';
import { label } from './label.TS';
import { pause } from './pause.JS';

enum 回复 { Ok = 'OK', Other = 'other' }
namespace Retry { export const delay = 20; }

class Lock {
  constructor(private readonly redis: Redis, private name: string) {}

  async acquire(key: string, ttl: number) {
    // Extra statement
    while ((await this.redis.set(key, label + this.name, 'PX', ttl, 'NX')) !== 回复.Ok) await pause(Retry.delay);
  }

  async release(key: string) {
    return (await this.redis.del(key)) === 1;
  }
}
export default ({ redis, name }: { redis: Redis; name: string }) => new Lock(redis, name);
`;
const lineOf = (part: string): number => lock.split('\n').findIndex((line) => line.includes(part)) + 1;
const utf16 = (source: string): Buffer => Buffer.from(`\ufeff${source.replaceAll('\n', '\r\n')}`, 'utf16le');

/** Functions that unpack the current build into a folder and return the package's root. */
const packages: Record<string, (folder: string) => Promise<string>> = {
  async tarball(folder) {
    const pack = ['pack', '--silent', '--ignore-scripts', '--pack-destination', folder];
    const tarball = (await run('npm', pack, { cwd: root })).trim();
    await mkdir(join(folder, 'node_modules'));
    await run('tar', ['-xzf', tarball, '-C', 'node_modules'], { cwd: folder });
    return join(folder, 'node_modules', 'package');
  },
  async VSIX(folder) {
    const packagePath = join(folder, 'extension.vsix');
    await createVSIX({
      cwd: root,
      packagePath,
      dependencies: false,
      rewriteRelativeLinks: false,
      allowMissingRepository: true,
    });
    await run('python3', ['-m', 'zipfile', '-e', packagePath, folder], { cwd: folder });
    return join(folder, 'extension');
  },
};

for (const [origin, unpack] of Object.entries(isFullSuite ? packages : { build: async () => root })) {
  describe(`TypeScript clients from the ${origin}`, function () {
    this.timeout(600_000);
    let cwd: string;
    let dlab: string;

    before(async () => {
      cwd = await mkdtemp(join(tmpdir(), 'dlab 版本-'));
      dlab = join(await unpack(cwd), 'dist', 'dlab.mjs');
      // The label is 锁 in GBK.
      await writeFile(join(cwd, 'label.TS'), "export const label: string = '\xcb\xf8';", 'latin1');
      await writeFile(join(cwd, 'pause.JS'), utf16("export { setTimeout as pause } from 'node:timers/promises';"));
    });
    after(() => rm(cwd, { recursive: true, force: true }));

    for (const version of nodeVersions) {
      const runScene = async (file: string, source: string | Buffer): Promise<string> => {
        await writeFile(join(cwd, file), source);
        const node = await nodeExecutable(version);
        const args = 'run redis-lock --scene one-at-a-time --runtime processes --locale en --json --client'.split(' ');
        return new Promise((resolve) => {
          execFile(node, [dlab, ...args, file], { cwd }, (_, out, errors) => resolve(out || errors));
        });
      };

      it(`Node ${version} runs enums, namespaces, parameter properties, UTF-16 and GBK, with correct lines`, async () => {
        const output = await runScene('lock.TS', utf16(lock));
        assert.match(output, /"verdict":"holds"/);
        const history = await readFile(JSON.parse(output).history, 'utf8');
        assert.match(history, /锁A/);
        const events = history
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line));
        for (const command of ['redis.set', 'redis.del']) {
          const lines = events
            .filter(({ type, operation }) => type === 'invoke' && operation === command)
            .map(({ line }) => `${line?.file.split('/').at(-1)}:${line?.line}`);
          assert.deepEqual([...new Set(lines)], [`lock.TS:${lineOf(command)}`]);
        }
      });

      if (origin === 'VSIX') continue;
      for (const [problem, statement, message] of [
        ['a syntax error', 'const = 1;', 'does not compile'],
        ['an exception', "throw new Error('stop');", 'threw'],
        ['an infinite loop', 'for (;;) ttl++;', 'hung: its main thread was blocked'],
      ] as const) {
        itInFullSuite(`Node ${version} reports the line of ${problem}`, async () => {
          const output = await runScene('faulty.ts', lock.replace('// Extra statement', statement));
          assert.match(output, new RegExp(`${message}.*faulty\\.ts:${lineOf('Extra statement')}\\b`));
        });
      }
    }
  });
}
