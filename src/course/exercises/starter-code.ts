/**
 * An exercise in Go, Java or Python, as one file that runs. It is made of the task, which is the first comment of the lab's
 * `exercise.ts`; of the lab's own code in that language; and of the frames that a line `//use redis lock` names there, which
 * connect and speak the protocol, and are the same in all labs.
 */
import { readFileSync } from 'node:fs';
import { extname, join } from 'node:path';

interface Syntax {
  readonly comment: string;
  /** Between two declarations. */
  readonly gap: string;
  /** What stands between the task and the code. @param imports a line each, sorted */
  head(imports: readonly string[]): string;
}

const syntaxes: Readonly<Record<string, Syntax>> = {
  '.go': {
    comment: '//',
    gap: '\n\n',
    head: (imports) => `package main\n\nimport (\n${grouped(imports, /\./).replaceAll('import ', '\t')}\n)`,
  },
  '.java': { comment: '//', gap: '\n\n', head: (imports) => imports.join('\n') },
  '.py': {
    comment: '#',
    gap: '\n\n\n',
    head: (imports) => grouped(lastly(imports, /^from/).flat(), /kazoo|psycopg|redis/),
  },
};

/** The extension of each language that exercises are given in, by the name that people call it by. */
export const starterLanguages = { go: '.go', java: '.java', python: '.py' } as const;

const importLine = /^(?:import|from) .*\n/gm;

/**
 * With the comments of both languages. A file that uses no frame is whole as it is.
 * @param file the lab's `exercise.go`
 * @param labs the folder of our labs
 */
export function starterOf(file: string, labs: string): string {
  const extension = extname(file);
  const own = read(file);
  const syntax = syntaxes[extension];
  const [line, indent = '', names = ''] = /^( *)(?:#|\/\/)use ([a-z ]+)$/m.exec(own) ?? [];
  if (!syntax || line === undefined) return own;
  const frames = names.split(' ').map((name) => read(join(labs, 'frames', `${name}${extension}`)));
  const imports = new Set([own, ...frames].flatMap((source) => source.match(importLine) ?? []));
  const framed = frames
    .map(codeOf)
    .join(syntax.gap)
    .replace(/^(?=.)/gm, indent);
  const [task = ''] = /(?:^\/\/.*\n)+/m.exec(read(file.replace(/\w+$/, 'ts'))) ?? [];
  const head = syntax.head([...imports].map((one) => one.trim()).sort());
  return `${task.replace(/^\/\//gm, syntax.comment)}\n${head}${syntax.gap}${codeOf(own).replace(line, () => framed)}\n`;
}

const read = (file: string): string => readFileSync(file, 'utf8');
const codeOf = (source: string): string => source.replace(importLine, '').trim();

/** The other lines, and those that match. */
function lastly(lines: readonly string[], pattern: RegExp): string[][] {
  return [false, true].map((matches) => lines.filter((line) => pattern.test(line) === matches));
}

/** The language's own, an empty line, then libraries. */
function grouped(imports: readonly string[], library: RegExp): string {
  return lastly(imports, library)
    .map((lines) => lines.join('\n'))
    .join('\n\n');
}
