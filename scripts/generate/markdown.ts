/** Markdown formatting for the generated reference pages. */
import type { Language, Text } from '../../src/common/text/text.ts';
import { table } from './generated-sections.ts';

type Cell = string | Text;

export function code(content: string): string {
  return content.includes('`') ? `\`\` ${content} \`\`` : `\`${content}\``;
}

export function codeList(items: readonly string[], language: Language): string {
  return items.map(code).join(language === 'en' ? ', ' : '、');
}

/** Formats a table in one language, escaping the characters that would end a cell or a row. */
export function localizedTable(head: readonly Cell[], rows: readonly (readonly Cell[])[], language: Language): string {
  const format = (cell: Cell): string =>
    (typeof cell === 'string' ? cell : cell[language]).replaceAll('|', '\\|').replaceAll('\n', '<br>');
  return table(
    head.map(format),
    rows.map((row) => row.map(format)),
  );
}
