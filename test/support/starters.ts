import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commentsIn } from '../../src/course/exercises/comment-language.ts';
import { starterOf } from '../../src/course/exercises/starter-code.ts';
import { labsFolder } from '../../src/platform/package-paths.ts';
import type { Language } from '../../src/protocol/text.ts';

/** A lab's exercise in another language, as a learner gets it. */
export function starter(lab: string, extension: string, language: Language = 'en'): string {
  const file = join(labsFolder, lab, `exercise${extension}`);
  return commentsIn(starterOf(file, labsFolder), language, file);
}

/** Call in a suite: `python3` is Debian's then, to which its packages belong. Other programs stay those that they are. */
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
