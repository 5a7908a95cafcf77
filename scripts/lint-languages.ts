/**
 * Lints the Java, Python and Go files, and type-checks the Python source. Exits with code 1 if a tool finds a problem.
 *
 *     node scripts/lint-languages.ts [java|python|go]... [path]... [--only lint|types]
 */
import { existsSync } from 'node:fs';
import { resolve, sep } from 'node:path';
import { parseArgs } from 'node:util';
import { findProblems, tools } from './lint/languages.ts';
import { sourceFiles } from './lint/source-files.ts';
import { endOnSignals } from './setup/cleanup-on-exit.ts';
import { root } from './setup/project-paths.ts';

const { values, positionals } = parseArgs({ allowPositionals: true, options: { only: { type: 'string' } } });
const languages = positionals.filter((word) => tools.some(({ language }) => language === word));
const paths = positionals.filter((word) => !languages.includes(word)).map((path) => resolve(path));
const selected = tools.filter(
  ({ language, kind }) => (languages.length === 0 || languages.includes(language)) && kind === (values.only ?? kind),
);
if (selected.length === 0 || !paths.every((path) => existsSync(path))) {
  console.error('Usage: node scripts/lint-languages.ts [java|python|go]... [existing path]... [--only lint|types]');
  process.exit(2);
}
const isSelected = (file: string): boolean =>
  paths.length === 0 || paths.some((path) => (resolve(root, file) + sep).startsWith(path + sep));

endOnSignals();
for (const tool of selected) {
  try {
    const files = (await sourceFiles(root, tool.pathspec)).filter(isSelected);
    const problems = await findProblems(tool, root, files);
    const lines = new Set(problems.map(({ file, line, message }) => `${file}:${line}: ${message}`));
    for (const line of lines) console.log(line);
    console.log(`${tool.name}: ${lines.size === 0 ? 'passed' : 'failed'} (files: ${files.length})`);
    if (lines.size > 0) process.exitCode = 1;
  } catch (error) {
    console.log(`${tool.name} could not run: ${error instanceof Error ? error.message : error}`);
    process.exitCode = 1;
  }
}
