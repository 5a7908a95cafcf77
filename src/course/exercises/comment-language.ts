/**
 * Selects either the English or the Chinese comments in an exercise or a sample. In the source file, each Chinese
 * comment follows the English original and starts with a tag such as `//zh-cn` or `// zh-cn`. A tagged comment after a
 * string translates that string: `stock: 'stock', // zh-cn '库存'`.
 */
import type { Language } from '../../common/text/text.ts';

/** Returns the pattern that starts a comment in the file's programming language. */
function markOf(file: string): string {
  if (/\.(py|ya?ml|properties)$/.test(file)) return '#';
  if (file.endsWith('.sql')) return '--';
  return file.endsWith('.xml') ? '<!--' : String.raw`\/\/|\/\*\*`;
}

const translatedString = /('[^'\n]*')([,;]?) \/\/ ?zh-cn ('[^'\n]*')$/gm;

/** @param file the source's file name, which determines the comment syntax */
export function commentsIn(source: string, language: Language, file = 'exercise.ts'): string {
  const mark = markOf(file);
  const chinese = String.raw`^[ \t]*(?:${mark}) ?zh-cn.*\n`;
  const any = String.raw`^[ \t]*(?:${mark})(?! ?zh-cn).*\n`;
  const code = source.replace(translatedString, language === 'en' ? '$1$2' : '$3$2');
  if (language === 'en') return code.replace(new RegExp(chinese, 'gm'), '');
  return code.replace(new RegExp(`(?:${any})+((?:${chinese})+)`, 'gm'), (_, own: string) =>
    own.replace(new RegExp(String.raw`^([ \t]*(?:${mark})) ?zh-cn`, 'gm'), '$1'),
  );
}
