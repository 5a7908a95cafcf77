/**
 * Reads the task of a built-in lab, which is the same in every programming language. The task is the first comment in
 * the lab's `exercise.ts`. Its last line, such as `//rules lock general`, names the files in `frames/rules/` that hold
 * the rules that it shares with other labs. Later comments describe only the TypeScript API.
 */
import { join } from 'node:path';
import { type Language, text } from '../../common/text/text.ts';
import { commentsIn } from './comment-language.ts';
import { readSource, withClientCode } from './starter-client.ts';

const firstComment = /(?:^\/\/.*\n)+/m;
const rulesLine = /^\/\/rules (.+)\n/m;

/** Returns the lab's own part of its task and the shared rules, as plain text. */
function partsOf(file: string, labs: string, language: Language): [own: string, shared: string] {
  const plain = (comment: string): string => commentsIn(comment, language).replace(/^\/\/ ?/gm, '');
  const [comment = ''] = firstComment.exec(readSource(file)) ?? [];
  const shared = (rulesLine.exec(comment)?.[1]?.split(' ') ?? [])
    .map((name) => plain(readSource(join(labs, 'frames', 'rules', `${name}.txt`))))
    .map((rules) => (rules.startsWith('- ') ? rules : `\n${rules}`));
  return [plain(comment.replace(rulesLine, '')).trim(), shared.join('').trim()];
}

/**
 * Returns a lab's complete task as plain text.
 * @param file the lab's `exercise.ts`
 * @param labs the folder that contains the built-in labs
 */
export function taskOf(file: string, labs: string, language: Language): string {
  return partsOf(file, labs, language).join('\n\n');
}

/** Returns the text above and below the starter code. The shared rules go below, so that the code stays in view. */
export function taskAroundCode(file: string, labs: string, language: Language): [above: string, below: string] {
  const [own, shared] = partsOf(file, labs, language);
  const pointer = text('The rules at the end of this file are part of the task.', '文件末尾的规则也是任务的一部分。');
  return [`${own}\n\n${pointer[language]}`, shared];
}

/** Turns text into a comment whose lines start with `mark`. */
export function asComment(lines: string, mark: string): string {
  return lines.replace(/^.*/gm, (line) => (line === '' ? mark : `${mark} ${line}`));
}

/** Returns the TypeScript starter code of a built-in lab, with its complete task. See {@link taskOf}. */
export function typeScriptStarter(file: string, labs: string, language: Language): string {
  const [above, below] = taskAroundCode(file, labs, language);
  const note = text(
    'A process that blocks its event loop for 5 s counts as hung.',
    '进程阻塞事件循环达到 5 s，就会被判为卡死。',
  );
  const code = commentsIn(withClientCode(file), language).replace(firstComment, () => `${asComment(above, '//')}\n`);
  return `${code}\n${asComment(`${below}\n\n${note[language]}`, '//')}\n`;
}
