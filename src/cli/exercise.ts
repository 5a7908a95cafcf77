import { relative } from 'node:path';
import { putExercise } from '../exercises/put.ts';
import { starterLanguages } from '../exercises/starter.ts';
import { labsFolder, typesFolder } from '../paths.ts';
import { text } from '../protocol/text.ts';
import { parse } from './arguments.ts';
import { allLabs, knownLab } from './labs.ts';
import { language, wrongUse } from './usage.ts';

/**
 * `dlab exercise <lab>`: puts the lab's exercise into the current folder; a file that is there stays as it is.
 * `--language python` has it in that language. 0 when the exercise is there, 2 when there is no such lab or language, or a link
 * leads out of the folder.
 */
export async function exercise(args: string[]): Promise<number> {
  const { values, positionals } = parse(args, { language: { type: 'string' } }, ['<lab>']);
  const extension = values.language === undefined ? undefined : extensionOf(values.language);
  const lab = knownLab(await allLabs(), positionals[0] ?? '');
  const given = { labs: labsFolder, types: typesFolder, language };
  const { file, created } = await putExercise(process.cwd(), lab, given, extension);
  const path = relative(process.cwd(), file);
  const words = created
    ? text(`Your exercise is ${path}.`, `练习已放在 ${path}。`)
    : text(`${path} was there already; it stays as it is.`, `${path} 已经存在，内容没有改动。`);
  const task = lab.exercise.text[language].replace(/\*\*/g, '');
  const next = text('Change it, then run', '改好以后运行')[language];
  process.stdout.write(`${words[language]}\n${task}\n${next}\n  dlab run ${lab.id} --client ${path}\n`);
  return 0;
}

/** By the names that people call languages by. */
const extensions: Readonly<Record<string, string>> = { ...starterLanguages, typescript: '.ts' };

function extensionOf(name: string): string {
  const extension = extensions[name.toLowerCase()];
  if (extension !== undefined) return extension;
  const known = Object.keys(extensions).join(', ');
  throw wrongUse(
    text(`There is no exercise in '${name}', only in: ${known}.`, `没有“${name}”的练习，只有：${known}。`),
  );
}
