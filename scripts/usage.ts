/** Validates the arguments of npm scripts. */
import type { Lab } from '../src/course/lab.ts';

/** Prints an npm script's usage message and any valid lab IDs, then exits with code 2. */
export function exitWithUsage(usage: string, labs?: readonly Lab[]): never {
  console.error(`Usage: npm run ${usage}`);
  if (labs) console.error(`Labs: ${labs.map(({ id }) => id).join(', ')}`);
  process.exit(2);
}

/** Parses a positive integer, or exits with the usage message. */
export function countArgument(value: string | undefined, usage: string): number {
  return /^[1-9]\d*$/.test(value ?? '') ? Number(value) : exitWithUsage(usage);
}
