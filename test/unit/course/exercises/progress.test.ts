import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import type { HumanError } from '../../../../src/common/text/errors.ts';
import {
  byHand,
  formatProgress,
  type Progress,
  untouched,
  withMark,
  withPass,
} from '../../../../src/course/exercises/progress.ts';
import { ProgressFile } from '../../../../src/course/exercises/progress-file.ts';
import { exerciseFormat } from '../../../../src/course/exercises/progress-formats.ts';
import { recoverProgress } from '../../../../src/course/exercises/progress-recovery.ts';
import { encodedVariants } from '../../../support/text-encodings.ts';

const recover = (json: string) => recoverProgress(json, exerciseFormat);

function parseProgress(json: string): Progress {
  const { progress, damage } = recover(json);
  assert.equal(damage, undefined);
  return progress;
}

const noon = new Date('2026-11-24T12:00:00.000Z');

const name = fc.stringMatching(/^[a-z][a-z-]{0,12}$/);
const labProgress = fc.record({
  scenes: fc.dictionary(
    name,
    fc.oneof(
      fc.constant(byHand),
      fc.date({ noInvalidDate: true, min: new Date(0), max: noon }).map((date) => date.toISOString()),
    ),
  ),
  hints: fc.nat(9),
  solutionSeen: fc.boolean(),
});
const anyProgress = fc.record({ labs: fc.dictionary(name, labProgress) });

