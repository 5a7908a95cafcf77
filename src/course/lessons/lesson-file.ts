/** The format of a built-in lab's `lesson.json`. See "Writing a lesson" in docs/internals/extending.md. */
import * as v from 'valibot';
import { fix, labLesson, sceneLesson } from '../../common/protocol/lab-lesson.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';

/** See `rangeOf`. */
export const excerpt = v.pipe(v.array(v.string()), v.minLength(1), v.maxLength(3));

/** Excerpts by file, relative to the client's folder. Each language has one file. */
const marks = v.record(v.string(), v.array(excerpt));
export type WrittenMarks = v.InferOutput<typeof marks>;

const lessonFile = v.strictObject({
  ...labLesson.entries,
  scenes: v.record(
    v.string(),
    v.strictObject({
      ...sceneLesson.entries,
      marks: v.optional(marks, {}),
      fix: v.optional(v.strictObject({ text: fix.entries.text, stillFails: fix.entries.stillFails })),
    }),
  ),
  challenges: v.optional(v.record(v.string(), marks)),
});

/** @throws HumanError 'bad-guide' */
export function parseLesson(json: string, file: string): v.InferOutput<typeof lessonFile> {
  return parseLabFile(lessonFile, json, file);
}

/** @throws HumanError 'bad-guide' */
export function parseLabFile<T>(schema: v.GenericSchema<unknown, T>, json: string, file: string): T {
  const { success, output, issues } = v.safeParse(v.pipe(v.string(), v.parseJson(), schema), json);
  if (success) return output;
  const problem = `${file}: ${v.getDotPath(issues[0]) ?? 'JSON'}: ${issues[0].message}`;
  throw badLesson(problem, problem);
}

/** Pass both messages without a final period. */
export function badLesson(en: string, zhCn: string): HumanError {
  const next = text("Correct the lab's lesson.json or reviews.json.", '请修改实验的 lesson.json 或 reviews.json。');
  return new HumanError('bad-guide', text(`${en}.`, `${zhCn}。`), next);
}
