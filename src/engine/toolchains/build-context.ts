/** What a builder receives, and how it records the command that runs the result. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { commandFile } from '../../common/workspace/programming-languages.ts';

/**
 * Runs a program in the build folder.
 * @throws HumanError if the program is missing or fails.
 */
export type Run = (program: string, ...args: readonly string[]) => Promise<void>;

export interface BuildContext {
  readonly folder: string;
  /** The folder's final location after the build. */
  readonly home: string;
  /** The Python or Java executable used to build and run the program. */
  readonly tool: string;
  readonly run: Run;
  readonly signal: AbortSignal;
}

/** Writes a command line to a command file and returns the file's name. */
export async function writeCommand(
  folder: string,
  argv: readonly string[],
  name: string = commandFile,
): Promise<string> {
  await writeFile(join(folder, name), JSON.stringify(argv));
  return name;
}
