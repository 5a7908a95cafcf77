import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { describeLab } from '../../../src/course/catalogue.ts';
import { labs } from '../../../src/labs/index.ts';
import { questionIn } from '../../../webview/descriptions/scene-question.ts';

describe("a scene's highlighted sentence", () => {
  it('contains bold text and is short enough to stay visible, in both languages', async () => {
    for (const lab of labs) {
      for (const { id, text } of (await describeLab(lab)).scenes) {
        for (const paragraph of [text.en, text['zh-cn']]) {
          const sentence = questionIn(paragraph);
          const marks = sentence.match(/\*\*/g)?.length ?? 0;
          assert.ok(
            marks >= 2 && marks % 2 === 0 && sentence.length > 6 && sentence.length < 170,
            `${lab.id} ${id}: ${sentence}`,
          );
        }
      }
    }
  });
});
