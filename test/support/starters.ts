import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commentsIn } from '../../src/course/exercises/comment-language.ts';
import { starterOf } from '../../src/course/exercises/starter-code.ts';
import { labsFolder } from '../../src/platform/package-paths.ts';
import type { Language } from '../../src/protocol/text.ts';

/** Returns a lab's starter code in another programming language, as the learner receives it. */
export function starter(lab: string, extension: string, language: Language = 'en'): string {
  const file = join(labsFolder, lab, `exercise${extension}`);
  return commentsIn(starterOf(file, labsFolder), language, file);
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
