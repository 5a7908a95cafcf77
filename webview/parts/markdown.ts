/** The Markdown subset used in lab text: paragraphs, code blocks, `code` and **bold**. Other syntax is shown as is. */
import { html, type TemplateResult } from 'lit';

/** Renders Markdown without interpreting any of it as HTML. */
export function richText(markdown: string): TemplateResult[] {
  // After the split, the code blocks are at the odd indexes.
  return markdown.split(/^```[^\n]*\n([\s\S]*?)^```[ \t]*$/m).flatMap((part, i) => {
    return i % 2 === 1 ? [html`<pre tabindex="0"><code>${part.trimEnd()}</code></pre>`] : paragraphs(part);
  });
}

function paragraphs(markdown: string): TemplateResult[] {
  return markdown
    .split(/\n\s*\n/)
    .filter((paragraph) => paragraph.trim() !== '')
    .map((paragraph) => html`<p>${inline(oneLine(paragraph))}</p>`);
}

/** Joins lines with spaces, except between Chinese characters. */
function oneLine(paragraph: string): string {
  return paragraph
    .trim()
    .replace(/([\u2e80-\uffef])\s*\n\s*(?=[\u2e80-\uffef])/g, '$1')
    .replace(/\s*\n\s*/g, ' ');
}

/** Renders inline Markdown. Supports code spans and bold text, including code spans inside bold text. */
export function inline(text: string): (string | TemplateResult)[] {
  return text.split(/(\*\*.+?\*\*|`[^`]+`)/).flatMap((part) => {
    if (/^\*\*.+\*\*$/.test(part)) return html`<strong>${inline(part.slice(2, -2))}</strong>`;
    if (/^`.+`$/.test(part)) return html`<code>${part.slice(1, -1)}</code>`;
    return withUnits(part);
  });
}

/** Prevents line breaks between a number and its unit. */
function withUnits(text: string): (string | TemplateResult)[] {
  const parts = text.split(/(\b[\d.]{1,8} (?:[nµm]?s|min)\b)/);
  return parts.map((part, i) => (i % 2 === 1 ? html`<span class="quantity">${part}</span>` : part));
}
