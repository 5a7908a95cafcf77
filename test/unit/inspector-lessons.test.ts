import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { remedies } from '../../src/break-my-service/report/remedies.ts';
import { lessonOf } from '../../src/common/inspector/warning-lessons.ts';
import { warningCauses, warningNames } from '../../src/common/protocol/inspector/records.ts';
import { guideFile, parseGuide } from '../../src/course/guides/parse-guide.ts';

describe('lessons linked from Inspector warnings and service findings', () => {
  it('name scenes and headings that exist in both guides', async () => {
    for (const [warning, { lab, scene, heading }] of [
      ...warningNames.map((name) => [name, lessonOf({ name })]),
      ...warningCauses.map((cause) => [cause, lessonOf({ name: 'deadlock', cause })]),
      ...Object.entries(remedies).flatMap(([name, { lesson }]) => (lesson ? [[name, lesson]] : [])),
    ]) {
      for (const language of ['en', 'zh-cn'] as const) {
        const guide = await readFile(new URL(`../../src/labs/${lab}/${guideFile(language)}`, import.meta.url), 'utf8');
        assert.ok(parseGuide(guide, lab).scenes.has(scene), warning);
        if (heading) assert.ok(guide.includes(`### ${heading}\n`), warning);
      }
    }
  });
});
