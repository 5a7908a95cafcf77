/** Adapts an exercise's hints and solution to the language of the learner's file. */
import type { ExerciseVariant, LabInfo } from '../protocol/catalogue.ts';
import { exerciseLanguages, languageOfFile } from '../protocol/exercise-languages.ts';
import { type Language, type Text, text } from '../text/text.ts';

type Exercise = LabInfo['exercise'];

const typeScriptBlock = /^```ts\n[\s\S]*?^```[ \t]*$/m;

function variantOf({ languages = [] }: Exercise, file: string): ExerciseVariant | undefined {
  return languages.find(({ language }) => language === languageOfFile(file));
}

/** Returns the solution in the language of the learner's file, or undefined if there is none. */
export function solutionFor(exercise: Exercise, file: string): string | undefined {
  const extension = (path: string): string | undefined => path.toLowerCase().split('.').at(-1);
  const isSameLanguage = languageOfFile(file) === 'typescript' || extension(file) === extension(exercise.solution);
  return isSameLanguage ? exercise.solution : variantOf(exercise, file)?.solution;
}

/** Explains why the learner sees TypeScript instead of their own language. */
export function noSolutionNotice(file: string): Text {
  const language = languageOfFile(file);
  const name = language ? exerciseLanguages[language].name : file.slice(file.lastIndexOf('.'));
  return text(
    `This lab has no ${name} solution, so this code is in TypeScript.`,
    `本实验没有 ${name} 参考答案，因此这里显示 TypeScript 代码。`,
  );
}

/** Returns the hints, with each TypeScript example replaced by the same part of the solution in the file's language. */
export function hintsFor(exercise: Exercise, file: string): Text[] {
  const variant = variantOf(exercise, file);
  const notice = solutionFor(exercise, file) === undefined ? noSolutionNotice(file) : undefined;
  return exercise.hints.map((hint, i) => {
    const example = variant?.examples?.[i];
    const adapted = (language: Language): string =>
      hint[language].replace(typeScriptBlock, (block) => {
        if (example) return `\`\`\`${variant.language}\n${example[language]}\n\`\`\``;
        return notice ? `${block}\n\n${notice[language]}` : block;
      });
    return text(adapted('en'), adapted('zh-cn'));
  });
}
