import { relative } from 'node:path';
import { labsFolder, typesFolder } from '../../common/platform/package-paths.ts';
import { isExerciseLanguage } from '../../common/protocol/exercise-languages.ts';
import { text } from '../../common/text/text.ts';
import { ensureExercise } from '../../course/exercises/create-exercise.ts';
import { migrateWorkspace } from '../../course/exercises/migrate-workspace.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { allLabs, knownLab } from '../find-labs.ts';
import { printResult, warn } from '../output/output.ts';

/** `dlab exercise <lab>` */
export async function exercise({ values, positionals: [id = ''] }: Arguments<'exercise'>): Promise<number> {
  const chosen = isExerciseLanguage(values.language) ? values.language : undefined;
  const { info } = knownLab(await allLabs(), id);
  const given = { labs: labsFolder, types: typesFolder, language };
  await migrateWorkspace(process.cwd(), warn);
  const { file, created } = await ensureExercise(process.cwd(), info, given, chosen);
  const path = relative(process.cwd(), file);
  const outcome = created
    ? text(`Created the exercise ${path}.`, `已创建练习 ${path}。`)
    : text(`${path} already exists and was not changed.`, `${path} 已经存在，内容没有改动。`);
  const introduction = info.exercise.text[language].replace(/\*\*/g, '');
  const task = info.exercise.task ? `${introduction}\n\n${info.exercise.task[language]}` : introduction;
  printResult({ lab: id, file, created, task }, [
    outcome[language],
    ...task.split(/\r?\n/),
    ...(info.exercise.task ? [''] : []),
    text('Edit the file, then run:', '修改文件后运行：')[language],
    `  dlab run ${id} --client ${path}`,
  ]);
  return 0;
}
