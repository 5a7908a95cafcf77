import assert from 'node:assert/strict';
import { courseLine } from '../../../src/extension/views/labels-and-icons.ts';
import { redisLockInfo as lab } from '../../support/panel-views.ts';

describe('a lab in the course list', () => {
  const seen = (...scenes: string[]) =>
    courseLine(
      lab,
      scenes.map((scene) => ({ scene, client: 'naive', outcome: 'violated' as const, expected: true })),
    );

  it('shows how many of its scenes have been run', () => {
    const [first = '', ...others] = lab.scenes.map(({ id }) => id);
    assert.deepEqual([seen().icon.id, seen().description.en], ['circle-outline', 'redis · 15 min']);
    // A scene must be counted only once, even if it has two results.
    const begun = seen(first, first);
    assert.equal(begun.icon.id, 'circle-filled');
    assert.deepEqual(begun.description, { en: 'redis · 1/4 scenes run', 'zh-cn': 'redis · 已运行 1/4 个场景' });
    assert.equal(seen(first, ...others).icon.id, 'pass');
  });
});
