import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { describeLab } from '../../../src/course/catalogue.ts';
import { labs } from '../../../src/labs/index.ts';
import { questionIn } from '../../../webview/descriptions/scene-question.ts';

describe('what a scene asks to look at', () => {
  it('is a whole sentence of its text, in both languages, and short enough to stay in sight', async () => {
    for (const lab of labs) {
      for (const { id, text } of (await describeLab(lab)).scenes) {
        for (const words of [text.en, text['zh-cn']]) {
          const asked = questionIn(words);
          const marks = asked.match(/\*\*/g)?.length ?? 0;
          assert.ok(
            marks >= 2 && marks % 2 === 0 && asked.length > 6 && asked.length < 170,
            `${lab.id} ${id}: ${asked}`,
          );
        }
      }
    }
  });
});