describe('the progress file', () => {
  let workspace: string;
  let warnings: HumanError[];
  let file: ProgressFile;
  const folder = (): string => join(workspace, '.distributed-lab');
  const path = (): string => join(folder(), 'progress.json');
  const backups = (): string[] => readdirSync(folder()).filter((entry) => entry.startsWith('progress.damaged-'));

  beforeEach(() => {
    workspace = mkdtempSync(join(tmpdir(), 'distributed-lab-progress-'));
    warnings = [];
    file = new ProgressFile(workspace, (error) => warnings.push(error));
  });
  afterEach(() => rmSync(workspace, { recursive: true }));

  it('round-trips any progress', () => {
    fc.assert(
      fc.property(anyProgress, (progress) => {
        assert.deepEqual(parseProgress(formatProgress(progress)), JSON.parse(JSON.stringify(progress)));
      }),
    );
  });

  it('reads as empty when missing, and is not created until there is progress to save', async () => {
    assert.deepEqual(await file.read('redis-lock'), untouched);
    await file.change('redis-lock', (before) => before);
    await file.forget('redis-lock');
    assert.deepEqual(readdirSync(workspace), []);
  });

  it('stores passes, manual marks, hint and solution views, and fields added by the learner', async () => {
    mkdirSync(folder());
    writeFileSync(path(), '\uFEFF{"note":"mine","labs":{"other":{"hints":1,"grade":"A"}}}');
    await file.change('redis-lock', (lab) => withPass(lab, 'wrong-release', noon));
    await file.change('redis-lock', (lab) => ({ ...withMark(lab, 'crash'), hints: 2, solutionSeen: true }));
    assert.deepEqual(JSON.parse(readFileSync(path(), 'utf8')), {
      note: 'mine',
      labs: {
        other: { scenes: {}, hints: 1, solutionSeen: false, grade: 'A' },
        'redis-lock': {
          scenes: { 'wrong-release': '2026-11-24T12:00:00.000Z', crash: byHand },
          hints: 2,
          solutionSeen: true,
        },
      },
    });
    await file.forget('redis-lock');
    assert.deepEqual(Object.keys(parseProgress(readFileSync(path(), 'utf8')).labs), ['other']);
    assert.deepEqual(readdirSync(folder()), ['progress.json']);
    assert.deepEqual(warnings, []);
  });

  it('keeps the first pass, upgrades a manual mark to a pass, and toggles only manual marks', () => {
    const passed = withPass(untouched, 'a', noon);
    assert.equal(withPass(passed, 'a', new Date()), passed);
    assert.equal(withMark(passed, 'a'), passed);
    const marked = withMark(untouched, 'a');
    assert.deepEqual(marked.scenes, { a: byHand });
    assert.deepEqual(withMark(marked, 'a').scenes, {});
    assert.deepEqual(withPass(marked, 'a', noon), passed);
  });

  it('loses no concurrent updates, even from another window', async () => {
    const windows = [file, new ProgressFile(workspace, assert.fail)];
    const scenes = Array.from({ length: 40 }, (_, i) => `scene-${i}`);
    await Promise.all(scenes.map((scene, i) => windows[i % 2].change('redis-lock', (lab) => withMark(lab, scene))));
    assert.deepEqual(Object.keys((await file.read('redis-lock')).scenes).sort(), scenes.sort());
  });

  it('is either read in full or backed up unchanged with a warning, whatever the damage', async () => {
    mkdirSync(folder());
    const cuts = fc.tuple(
      anyProgress,
      fc.double({ min: 0, max: 1, noNaN: true }),
      fc.constantFrom('cut', 'swap', 'add'),
    );
    let damaged = 0;
    await fc.assert(
      fc.asyncProperty(cuts, fc.string(), async ([progress, share, how], noise) => {
        const whole = formatProgress(progress);
        const at = Math.floor(share * whole.length);
        const rest = { cut: '', swap: noise + whole.slice(at + 1), add: noise + whole.slice(at) }[how];
        const content = whole.slice(0, at) + rest;
        writeFileSync(path(), content);
        warnings = [];
        const before = backups().length;
        const read = await file.read('redis-lock');
        if (warnings.length === 0) {
          assert.deepEqual(read, parseProgress(content).labs['redis-lock'] ?? untouched);
          assert.equal(readFileSync(path(), 'utf8'), content);
          return;
        }
        damaged++;
        assert.deepEqual(read, untouched);
        assert.equal(backups().length, before + 1);
        const named = /saved as (\S+?)\.$/.exec(warnings[0]?.text.en ?? '')?.[1] ?? '';
        assert.equal(readFileSync(named, 'utf8'), content);
        assert.ok(warnings[0]?.text['zh-cn'].includes(named) && warnings[0].next);
        assert.equal(warnings.length, 1);
      }),
      { numRuns: 60 },
    );
    assert.ok(damaged > 5, `only ${damaged} files were damaged`);
  });

  for (const [what, content] of [
    ['nothing', ''],
    ['a Git conflict', '<<<<<<< HEAD\n{}\n=======\n{}\n>>>>>>> other\n'],
    ['an array', '[]'],
    ['a scene without a date', '{"labs":{"redis-lock":{"scenes":{"crash":true}}}}'],
    ['an invalid date', '{"labs":{"redis-lock":{"scenes":{"crash":"yesterday"}}}}'],
    ['a negative hint count', '{"labs":{"redis-lock":{"hints":-1}}}'],
  ] as const) {
    it(`is backed up and recreated when it contains ${what}`, async () => {
      mkdirSync(folder());
      writeFileSync(path(), content);
      await file.change('redis-lock', (lab) => withMark(lab, 'crash'));
      assert.equal(warnings[0]?.code, 'damaged-progress');
      assert.equal(backups().length, 1);
      assert.deepEqual((await file.read('redis-lock')).scenes, { crash: byHand });
      assert.equal(warnings.length, 1);
    });
  }

  const done = { scenes: { crash: noon.toISOString(), pause: byHand }, hints: 2, solutionSeen: true };
  const clean = formatProgress({ labs: { saga: done, tcc: done } });
  const save = (content: string | Buffer): void => {
    mkdirSync(folder(), { recursive: true });
    writeFileSync(path(), content);
  };

  it('accepts trailing commas, other quotes, encodings and date formats without a warning', async () => {
    const edits = [clean.replace('true', 'true,'), clean.replaceAll('"', "'"), clean.replace(': 2', ': "2"')];
    for (const content of [...edits, ...encodedVariants(clean).map(([, bytes]) => bytes)]) {
      save(content);
      await file.forget('tcc');
      assert.deepEqual(await file.read('saga'), done);
    }
    for (const date of ['2026-11-24 12:00', '2026/1/2', '24.11.2026', '2026年11月24日']) {
      save(clean.replace(noon.toISOString(), date));
      assert.equal((await file.read('saga')).scenes.crash, date);
    }
    assert.deepEqual([warnings, readdirSync(folder())], [[], ['progress.json']]);
  });

  it('backs up comments once, before a save drops them', async () => {
    save(`// 备注\n${clean}`);
    assert.deepEqual(await file.read('saga'), done);
    assert.equal(warnings.length, 0);
    for (const lab of ['saga', 'tcc']) await file.forget(lab);
    assert.deepEqual(
      warnings.map(({ code }) => code),
      ['edited-progress'],
    );
    const backup = readdirSync(folder()).find((entry) => entry.includes('edited')) ?? '';
    assert.equal(readFileSync(join(folder(), backup), 'utf8'), `// 备注\n${clean}`);
  });

  for (const [what, content, cause] of [
    ['a missing comma', clean.replace('2,', '2'), /syntax error at line 9/],
    ['a full-width comma', clean.replace('2,', '2，'), /syntax error at line 8/],
    ['a missing brace', clean.slice(0, -2), /syntax error/],
    [
      'an invalid date',
      clean.replace('"crash"', '"x": "soon", "crash"'),
      /"soon" is not a valid value for labs.saga.scenes.x/,
    ],
    [
      'a merge conflict',
      clean.replace(
        /.*"crash".*\n.*\n/,
        `<<<<<<< HEAD\n"crash": "${noon.toISOString()}"\n=======\n"pause": "${byHand}"\n>>>>>>> other\n`,
      ),
      /merge conflict/,
    ],
  ] as const) {
    it(`recovers all other entries after ${what}`, async () => {
      save(content);
      assert.deepEqual([await file.read('saga'), await file.read('tcc')], [done, done]);
      assert.equal(warnings.length, 1);
      assert.match(warnings[0]?.message ?? '', cause);
      assert.equal(readFileSync(join(folder(), backups()[0] ?? ''), 'utf8'), content);
    });
  }

  it('keeps the other labs and notes when any one line is deleted or doubled', () => {
    const lines = formatProgress({ labs: { saga: done, tcc: done, xa: done }, note: 'mine' }).split('\n');
    const end = lines.findIndex((line) => line.includes('"tcc"'));
    for (const [at, line] of lines.slice(0, end).entries()) {
      for (const edited of [lines.toSpliced(at, 1), lines.toSpliced(at, 0, line)]) {
        const { labs, note } = recover(edited.join('\n')).progress;
        assert.deepEqual([labs.tcc, labs.xa, note], [done, done, 'mine'], `line ${at + 1}`);
      }
    }
  });

  it('combines two files pasted together, without restoring a lab that is commented out', () => {
    const pasted = `${formatProgress({ labs: { xa: done } })}/* "eureka": ${JSON.stringify(done)} */\n${clean}`;
    assert.deepEqual(recover(pasted).progress, { labs: { xa: done, saga: done, tcc: done } });
  });

  it('backs up a file whose encoding was guessed, but not one that only uses escapes', async () => {
    save(clean.replace('{', String.raw`{"note": "\u4e2d\/",`));
    await file.forget('tcc');
    assert.equal(warnings.length, 0);
    const big5 = Buffer.from(clean.replace('{', '{"note": "\xb3\xc6\xb5\xf9",'), 'latin1');
    save(big5);
    await file.forget('tcc');
    const backup = readdirSync(folder()).find((entry) => entry.includes('edited')) ?? assert.fail('no backup');
    assert.deepEqual(readFileSync(join(folder(), backup)), big5);
  });

  it('keeps a valid lab whatever another lab contains', () => {
    const lab = fc.oneof(fc.jsonValue(), fc.dictionary(fc.constantFrom('scenes', 'hints', 'places'), fc.jsonValue()));
    fc.assert(
      fc.property(lab, (tcc) => {
        assert.deepEqual(recover(JSON.stringify({ labs: { tcc, saga: done } })).progress.labs.saga, done);
      }),
      { seed: 1 },
    );
  });

  it('refuses a file past the size or nesting limit, and leaves it unchanged', async () => {
    for (const [code, content] of [
      ['file-too-deep', `{"note":${'['.repeat(20_000)}${']'.repeat(20_000)}}`],
      ['file-too-large', clean.padEnd(5_000_000)],
    ] as const) {
      save(content);
      await assert.rejects(
        file.change('saga', () => done),
        { code },
      );
      assert.equal(readFileSync(path(), 'utf8'), content);
    }
  });

  it('reports an error when its path is a folder or points outside the workspace @posix', async () => {
    mkdirSync(path(), { recursive: true });
    await assert.rejects(file.read('redis-lock'), { code: 'no-progress' });
    rmSync(folder(), { recursive: true });
    symlinkSync(tmpdir(), folder());
    await assert.rejects(
      file.change('redis-lock', (lab) => withMark(lab, 'crash')),
      { code: 'outside-workspace' },
    );
    rmSync(folder());
  });
});
