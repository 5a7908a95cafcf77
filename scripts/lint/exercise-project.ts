/** Checks lab code inside a generated exercise project, and maps the problems back to the source files. */
import { globSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join, parse } from 'node:path';
import { projectLayouts } from '../../src/common/workspace/exercise-projects.ts';
import { starterProject } from '../../src/course/exercises/starter-code.ts';
import type { CheckContext, Problem } from './check.ts';
import { isFrame } from './source-files.ts';

/** The frame that every Go project contains unchanged. */
const linesFile = 'src/labs/frames/lines.go';

export interface ProjectProblems {
  readonly located: Problem[];
  /** Problems in code that was generated from other files. They are reported at line 1 of the checked file. */
  readonly elsewhere: Problem[];
}

/**
 * @param file the repository path of a client, a lab's starter code or a frame
 * @param check receives the project's folder and the relative path of the file that contains the code of `file`
 * @throws Error if no exercise project contains the file.
 */
export async function checkInProject(
  file: string,
  { repository, scratch }: CheckContext,
  check: (folder: string, target: string) => Promise<Problem[]>,
): Promise<ProjectProblems> {
  const labs = join(repository, 'src', 'labs');
  const starter = starterFor(file, labs);
  const source = readFileSync(join(repository, file), 'utf8');
  const port = isFrame(file) || parse(file).name === 'exercise' ? undefined : source;
  const project = starter === undefined ? undefined : starterProject(starter, labs, 'en', port);
  if (!project) throw new Error(`No exercise project contains ${file}.`);

  const { exercise, support } = projectLayouts[project.language];
  const target = isFrame(file) ? support : exercise;
  const { files } = project;
  const folder = mkdtempSync(join(scratch, 'project-'));
  for (const [path, content] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }

  const problems: ProjectProblems = { located: [], elsewhere: [] };
  for (const problem of await check(folder, target)) {
    const line = problem.file === target ? sourceLine(source, files.get(target) ?? '', problem.line) : undefined;
    if (problem.file === basename(linesFile)) problems.located.push({ ...problem, file: linesFile });
    else if (line !== undefined) problems.located.push({ ...problem, file, line });
    else {
      const message = `In the generated ${problem.file}, line ${problem.line}: ${problem.message}`;
      problems.elsewhere.push({ file, line: 1, message });
    }
  }
  return problems;
}

/** Returns the starter code of the file's own lab or, for a frame, of the first lab that uses the frame. */
function starterFor(file: string, labs: string): string | undefined {
  const name = `exercise${extname(file)}`;
  if (!isFrame(file)) return join(labs, basename(dirname(file)), name);
  const use = new RegExp(`^ *(?:#|//) ?use .*\\b${parse(file).name}\\b`, 'm');
  return globSync(`*/${name}`, { cwd: labs })
    .sort()
    .map((path) => join(labs, path))
    .find((path) => file === linesFile || use.test(readFileSync(path, 'utf8')));
}

/** Finds a generated line in the source by its text. The nth occurrence of a text maps to its nth occurrence. */
function sourceLine(source: string, generated: string, line: number): number | undefined {
  const linesOf = (code: string): string[] => code.split('\n').map((text) => text.trim().replace(/^import /, ''));
  const upToLine = linesOf(generated).slice(0, line);
  const isSame = (text: string): boolean => text === upToLine.at(-1);
  const matches = linesOf(source).flatMap((text, index) => (isSame(text) ? [index + 1] : []));
  return matches[upToLine.filter(isSame).length - 1];
}
