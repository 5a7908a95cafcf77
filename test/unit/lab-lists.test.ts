import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { guideOf, listings } from '../../scripts/generate/lab-listings.ts';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import { text } from '../../src/common/text/text.ts';
import { catalogueOf } from '../../src/course/catalogue.ts';
import { labs } from '../../src/labs/index.ts';
import { redisLockInfo } from '../support/panel/panel-views.ts';

const another: LabInfo = { ...redisLockInfo, id: 'fair', title: text('Read-write lock in a queue', '排队的读写锁') };

describe('generated lab lists', () => {
  let catalogue: readonly LabInfo[];

  before(async () => {
    catalogue = await catalogueOf(labs);
  });

  for (const [file, content] of Object.entries({
    'package.json': '"command": "distributedLab.start.fair",\n        "title": "%command.start.fair%"',
    'package.nls.json': '"command.start.fair": "Start Read-Write Lock in a Queue"',
    'package.nls.zh-cn.json': '"command.start.fair": "开始实验：排队的读写锁"',
    'README.md': '[Read-write lock in a queue](src/labs/fair/guide.md)',
    'README.zh-cn.md': '[排队的读写锁](src/labs/fair/guide.zh-cn.md)',
    'docs/reference/labs.md': '| [Read-write lock in a queue](../../src/labs/fair/guide.md) |',
    'docs/reference/labs.zh-cn.md': '| [排队的读写锁](../../src/labs/fair/guide.zh-cn.md) |',
  })) {
    it(`${file}: adds a new lab and leaves no trace of a removed lab`, () => {
      const list = listings[file] ?? assert.fail('no generator is registered for this file');
      const before = list(readFileSync(file, 'utf8'), catalogue);
      const more = list(before, [...catalogue, another]);
      assert.ok(more.includes(content));
      assert.equal(list(more, catalogue), before);
    });
  }

  for (const [file, language] of [
    ['docs/reference/labs.md', 'en'],
    ['docs/reference/labs.zh-cn.md', 'zh-cn'],
  ] as const) {
    it(`${file}: the table after the list refers only to existing labs and scenes`, () => {
      const [, content = ''] = readFileSync(file, 'utf8').split('<!-- end of labs -->');
      const rows = [...content.matchAll(/\| \[([^\]]+)\]\(\.\.\/\.\.\/([^)]+)\) · ([^|]+) \|\n/g)];
      assert.equal(rows.length, content.match(/^\| /gm)?.length ? (content.match(/^\| /gm)?.length ?? 0) - 2 : 0);
      for (const [row, title, path, scene] of rows) {
        const lab = catalogue.find((one) => guideOf(one, language) === path);
        assert.equal(title, lab?.title[language], row);
        assert.ok(
          lab?.scenes.some((one) => one.title[language] === scene),
          row,
        );
      }
    });
  }
});
