/** The programming languages in which an exercise can be written. */

export const exerciseLanguages = {
  typescript: { name: 'TypeScript', extension: '.ts' },
  java: { name: 'Java', extension: '.java' },
  python: { name: 'Python', extension: '.py' },
  go: { name: 'Go', extension: '.go' },
} as const;
export type ExerciseLanguage = keyof typeof exerciseLanguages;

export const exerciseLanguageIds = Object.keys(exerciseLanguages) as readonly ExerciseLanguage[];

/** The languages whose exercises are projects with their own folder. */
export const projectLanguages = ['java', 'python', 'go'] as const satisfies readonly ExerciseLanguage[];
export type ProjectLanguage = (typeof projectLanguages)[number];

export function isExerciseLanguage(value: unknown): value is ExerciseLanguage {
  return exerciseLanguageIds.some((id) => id === value);
}

/** Returns the name that a TypeScript file has in another language. */
export function fileIn(language: ExerciseLanguage, file: string): string {
  return file.replace(/\.ts$/, exerciseLanguages[language].extension);
}

/** Returns a file's language, or undefined if exercises are not offered in that language. */
export function languageOfFile(file: string): ExerciseLanguage | undefined {
  return exerciseLanguageIds.find((id) => file.toLowerCase().endsWith(exerciseLanguages[id].extension));
}
