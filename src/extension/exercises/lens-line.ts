import type { ExerciseLanguage } from '../../common/protocol/exercise-languages.ts';

const entryPoints: Readonly<Record<ExerciseLanguage, RegExp>> = {
  typescript: /^\s*export\s+default\b|^\s*export\s*\{[^}]*\bas\s+default\b/,
  java: /^(?:\w+ +)*class\s/,
  python: /^(?:async def|def|class)\s/,
  go: /^func\s/,
};

/**
 * Returns the zero-based line for an exercise's code lenses: the default export in TypeScript, and the first class or
 * function in other languages. Returns 0 if there is no such line.
 */
export function lensLine(code: string, language: ExerciseLanguage = 'typescript'): number {
  const at = code.split('\n').findIndex((line) => entryPoints[language].test(line));
  return Math.max(0, at);
}
