/**
 * The comments of an exercise in one language. Its code is one file with both: a comment that begins with `zh-cn`, right
 * behind its mark, is the Chinese of the one above it.
 */
import type { Language } from '../../protocol/text.ts';

/** How a line of comment begins, by the file's name. */
function markOf(file: string): string {
  return file.endsWith('.py') ? '#' : String.raw`\/\/|\/\*\*`;
}

/** @param file whose `source` it is: its name tells how comments begin */
export function commentsIn(source: string, language: Language, file = 'exercise.ts'): string {
  const mark = markOf(file);
  const chinese = String.raw`^[ \t]*(?:${mark})zh-cn.*\n`;
  const any = String.raw`^[ \t]*(?:${mark})(?!zh-cn).*\n`;
  if (language === 'en') return source.replace(new RegExp(chinese, 'gm'), '');
  return source.replace(new RegExp(`(?:${any})+((?:${chinese})+)`, 'gm'), (_, own: string) =>
    own.replace(new RegExp(String.raw`^([ \t]*(?:${mark}))zh-cn`, 'gm'), '$1'),
  );
}
