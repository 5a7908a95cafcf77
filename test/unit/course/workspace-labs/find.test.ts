import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, rm, symlink, unlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findLabs, findWorkspaceRoot, infosOf } from '../../../../src/course/workspace-labs/find.ts';
import { fixtureFile, fixtureWorkspace, writeLab } from '../../../support/labs/workspace-lab.ts';
import { encodedVariants } from '../../../support/text-encodings.ts';

describe('workspace lab discovery', () => {
  let workspace: string;

  beforeEach(async () => {
    workspace = await mkdtemp(join(tmpdir(), 'dlab-workspace-'));
  });
  afterEach(() => rm(workspace, { recursive: true }));

  it('finds labs with their titles and absolute file paths', async () => {
    const { labs, broken } = await findLabs([fixtureWorkspace], []);
    assert.deepEqual(broken, []);
    const [only] = labs;
    const folder = join(fixtureWorkspace, '.distributed-lab', 'order-lock');
    assert.equal(labs.length, 1);
    assert.equal(only?.info.folder, folder);
    assert.deepEqual(only.info.title, { en: 'Order lock', 'zh-cn': '订单锁' });
    assert.deepEqual(
      only.info.clients.map(({ file }) => file),
      [join(folder, 'naive.ts'), join(folder, 'reference.ts')],
    );
    assert.equal(only.info.exercise.file, join(folder, 'exercise.ts'));
    assert.deepEqual(
      only.lab.scenes.map(({ watch }) => watch),
      Array(4).fill(['lock:order-42']),
    );
  });

  it('gives the same result for every supported file encoding', async () => {
    const folder = await writeLab(workspace, 'order-lock', await fixtureFile());
    const { labs } = await findLabs([workspace], []);
    for (const name of ['lab.json', 'guide.md', 'guide.zh-cn.md']) {
      const clean = await readFile(join(folder, name), 'utf8');
      for (const [encoding, bytes] of encodedVariants(clean)) {
        await writeFile(join(folder, name), bytes);
        const found = await findLabs([workspace], []);
        assert.deepEqual([infosOf(found), found.broken], [infosOf({ labs, broken: [] }), []], `${name} ${encoding}`);
      }
      await writeFile(join(folder, name), clean);
    }
    // These bytes are '# 锁' in GBK, the encoding that Notepad uses on Chinese Windows systems.
    await writeFile(join(folder, 'guide.zh-cn.md'), Buffer.from([0x23, 0x20, 0xcb, 0xf8]));
    const [broken] = (await findLabs([workspace], [])).broken;
    assert.equal(broken?.error.code, 'not-unicode');
    assert.match(broken.error.text.en, /guide\.zh-cn\.md is not saved as UTF-8/);
  });

  it('explains why each invalid lab was rejected, and still loads the valid labs @posix', async () => {
    const lab = await fixtureFile();
    await writeLab(workspace, 'good', lab);
    await writeLab(workspace, 'built-in', lab);
    await writeLab(workspace, 'not-json', '{\n  "track": }');
    await writeLab(workspace, 'Bad Name', lab);
    await writeLab(workspace, 'no-client', { ...lab, exercise: { file: 'gone.ts', solution: 'solution.ts' } });
    await writeLab(workspace, 'far-client', {
      ...lab,
      exercise: { file: '../good/naive.ts', solution: 'solution.ts' },
    });
    await unlink(join(await writeLab(workspace, 'no-guide', lab), 'guide.zh-cn.md'));
    const linked = join(await writeLab(workspace, 'linked', lab), 'naive.ts');
    await unlink(linked);
    await writeFile(join(workspace, 'outside.ts'), 'export {};');
    await symlink(join(workspace, 'outside.ts'), linked);
    const short = await writeLab(workspace, 'short', lab);
    await writeFile(join(short, 'guide.zh-cn.md'), '# 锁\n\n短。\n\n## 练习 {#exercise}\n\n写。\n');
    await mkdir(join(workspace, '.distributed-lab', 'notes'));
    await writeFile(join(workspace, '.distributed-lab', 'progress.json'), '{}');

    const { labs, broken } = await findLabs([workspace], ['built-in']);
    assert.deepEqual(
      labs.map(({ lab: { id } }) => id),
      ['good'],
    );
    const reasons = new Map(broken.map(({ id, error }) => [id, error.text.en]));
    for (const [id, reason] of [
      ['built-in', /a lab named 'built-in' already exists/],
      ['not-json', /lab\.json:2:12: invalid JSON/],
      ['Bad Name', /folder name must/],
      ['no-client', /the file gone\.ts does not exist/],
      ['far-client', /good\/naive\.ts is not inside the lab's folder/],
      ['linked', /naive\.ts is not inside the lab's folder/],
      ['no-guide', /guide\.zh-cn\.md cannot be read \(ENOENT\)/],
      ['short', /guide\.zh-cn\.md: the scene 'one-at-a-time' is missing/],
    ] as const) {
      assert.match(reasons.get(id) ?? '', reason, id);
    }
    assert.equal(broken.length, 8);
    const position = broken.find(({ id }) => id === 'not-json');
    assert.deepEqual([position?.line, position?.column], [2, 12]);
  });

  it('requires lab names to be unique across workspace folders', async () => {
    const { labs, broken } = await findLabs([fixtureWorkspace, fixtureWorkspace], []);
    assert.deepEqual([labs.length, broken.length], [1, 1]);
  });

  it('searches upward for the nearest folder that contains labs', async () => {
    await writeLab(workspace, 'good', await fixtureFile());
    const below = join(workspace, 'a', 'b');
    await mkdir(below, { recursive: true });
    assert.equal(await findWorkspaceRoot(below), workspace);
    await mkdir(join(workspace, 'a', '.distributed-lab', 'node_modules'), { recursive: true });
    assert.equal(await findWorkspaceRoot(below), workspace, 'a folder with only exercises is skipped');
    await writeLab(join(workspace, 'a'), 'near', await fixtureFile());
    assert.equal(await findWorkspaceRoot(below), join(workspace, 'a'));
  });
});
