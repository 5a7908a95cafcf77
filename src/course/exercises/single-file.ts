/** Writes a project's starter code as one self-contained file, such as `.distributed-lab/redis-lock.py`, for scripts. */
import { existsSync } from 'node:fs';
import { extname, join, resolve } from 'node:path';
import { createFile } from '../../common/platform/files/write-atomically.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { ProjectLanguage } from '../../common/protocol/exercise-languages.ts';
import { type Language, text } from '../../common/text/text.ts';
import { exerciseFolder } from '../../common/workspace/exercise-paths.ts';
import { projectLayouts, projectOf } from '../../common/workspace/exercise-projects.ts';
import { withChecksum } from '../../common/workspace/single-file-starter.ts';
import type { ExerciseSources } from './create-exercise.ts';
import { type StarterProject, starterProject } from './starter-code.ts';
import { syntaxes } from './starter-syntax.ts';
import { checkInside } from './workspace-boundary.ts';

/**
 * Does nothing if the single file exists, or if `exercise` is not part of a project.
 * @param exercise the absolute path of the learner's file
 * @throws HumanError 'outside-workspace', or a file system error.
 */
export async function ensureSingleFile(
  workspace: string,
  lab: LabInfo,
  exercise: string,
  { labs, language }: ExerciseSources,
): Promise<void> {
  const extension = extname(exercise);
  const file = join(exerciseFolder(workspace), lab.id + extension);
  if (!projectOf(exercise) || existsSync(file)) return;
  const project = starterProject(resolve(labs, lab.exercise.file.replace(/\.ts$/, extension)), labs, language);
  if (!project) return;
  await checkInside(workspace, file);
  await createFile(file, singleFileOf(project, lab.id, language));
}

export function singleFileOf({ language, files }: StarterProject, lab: string, comments: Language): string {
  const { comment } = syntaxes[language];
  const { exercise } = projectLayouts[language];
  const [task, own] = splitHeader(files.get(exercise) ?? '');
  const others = [...files].filter(([name]) => name !== exercise && extname(name) === extname(exercise));
  const frames = others.map(([, source]) => splitHeader(source)[1]);
  const path = `${language}/${lab}/${exercise}`;
  const notice = text(
    `This is the exercise as one file, for scripts. To solve it, edit ${path} instead.\nWhile this file is unchanged, dlab runs that project. If you change this file, dlab runs this file.`,
    `这是供脚本使用的单文件练习。做练习时请修改 ${path}。\n本文件未改动时，dlab 运行该项目；改动后则运行本文件。`,
  )[comments].replace(/^/gm, `${comment} `);
  // The header's last paragraph points to the support file.
  const header = task.slice(0, task.lastIndexOf(`\n${comment}\n`));
  return withChecksum(`${notice}\n\n${header}\n\n${merge[language](own, ...frames).trim()}\n`, comment);
}

/** Returns a file's first comment and its code. */
function splitHeader(source: string): [string, string] {
  const end = source.indexOf('\n\n');
  return [source.slice(0, end), source.slice(end + 2)];
}

/** Returns the distinct matches in all sources, one per line. */
function linesOf(pattern: RegExp, ...sources: readonly string[]): string {
  return [...new Set(sources.flatMap((source) => source.match(pattern) ?? []))].sort().join('');
}

const merge: Readonly<Record<ProjectLanguage, (own: string, ...frames: string[]) => string>> = {
  go(...sources) {
    const head = /^package main\n+(?:import \([^)]*\))?/;
    const imports = linesOf(/^\t.*\n/gm, ...sources.map((source) => head.exec(source)?.[0] ?? ''));
    const [own, ...frames] = sources.map((source) => source.replace(head, '').trim());
    // The line directive keeps commands from being attributed to the support code.
    return `package main\n\nimport (\n${imports})\n\n${own}\n\n//line ${projectLayouts.go.support}:1\n\n${frames.join('\n\n')}`;
  },
  java(own, frames) {
    const code = (source: string): string => source.replace(/^(?:package|import) .*\n/gm, '').trim();
    const members = code(frames).split('\n').slice(1, -1).join('\n');
    const imports = linesOf(/^import (?!static exercise\.).*\n/gm, own, frames);
    // The frames come first, because static fields are initialized in order.
    return `${imports}\n${code(own).replace(/^class .*\n/m, (line) => `${line}${members}\n\n`)}`;
  },
  python(own, frames) {
    const code = (source: string): string =>
      source.replace(/^(?:import|from) .*\n|^__tracebackhide__ = True\n/gm, '').trim();
    return `${linesOf(/^(?:import|from(?! lab )) .*\n/gm, own, frames)}\n\n${code(frames)}\n\n\n${code(own)}`;
  },
};
