import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Verdict } from '../../../src/common/protocol/history.ts';
import type { Lab } from '../../../src/course/lab.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { findLabs } from '../../../src/course/workspace-labs/find.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { recorded } from '../../support/histories/read-recording.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { fixtureFile, fixtureWorkspace, writeLab } from '../../support/labs/workspace-lab.ts';

const never = new AbortController().signal;
const entry = join(import.meta.dirname, '../../../bin/dlab.mjs');

describe('a workspace lab', function () {
  this.timeout(400_000);

  describe('with the same scenes as a built-in lab', () => {
    let session: LabSession;
    let lab: Lab;

    before(async () => {
      const { labs } = await findLabs([fixtureWorkspace], []);
      assert.ok(labs[0]);
      lab = labs[0].lab;
      session = await testLabSession([redisLock, lab], { runtime: 'processes' });
    });

    after(() => session.close());

    itInFullSuite('produces the same verdicts', async () => {
      const summary = ({ outcome, name, expected, line }: Verdict) => ({ outcome, name, expected, line: line?.line });
      const all = redisLock.scenes.flatMap(({ id: scene }) =>
        ['naive', 'reference'].map((client) => ({ scene, client })),
      );
      const builtInVerdicts = all.flatMap(({ scene, client }) =>
        recorded(`${redisLock.id}/${client}/${scene}`).events.filter((event) => event.type === 'verdict'),
      );
      await session.open(lab.id, never, () => {});
      const workspaceVerdicts = await Promise.all(
        all.map(async (choice) => (await session.runInBackground(choice, never)).verdict),
      );
      assert.deepEqual(workspaceVerdicts.map(summary), builtInVerdicts.map(summary));
      const files = new Set(workspaceVerdicts.flatMap(({ line }) => line?.file ?? []));
      assert.deepEqual([...files], [join(lab.folder ?? '', 'naive.ts')]);
    });

    it('can be replaced while it is open', async () => {
      const data = await fixtureFile();
      const workspace = await mkdtemp(join(tmpdir(), 'dlab-workspace-'));
      const offer = async (scenes: typeof data.scenes): Promise<void> => {
        await writeLab(workspace, 'changing', { ...data, scenes });
        const { labs } = await findLabs([workspace], []);
        session.setLabs(
          labs.map((found) => found.lab),
          labs.map((found) => found.info),
        );
      };
      await offer(data.scenes);
      await session.open('changing', never, () => {});
      const crash = { scene: 'crash', client: 'reference' };
      await offer(data.scenes.slice(1));
      const { verdict } = await session.run(crash, never);
      assert.equal(verdict.name, 'recovered');
      await offer(data.scenes.slice(3));
      await assert.rejects(session.run(crash, never), { code: 'unknown-scene' });
      const other = await session.run({ ...crash, scene: 'lost-reply' }, never);
      assert.equal(other.verdict.name, 'lost-reply-survived');
      await rm(workspace, { recursive: true });
    });
  });

  describe('from the command line', () => {
    let workspace: string;
    let below: string;

    before(async () => {
      workspace = await mkdtemp(join(tmpdir(), 'dlab-workspace-'));
      below = join(workspace, 'src', 'deep');
      await mkdir(below, { recursive: true });
      await writeLab(workspace, 'mine-lock', await fixtureFile());
      await writeLab(workspace, 'redis-lock', await fixtureFile());
      await writeLab(workspace, 'torn', '{ "track": "locks"');
    });

    after(() => rm(workspace, { recursive: true }));

    const dlab = (...args: string[]): Promise<{ code: number; out: string; err: string }> =>
      new Promise((resolve) => {
        const env = { ...process.env, LC_ALL: 'C' };
        execFile(process.execPath, [entry, ...args], { cwd: below, env }, (error, out, err) =>
          resolve({ code: error ? Number(error.code) : 0, out, err }),
        );
      });

    it('is listed, along with invalid labs and their errors', async () => {
      const { code, out } = await dlab('list');
      assert.equal(code, 0);
      assert.match(out, /^redis-lock {2}Redis lock \(redis\)$/m);
      assert.match(out, /^mine-lock {2}mine-lock \(redis\) · workspace$/m);
      assert.match(out, /^! redis-lock\n {2}.*a lab named 'redis-lock' already exists/m);
      assert.match(out, /^! torn\n {2}.*lab\.json:1:19: invalid JSON \(unexpected end of file\)/m);
    });

    it('runs and saves a history that can be rechecked', async () => {
      const args = ['--scene', 'lost-reply', '--client', 'naive', '--runtime', 'processes', '--json'];
      const ran = await dlab('run', 'mine-lock', ...args);
      assert.equal(ran.code, 0, ran.err);
      const line = JSON.parse(ran.out) as Record<string, string>;
      assert.deepEqual([line['lab'], line['verdict']], ['mine-lock', 'violated']);
      const checked = await dlab('check', line['history'] ?? '');
      assert.equal(checked.code, 0, checked.err);
      assert.ok(checked.out.includes(line['sentence'] ?? 'nothing'));
    });

    // This test uses a correct lock. verify.test.ts checks that the fault search detects an incorrect lock in a
    // workspace lab.
    itInFullSuite('is searched at the injection points in its own code, like a built-in lab', async () => {
      const client = join(workspace, '.distributed-lab', 'mine-lock', 'solution.ts');
      const args = ['--client', client, '--runtime', 'processes', '--json', '--seconds', '1'];
      const { code, out, err } = await dlab('break', 'mine-lock', ...args);
      assert.equal(code, 0, err);
      const { places } = JSON.parse(out) as { places: { line: { file: string } }[] };
      assert.ok(places.length > 3 && places.every(({ line }) => line.file === client));
    });

    it('reports an unsupported search without a usage error or starting servers', async () => {
      await writeLab(workspace, 'two-servers', { ...(await fixtureFile()), services: ['redis', 'postgres'] });
      const { code, out, err } = await dlab('break', 'two-servers', '--client', 'naive', '--runtime', 'processes');
      assert.deepEqual([code, out], [1, '']);
      assert.match(err, /^The lab two-servers does not support the fault search\.\nRun its scenes instead\.\n$/);
    });

    it('is rejected with the reason when it is invalid', async () => {
      const { code, out, err } = await dlab('run', 'torn', '--runtime', 'processes');
      assert.deepEqual([code, out], [2, '']);
      assert.match(err, /lab\.json:1:19/);
    });

    it('fails verification without starting servers if its guides differ', async () => {
      const folder = await writeLab(workspace, 'one-tongue', await fixtureFile());
      await writeFile(join(folder, 'guide.zh-cn.md'), '# 锁\n\n短。\n\n## 练习 {#exercise}\n\n写。\n');
      const { code, out } = await dlab('verify', 'one-tongue', '--runtime', 'processes');
      assert.equal(code, 1);
      assert.match(out, /^✗ one-tongue · guides\n {4}.*guide\.zh-cn\.md: the scene 'one-at-a-time' is missing\.\n$/);
    });

    it('is named in the error when dlab verify cannot find it', async () => {
      const { code, err } = await dlab('verify', 'nothing', '--runtime', 'processes');
      assert.equal(code, 2);
      assert.match(err, /There is no lab 'nothing'/);
    });
  });
});
