import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rm, utimes } from 'node:fs/promises';
import { LearningStore } from '../../../src/extension/labs/learning-store.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

describe('The saved lesson progress', () => {
  const folder = scratchFolder();
  const open = (onError = assert.ifError) => new LearningStore(folder.path(''), onError);
  const stored = async () => JSON.parse(await readFile(folder.path('learning.json'), 'utf8'));
  const mark = (store, step) => store.changeLab('saga', ({ done = [] }) => ({ done: [...done, step] }));

  const lab = {
    step: 'recap',
    done: ['idea', 'crash'],
    predictions: { crash: { chosen: 1, answer: 0 } },
    challenges: { twice: { best: 4 } },
    reviews: { j5ux: 'missed' },
    card: 'known',
    cardAnswer: '先加锁，再写 {"a": {"done": 1}} // “完”\n\\'.repeat(600),
  };
  const incident = { step: 'fix', solved: true, hints: { rule: 2 }, failure: { history: 'C:\\a', language: 'java' } };
  const labs = Object.fromEntries(['redis-lock', 'saga#seata-at', 'tcc', 'xa', 'outbox'].map((id) => [id, lab]));
  const saved = { lastLab: 'tcc', incidents: { 'wrong-room': incident, late: incident }, labs, corePath: true };
  const json = JSON.stringify(saved);

  it('opens a complete file unchanged', async () => {
    await folder.write('learning.json', json);
    assert.deepEqual(await open().read(), saved);
    assert.equal(await readFile(folder.path('learning.json'), 'utf8'), json);
  });

  const { corePath: _, ...withoutPath } = saved;
  const older = {
    labs: { tcc: { done: ['idea'], challenges: { twice: { best: 9 } } } },
    incidents: { late: { solved: false } },
  };
  for (const [what, content, expected = saved] of [
    ['a truncation', json.slice(0, -17), withoutPath],
    ['trailing NULs', `${json}\0\0`],
    ['a missing brace', json.replace('"java"}}', '"java"}')],
    ['an extra brace', json.replace('"java"}}', '"java"}}}')],
    ['a merge conflict', `<<<<<<< a\n${JSON.stringify(older)}\n=======\n${JSON.stringify({ ...saved })}\n>>>>>>> b\n`],
    ['an invalid value', json.replace('"corePath":true', '"corePath":null'), withoutPath],
    [
      'an incomplete value',
      '{"incidents":{"a":{"solved":true,"failure":{"history":1}}},"labs":[]}',
      { incidents: { a: { solved: true } }, labs: {} },
    ],
  ]) {
    it(`is repaired and backed up once after ${what}`, async () => {
      await folder.write('learning.json', content);
      const codes = [];
      await Promise.all([1, 2].map(() => open(({ code }) => codes.push(code)).read()));
      assert.deepEqual(await stored(), expected);
      const [backup, ...others] = (await readdir(folder.path(''))).sort();
      assert.deepEqual([codes, others], [['damaged-progress'], ['learning.json']]);
      assert.equal(await readFile(folder.path(backup), 'utf8'), content);
    });
  }

  it('keeps the fields and marks of a newer release until they are replaced', async () => {
    const newer = { card: 'mastered', done: ['a'], predictions: { crash: { sure: true } }, streak: 3 };
    const all = { theme: 'dark', incidents: { late: { step: 'deploy' } }, labs: { tcc: newer, xa: newer } };
    await folder.write('learning.json', `\ufeff${JSON.stringify(all)}`);
    assert.equal((await open().read()).labs.tcc.card, undefined);
    await open().changeLab('xa', () => ({ card: 'known' }));
    assert.deepEqual(await stored(), { ...all, labs: { tcc: newer, xa: { ...newer, card: 'known' } } });
  });

  it('keeps the simultaneous changes of two windows, after a third was killed while saving', async () => {
    await mkdir(folder.path('learning.json.lock'));
    await utimes(folder.path('learning.json.lock'), 0, 0);
    const windows = [open(), open()];
    const steps = Array.from({ length: 20 }, (_, i) => `step-${i}`);
    await Promise.all(steps.map((step, i) => mark(windows[i % 2], step)));
    assert.deepEqual((await stored()).labs.saga.done.sort(), steps.sort());
  });

  it("keeps unsaved changes, and later adds them to another window's", async () => {
    await mkdir(folder.path('learning.json'));
    const errors = [];
    const store = open((error) => errors.push(error.code));
    for (const step of ['a', 'b']) await mark(store, step);
    assert.deepEqual([(await store.read()).labs.saga.done, errors], [['a', 'b'], ['no-progress']]);
    await rm(folder.path('learning.json'), { recursive: true });
    await mark(open(), 'other');
    await store.read();
    assert.deepEqual((await stored()).labs.saga.done, ['other', 'a', 'b']);
  });
});
