import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { guideOf, listings } from '../../scripts/generate/lab-listings.ts';
import { catalogueOf } from '../../src/course/catalogue.ts';
import { labs } from '../../src/labs/index.ts';
import type { LabInfo } from '../../src/protocol/catalogue.ts';
import { text } from '../../src/protocol/text.ts';
import { redisLockInfo } from '../support/panel-views.ts';

const another: LabInfo = { ...redisLockInfo, id: 'fair', title: text('Read-write lock in a queue', '排队的读写锁') };

describe('the lists of labs', () => {
  let catalogue: readonly LabInfo[];

  before(async () => {
    catalogue = await catalogueOf(labs);
  });

  for (const [file, said] of Object.entries({
    'package.json': '"command": "distributedLab.start.fair",\n        "title": "%command.start.fair%"',
    'package.nls.json': '"command.start.fair": "Start Read-Write Lock in a Queue"',
    'package.nls.zh-cn.json': '"command.start.fair": "开始实验：排队的读写锁"',
    'README.md': '[Read-write lock in a queue](src/labs/fair/guide.md)',
    'README.zh-cn.md': '[排队的读写锁](src/labs/fair/guide.zh-cn.md)',
    'docs/labs.md': '| [Read-write lock in a queue](../src/labs/fair/guide.md) |',
    'docs/labs.zh-cn.md': '| [排队的读写锁](../src/labs/fair/guide.zh-cn.md) |',
  })) {
    it(`in ${file} take in a new lab, and keep nothing of one that is gone`, () => {
      const list = listings[file] ?? assert.fail('It is not written.');
      const before = list(readFileSync(file, 'utf8'), catalogue);
      const more = list(before, [...catalogue, another]);
      assert.ok(more.includes(said));
      assert.equal(list(more, catalogue), before);
    });
  }

  for (const [file, language] of [
    ['docs/labs.md', 'en'],
    ['docs/labs.zh-cn.md', 'zh-cn'],
  ] as const) {
    it(`are followed by what is often said, with scenes that there are, in ${file}`, () => {
      const [, said = ''] = readFileSync(file, 'utf8').split('<!-- end of labs -->');
      const rows = [...said.matchAll(/\| \[([^\]]+)\]\(\.\.\/([^)]+)\) · ([^|]+) \|\n/g)];
      assert.equal(rows.length, said.match(/^\| /gm)?.length ? (said.match(/^\| /gm)?.length ?? 0) - 2 : 0);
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
