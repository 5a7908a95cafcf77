/**
 * Selects either the English or the Chinese comments in an exercise. In the source file, each Chinese comment follows
 * the English original and starts with a tag such as `//zh-cn` or `// zh-cn`.
 */
import type { Language } from '../../common/text/text.ts';

/** Returns the pattern that starts a comment in the file's programming language. */
function markOf(file: string): string {
  return file.endsWith('.py') ? '#' : String.raw`\/\/|\/\*\*`;
}

/** @param file the source's file name, which determines the comment syntax */
export function commentsIn(source: string, language: Language, file = 'exercise.ts'): string {
  const mark = markOf(file);
  const chinese = String.raw`^[ \t]*(?:${mark}) ?zh-cn.*\n`;
  const any = String.raw`^[ \t]*(?:${mark})(?! ?zh-cn).*\n`;
  if (language === 'en') return source.replace(new RegExp(chinese, 'gm'), '');
  return source.replace(new RegExp(`(?:${any})+((?:${chinese})+)`, 'gm'), (_, own: string) =>
    own.replace(new RegExp(String.raw`^([ \t]*(?:${mark})) ?zh-cn`, 'gm'), '$1'),
  );
}
