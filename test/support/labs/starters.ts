import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import type { Language } from '../../../src/common/text/text.ts';
import { projectLayouts } from '../../../src/common/workspace/exercise-projects.ts';
import { starterProject } from '../../../src/course/exercises/starter-code.ts';

/**
 * Writes the project for an exercise source, such as `exercise.go`, into a new subfolder of `parent`.
 * @returns the path of the learner's file
 */
export function writeProject(parent: string, source: string, comments: Language = 'en'): string {
  const project = starterProject(source, labsFolder, comments);
  assert.ok(project, `${source} has no use line.`);
  const folder = mkdtempSync(join(parent, `${project.language}-`));
  for (const [path, content] of project.files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  return join(folder, projectLayouts[project.language].exercise);
}

/** Writes a lab's starter project as the learner receives it, and returns the path of the learner's file. */
export function writeStarter(parent: string, lab: string, extension: string, comments: Language = 'en'): string {
  return writeProject(parent, join(labsFolder, lab, `exercise${extension}`), comments);
}

/**
 * Makes `python3` resolve to Debian's Python, which can import Debian's packages. Other programs are unaffected. Call
 * inside `describe`.
 */
export function withDebiansPython(): void {
  const { PATH = '' } = process.env;
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'dlab-path-'));
    symlinkSync('/usr/bin/python3', join(folder, 'python3'));
    process.env.PATH = `${folder}:${PATH}`;
  });
  after(() => {
    process.env.PATH = PATH;
    rmSync(folder, { recursive: true });
  });
}
