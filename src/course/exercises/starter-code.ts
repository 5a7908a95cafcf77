/**
 * Assembles a Go, Java or Python exercise into one runnable file. The file combines the task description, the lab's
 * code in that language, and shared boilerplate files called "frames". The task description is the first comment in the
 * lab's `exercise.ts`. Frames connect to the servers and implement the protocol. An exercise selects its frames with a
 * line such as `//use redis lock`.
 */
import { readFileSync } from 'node:fs';
import { extname, join } from 'node:path';

interface Syntax {
  readonly comment: string;
  /** Separator between declarations. */
  readonly gap: string;
  /**
   * Returns the file header, which appears between the task description and the code.
   * @param imports sorted import lines
   */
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
    head: (imports) => grouped(partition(imports, /^from/).flat(), /kazoo|psycopg|redis/),
  },
};

/** File extensions of the languages that have starter code, by language name. */
export const starterLanguages = { go: '.go', java: '.java', python: '.py' } as const;

const importLine = /^(?:import|from) .*\n/gm;

/**
 * Returns the starter code with both English and Chinese comments. A file without a `use` directive is returned
 * unchanged.
 * @param file the lab's exercise file, such as `exercise.go`
 * @param labs the folder that contains the built-in labs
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

/** Returns two lists: the lines that do not match the pattern, and the lines that match it. */
function partition(lines: readonly string[], pattern: RegExp): string[][] {
  return [false, true].map((matches) => lines.filter((line) => pattern.test(line) === matches));
}

/** Lists standard library imports, then a blank line, then third-party imports. */
function grouped(imports: readonly string[], library: RegExp): string {
  return partition(imports, library)
    .map((lines) => lines.join('\n'))
    .join('\n\n');
}
