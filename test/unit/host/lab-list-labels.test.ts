import assert from 'node:assert/strict';
import { courseLine } from '../../../src/host/views/labels-and-icons.ts';
import { redisLockInfo as lab } from '../../support/panel-views.ts';

describe('a lab in the list of the course', () => {
  const seen = (...scenes: string[]) =>
    courseLine(
      lab,
      scenes.map((scene) => ({ scene, client: 'naive', outcome: 'violated' as const, expected: true })),
    );

  it('says how many of its scenes were seen', () => {
    const [first = '', ...others] = lab.scenes.map(({ id }) => id);
    assert.deepEqual([seen().icon.id, seen().description.en], ['circle-outline', 'redis · 15 min']);
    // With two clients it is one scene still.
    const begun = seen(first, first);
    assert.equal(begun.icon.id, 'circle-filled');
    assert.deepEqual(begun.description, { en: 'redis · 1 of 4 scenes seen', 'zh-cn': 'redis · 已看 1/4 个场景' });
    assert.equal(seen(first, ...others).icon.id, 'pass');
  });
});
