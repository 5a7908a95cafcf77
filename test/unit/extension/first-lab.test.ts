import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { catalogueOf } from '../../../src/course/catalogue.ts';
import { readDocument } from '../../../src/course/documents/read-document.ts';
import { guideFile } from '../../../src/course/guides/parse-guide.ts';
import { headingFragment, withAnchors } from '../../../src/extension/editor/guide-anchors.ts';
import { implementationLine } from '../../../src/extension/editor/implementation-line.ts';
import { fixPassed } from '../../../src/extension/labs/walkthrough.ts';
import { labs } from '../../../src/labs/index.ts';

describe('the walkthrough', () => {
  it('completes the fix step only when a correct client passes a scene that failed', () => {
    const pass = { scene: 'wrong-release', client: 'solution', outcome: 'holds', expected: true } as const;
    const failure = { ...pass, client: 'naive', outcome: 'violated' } as const;
    assert.ok(fixPassed([failure, pass]));
    for (const other of [{ client: 'mine' }, { scene: 'one-at-a-time' }, { outcome: 'aborted' }] as const) {
      assert.ok(!fixPassed([failure, { ...pass, ...other }]));
    }
  });

  it('starts the first lab on the core path in both languages', () => {
    for (const file of ['package.nls.json', 'package.nls.zh-cn.json']) {
      const link = /(?<=command:distributedLab\.startThisLab\?)[^)]+/.exec(readFileSync(file, 'utf8'))?.[0] ?? '';
      assert.deepEqual(JSON.parse(decodeURIComponent(link)), [{ lab: labs[0]?.id, corePath: true }]);
    }
  });
});

describe('the position at which a document opens', () => {
  it('is below the header of every client', async () => {
    for (const { file } of (await catalogueOf(labs)).flatMap(({ clients }) => clients)) {
      const code = readFileSync(join(labsFolder, file), 'utf8');
      assert.ok(implementationLine(code) > 0 || code.split('\n').length < 30, file);
    }
  });

  it('is the heading of any scene, in both languages', async () => {
    for (const { id, scenes } of await catalogueOf(labs)) {
      for (const language of ['en', 'zh-cn'] as const) {
        const guide = withAnchors(await readDocument(join(labsFolder, '..'), `/labs/${id}/${guideFile(language)}`));
        for (const { title } of scenes) {
          const anchor = encodeURIComponent(headingFragment(guide, title[language]));
          assert.ok(/^[\w-]+$/.test(anchor) || guide.includes(`id="${anchor}"`), title[language]);
        }
      }
    }
  });

  it("includes the attributes of a workspace lab's heading", () => {
    assert.equal(headingFragment('# Lab\r\n## Late release {#late}\r\n', 'Late release'), 'late-release-late');
  });
});
