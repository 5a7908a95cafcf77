/**
 * Assembles the project for a Go, Java or Python exercise. The learner's file combines the lab's task with its code in
 * that language. The support file combines shared boilerplate files called "frames", which connect to the servers and
 * implement the protocol. An exercise selects its frames with a line such as `//use redis lock`.
 */
import { extname, join, parse } from 'node:path';
import { languageOfFile, type ProjectLanguage } from '../../common/protocol/exercise-languages.ts';
import { type Language, text } from '../../common/text/text.ts';
import { projectLayouts } from '../../common/workspace/exercise-projects.ts';
import { commentsIn } from './comment-language.ts';
import { projectManifests } from './project-manifests.ts';
import { readSource } from './starter-client.ts';
import { type Fragment, syntaxes } from './starter-syntax.ts';
import { asComment, taskAroundCode } from './task.ts';

export interface StarterProject {
  readonly language: ProjectLanguage;
  /** The contents of the project's files, by '/'-separated relative path. */
  readonly files: ReadonlyMap<string, string>;
}

interface StarterCode {
  readonly language: ProjectLanguage;
  readonly frames: Fragment;
  /** The learner's file without the task, as a lesson shows and runs it. */
  readonly bare: string;
}

const useLine = /\n* *(?:#|\/\/) ?use ([a-z ]+)$/m;
const importLine = /^(?:import|from) .*\n/gm;

/**
 * Returns an exercise's project, or undefined if the file has no `use` line and is therefore complete by itself.
 * @param file the lab's exercise file, such as `exercise.go`
 * @param labs the folder that contains the built-in labs
 * @param comments the language of the comments
 * @param port a complete file that replaces the learner's file. The project gets its libraries and the starter's.
 */
export function starterProject(
  file: string,
  labs: string,
  comments: Language,
  port?: string,
): StarterProject | undefined {
  const starter = starterCode(file, labs, comments);
  if (!starter) return undefined;
  const { language, frames, bare } = starter;
  const [syntax, layout] = [syntaxes[language], projectLayouts[language]];
  const [task, rules] = taskAroundCode(file.replace(/\w+$/, 'ts'), labs, comments);
  const support = parse(layout.support).base;
  const pointer = text(
    `${support} connects to the servers and calls your code. Its comments describe the helpers that you can use.`,
    `${support} 负责连接服务器并调用你的代码，其中的注释说明了可以使用的辅助函数。`,
  );
  const notice = text(
    'Connection and protocol code. You do not need to edit it. To restore this file, delete it and open the exercise.',
    '连接和协议代码，无需修改。要恢复此文件，删除它后重新打开练习即可。',
  );
  const header = asComment(`${task}\n\n${pointer[comments]}`, syntax.comment);
  const code = new Map([
    [layout.exercise, port ?? `${header}\n\n${bare.trimEnd()}${syntax.gap}${asComment(rules, syntax.comment)}\n`],
    [layout.support, `${asComment(notice[comments], syntax.comment)}\n\n${syntax.support(frames)}\n`],
  ]);
  const manifests = projectManifests(language, [bare, ...code.values()].join('\n'), file, labs);
  // The learner's file comes last, so that the project is complete as soon as that file exists.
  return { language, files: new Map([...manifests, ...[...code].reverse()]) };
}

/** Splits a lab's exercise file into the learner's code and its frames. Returns undefined if it has no `use` line. */
export function starterCode(file: string, labs: string, comments: Language): StarterCode | undefined {
  const language = languageOfFile(file);
  if (language === undefined || language === 'typescript') return undefined;
  const source = readSource(file);
  const [, names] = useLine.exec(source) ?? [];
  if (names === undefined) return undefined;
  const syntax = syntaxes[language];
  const frame = (name: string): string =>
    commentsIn(readSource(join(labs, 'frames', name + extname(file))), comments, file);
  const frames = fragmentOf(names.split(' ').map(frame), syntax.gap);
  const own = fragmentOf([commentsIn(source, comments, file).replace(useLine, '')], syntax.gap);
  return { language, frames, bare: `${syntax.exercise(own, frames)}\n` };
}

function fragmentOf(sources: readonly string[], gap: string): Fragment {
  const imports = new Set(sources.flatMap((source) => source.match(importLine) ?? []));
  return {
    imports: [...imports].map((line) => line.trim()).sort(),
    code: sources.map((source) => source.replace(importLine, '').trim()).join(gap),
  };
}
