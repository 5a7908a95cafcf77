/** Turns a scene's fix into a short document, so that the editor can show it without the rest of the solution. */
import type { FixDiff } from '../../common/protocol/lab-lesson.ts';
import { type Language, text } from '../../common/text/text.ts';

const note = text(
  'Only the lines of the fix. Click a command in the panel to open the complete code.',
  '这里只有修复涉及的几行。点击面板中的命令可以打开完整代码。',
);

/** `added` has the zero-based numbers of the lines that the fix adds. */
export function fixExcerpt({ language, hunks }: FixDiff, comments: Language): { code: string; added: number[] } {
  const mark = language === 'python' ? '#' : '//';
  const lines = hunks[comments]
    .flatMap(({ lines }, i) => [` ${mark} ${i === 0 ? note[comments] : '…'}`, ' ', ...lines, ' '])
    .filter((line) => !line.startsWith('-'));
  return {
    code: lines.map((line) => line.slice(1)).join('\n'),
    added: lines.flatMap((line, i) => (line.startsWith('+') ? i : [])),
  };
}
