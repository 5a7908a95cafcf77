/** Words as HTML has them, between tags and in attributes. */
export function escapeHtml(words: string): string {
  return words.replace(/[&<>"]/g, (c) => `&#${c.charCodeAt(0)};`);
}
