/** The interface that every linter and type checker implements. */
import { CommandFailed, type RunOptions, run } from '../setup/run-command.ts';

export interface Problem {
  /** The path relative to the repository, with forward slashes. */
  readonly file: string;
  readonly line: number;
  readonly message: string;
}

export interface CheckContext {
  readonly repository: string;
  /** An empty folder that is deleted after the check. */
  readonly scratch: string;
}

/**
 * Checks a nonempty list of files, given by their repository paths.
 * @throws CommandFailed if the tool fails without reporting a problem in a file.
 */
export type Check = (files: readonly string[], context: CheckContext) => Promise<Problem[]>;

/** Parses the lines of a tool's output that have the form `file:line: message` or `file:line:column: message`. */
export function parseProblems(output: string): Problem[] {
  return Array.from(
    output.matchAll(/^(?:\[ERROR\] |vet(?:\.exe)?: )?(?:\.[\\/])?(\S.*?\.(?:go|java|py)):(\d+)(?::\d+)?: (.*)$/gm),
    ([, file = '', line, message = '']) => ({ file: file.replaceAll('\\', '/'), line: Number(line), message }),
  );
}

/**
 * Runs a tool and returns the problems in its output.
 * @throws CommandFailed if the tool fails without reporting a problem, so that a broken tool never passes the check.
 */
export async function runTool(
  command: string,
  args: readonly string[],
  options: RunOptions,
  parse: (output: string) => Problem[] = parseProblems,
): Promise<Problem[]> {
  try {
    return parse(await run(command, args, { limit: 10 * 60_000, ...options }));
  } catch (error) {
    const problems = error instanceof CommandFailed ? parse(error.output) : [];
    if (problems.length === 0) throw error;
    return problems;
  }
}
