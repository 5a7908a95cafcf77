/** Runs each language's linters and type checkers. */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onExit } from '../setup/cleanup-on-exit.ts';
import type { Check, Problem } from './check.ts';
import { gofmt, goVet } from './go.ts';
import { checkstyle } from './java.ts';
import { mypy, ruff } from './python.ts';

export interface Tool {
  readonly name: string;
  readonly language: string;
  /** The Git pathspec of the files to check. `*` also matches slashes. */
  readonly pathspec: string;
  readonly kind: 'lint' | 'types';
  readonly check: Check;
}

export const tools: readonly Tool[] = [
  { name: 'Checkstyle', language: 'java', pathspec: '*.java', kind: 'lint', check: checkstyle },
  { name: 'Ruff', language: 'python', pathspec: '*.py', kind: 'lint', check: ruff },
  { name: 'mypy', language: 'python', pathspec: 'src/*.py', kind: 'types', check: mypy },
  { name: 'gofmt', language: 'go', pathspec: '*.go', kind: 'lint', check: gofmt },
  { name: 'go vet', language: 'go', pathspec: '*.go', kind: 'lint', check: goVet },
];

/**
 * Runs a tool on files, given by their repository paths.
 * @throws Error if the tool cannot be installed or cannot run.
 */
export async function findProblems(tool: Tool, repository: string, files: readonly string[]): Promise<Problem[]> {
  if (files.length === 0) return [];
  const scratch = realpathSync.native(mkdtempSync(join(tmpdir(), 'lint-')));
  const remove = onExit(() => rmSync(scratch, { recursive: true, force: true }));
  try {
    return await tool.check(files, { repository, scratch });
  } finally {
    await remove();
  }
}
