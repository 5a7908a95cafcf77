/** The format of a built-in lab's `lesson.json`. See "Writing a lesson" in docs/internals/extending.md. */
import * as v from 'valibot';
import { exerciseLanguageIds } from '../../common/protocol/exercise-languages.ts';
import { labLesson, sceneLesson } from '../../common/protocol/lab-lesson.ts';
import { bilingual } from '../../common/protocol/text-schema.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';

/** See `excerptOf`. */
const excerpt = v.pipe(v.array(v.string()), v.minLength(1), v.maxLength(3));
const change = v.strictObject({ before: v.optional(excerpt), after: excerpt });
export type Change = v.InferOutput<typeof change>;

const fix = v.strictObject({ text: bilingual, changes: v.record(v.picklist(exerciseLanguageIds), v.array(change)) });
const lessonFile = v.strictObject({
  ...labLesson.entries,
  scenes: v.record(v.string(), v.strictObject({ ...sceneLesson.entries, fix: v.optional(fix) })),
});

/** @throws HumanError 'bad-guide' */
export function parseLesson(json: string, file: string): v.InferOutput<typeof lessonFile> {
  const { success, output, issues } = v.safeParse(v.pipe(v.string(), v.parseJson(), lessonFile), json);
  if (success) return output;
  const problem = `${file}: ${v.getDotPath(issues[0]) ?? 'JSON'}: ${issues[0].message}`;
  throw badLesson(problem, problem);
}

/** Pass both messages without a final period. */
export function badLesson(en: string, zhCn: string): HumanError {
  const next = text("Correct the lab's lesson.json.", '请修改实验的 lesson.json。');
  return new HumanError('bad-guide', text(`${en}.`, `${zhCn}。`), next);
}
