/** Highlights comments, strings, numbers and keywords in TypeScript and JavaScript. Code is never inserted as HTML. */
import tokens from 'js-tokens';
import { html, type TemplateResult } from 'lit';

const keywords = new Set(
  `abstract as async await break case catch class const continue default delete do else export extends false finally for from
  function if implements import in instanceof interface let new null of private protected public readonly return static super
  switch this throw true try type typeof undefined var void while yield`.split(/\s+/),
);

let last: { readonly code: string; readonly lines: readonly TemplateResult[][] } | undefined;

/**
 * Returns the rendered tokens of each line.
 * @param file the file name, which determines the language
 */
export function highlight(file: string, code: string): readonly TemplateResult[][] {
  // Cache the result. The page is redrawn whenever the playhead moves, but usually shows the same file.
  if (last?.code !== code) {
    const whole = code.trimEnd();
    const isScript = /\.[cm]?[jt]s$/i.test(file);
    last = { code, lines: isScript ? split(whole) : whole.split(/\r?\n/).map((line) => (line ? [html`${line}`] : [])) };
  }
  return last.lines;
}

function split(code: string): TemplateResult[][] {
  const lines: TemplateResult[][] = [[]];
  for (const match of code.matchAll(tokens.default)) {
    const { type, value } = tokens.matchToToken(match);
    const kind = type === 'name' && keywords.has(value) ? 'keyword' : type;
    for (const [i, part] of value.split(/\r?\n/).entries()) {
      if (i > 0) lines.push([]);
      if (part !== '')
        lines.at(-1)?.push(coloured.has(kind) ? html`<span class=${`code-${kind}`}>${part}</span>` : html`${part}`);
    }
  }
  return lines;
}

const coloured = new Set(['comment', 'string', 'regex', 'number', 'keyword']);
