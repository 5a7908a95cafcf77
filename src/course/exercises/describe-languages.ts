/** Finds a lab's starter code, solutions and clients in languages other than TypeScript. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeSource } from '../../common/platform/files/text-encoding.ts';
import { labsFolder } from '../../common/platform/package-paths.ts';
import type { ExerciseVariant } from '../../common/protocol/catalogue.ts';
import { fileIn, type ProjectLanguage, projectLanguages } from '../../common/protocol/exercise-languages.ts';
import type { Ports } from '../../common/protocol/lab-lesson.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Lab } from '../lab.ts';
import { findClient } from '../lookup.ts';
import { hintCode } from './solution-code.ts';

/**
 * @param exercise the lab's TypeScript files, as absolute paths or relative to the labs folder
 * @param hints the number of hints in the guide
 */
export async function describeLanguages(
  exercise: { readonly file: string; readonly solution: string },
  hints: number,
): Promise<ExerciseVariant[]> {
  const variants: ExerciseVariant[] = [];
  for (const language of projectLanguages) {
    const [starter, solution] = [exercise.file, exercise.solution].map((file) => existingIn(language, file));
    if (starter)
      variants.push({ language, ...(solution && { solution, examples: await examplesIn(solution, hints) }) });
  }
  return variants;
}

/** Returns a built-in client's ports. A language without a solution has none. */
export function portsOf(lab: Lab, client: string): Ports {
  const { ported } = findClient(lab, client);
  const languages = projectLanguages.filter(
    (one) => lab.folder === undefined && existingIn(one, lab.exercise.solution),
  );
  return Object.fromEntries(languages.map((one) => [one, existingIn(one, ported)]).filter(([, file]) => file));
}

function existingIn(language: ProjectLanguage, file: string): string | undefined {
  const name = fileIn(language, file);
  return name !== file && existsSync(resolve(labsFolder, name)) ? name : undefined;
}

async function examplesIn(solution: string, hints: number): Promise<(Text | null)[]> {
  const source = decodeSource(await readUserFile(resolve(labsFolder, solution))).replaceAll('\r\n', '\n');
  return Array.from({ length: hints }, (_, i) => {
    const en = hintCode(source, i + 1, 'en', solution);
    return en === undefined ? null : text(en, hintCode(source, i + 1, 'zh-cn', solution) ?? en);
  });
}
