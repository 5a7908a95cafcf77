/**
 * Where a lab's TypeScript starter code is the same as one of its clients, `exercise.ts` ends with a re-export of that
 * client, and the learner gets the client's code in its place. Comments on the client's exports describe its flaw, so
 * they are left out. So is each comment that starts with the words of an `//omit` line.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { commentLine, readTranslations } from '../documents/translate-comments.ts';

const reExport = /^((?:\/\/omit .+\n)*)export (?:\*|\{ default \}) from '\.\/([\w-]+\.ts)';\n/m;
const importLines = /^(?:import .*\n)+\n/;
const exportComment = /^\/\*\* .*\n(?=export |const lock\b)/gm;

export const readSource = (file: string): string => readFileSync(file, 'utf8').replaceAll('\r\n', '\n');

/** Returns a lab's `exercise.ts` as one self-contained file, with its comments in both languages. */
export function withClientCode(file: string): string {
  const source = readSource(file);
  const [line, omitLines = '', name = ''] = reExport.exec(source) ?? [];
  if (line === undefined) return source;
  const omitted = omitLines.match(/(?<=^\/\/omit ).+/gm) ?? [];
  const chinese = readTranslations(dirname(file));
  const client = readSource(join(dirname(file), name));
  const [imports = ''] = importLines.exec(client) ?? [];
  const code = client
    .slice(imports.length)
    .replace(exportComment, '')
    .replace(/^export (?=interface )/gm, '')
    .replace(new RegExp(`${commentLine.source}\n`, 'gm'), (english, begin: string, comment: string, end = '') =>
      omitted.some((words) => comment.startsWith(words))
        ? ''
        : `${english}${begin.trimEnd()}zh-cn ${chinese.get(comment) ?? comment}${end}\n`,
    );
  return imports + source.replace(line, () => code);
}
