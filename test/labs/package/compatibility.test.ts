/**
 * Tests that the current build supports the public interface and stored files of every earlier release. The release
 * snapshots are recorded by test/compatibility/snapshot.ts.
 */
import assert from 'node:assert/strict';
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { root } from '../../../scripts/setup/project-paths.ts';
import { migrateWorkspace } from '../../../src/course/exercises/migrate-workspace.ts';
import { ProgressFile } from '../../../src/course/exercises/progress-file.ts';
import { callCli } from '../../compatibility/cli-calls.ts';
import { isRemoved, migratedPath } from '../../compatibility/deliberate-breaks.ts';
import { publicNames } from '../../compatibility/public-names.ts';
import { itInFullSuite } from '../../support/full-suite.ts';

const isSlow = (args: string[]) => args.includes('--places') || args[0] === 'verify';
const missing = (released: string[], current: string[]) =>
  released.filter((name) => !current.includes(name) && !isRemoved(name));

const read = (snapshot: string) => JSON.parse(readFileSync(snapshot, 'utf8'));

/** The snapshots, oldest first. Each has more names than the one before. */
const snapshots = globSync(join(root, 'test/compatibility/releases/*.json')).sort(
  (a, b) => read(a).names.length - read(b).names.length,
);

/** Returns whether a later release's snapshot repeats a call. Commands that work on the stored files never count. */
const isRepeated = (args: string[], snapshot: string) =>
  !['check', 'exercise'].includes(args[0]) &&
  snapshots
    .slice(snapshots.indexOf(snapshot) + 1)
    .some((later) => read(later).calls.some((call) => `${call.args}` === `${args}`));

for (const snapshot of snapshots) {
  describe(`compatibility with release ${basename(snapshot, '.json')}`, function () {
    this.timeout(15 * 60_000);
    const { names, calls } = read(snapshot);
    const archive = readFileSync(snapshot.replace(/json$/, 'workspace.json.br'));
    const files = Object.entries<string>(JSON.parse(brotliDecompressSync(archive).toString()));
    let workspace: string;

    beforeEach(() => {
      workspace = mkdtempSync(join(tmpdir(), 'distributed-lab-compatibility-'));
      for (const [file, content] of files) {
        mkdirSync(dirname(join(workspace, file)), { recursive: true });
        writeFileSync(join(workspace, file), content);
      }
    });
    afterEach(() => rmSync(workspace, { recursive: true, force: true }));

    it('keeps its commands, settings, scene IDs, learner API and exports', async () => {
      assert.deepEqual(missing(names, await publicNames(root)), []);
    });

    it('reads its progress file', async () => {
      const [, stored = ''] = files.find(([file]) => basename(file) === 'progress.json') ?? [];
      await migrateWorkspace(workspace, () => {});
      const progress = new ProgressFile(workspace, assert.fail);
      assert.deepEqual(await progress.read('redis-lock'), JSON.parse(stored).labs['redis-lock']);
    });

    for (const { args, code, fields } of calls) {
      (isSlow(args) || isRepeated(args, snapshot) ? itInFullSuite : it)(`dlab ${args.join(' ')}`, async () => {
        const current = await callCli(root, workspace, args);
        assert.equal(current.code, code, current.stderr);
        assert.deepEqual(missing(fields, current.fields), []);
        for (const [file, content] of files) {
          const path = existsSync(join(workspace, file)) ? file : migratedPath(file, content);
          if (path === undefined || args.join(' ').includes(`--html ${file}`)) continue;
          assert.ok(readFileSync(join(workspace, path), 'utf8') === content, `${file} has changed`);
        }
      });
    }
  });
}
