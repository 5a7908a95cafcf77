/** Suggestions for mistyped names. */
import leven from 'leven';
import { type Text, text } from '../../common/text/text.ts';

const maxNameLength = 100;

/** Returns the known name that best matches `typed`, allowing for typos and abbreviations. */
export function nearest(typed: string, known: readonly string[]): string | undefined {
  const bare = (name: string): string => name.toLowerCase().replace(/^-+/, '');
  const word = bare(typed);
  if (word.length < 2 || word.length > maxNameLength) return undefined;
  const distance = (name: string): number => leven(word, bare(name));
  const ranked = known.toSorted((a, b) => distance(a) - distance(b));
  // Allow two edits where possible, because swapping two letters has an edit distance of 2.
  const tolerance = Math.min(word.length - 1, Math.max(2, Math.floor(word.length / 3)));
  return ranked.find((name) => bare(name).includes(word)) ?? ranked.find((name) => distance(name) <= tolerance);
}

/** Suggests the closest known name. If none is close, returns `otherwise` or lists all known names. */
export function suggestion(typed: string, known: readonly string[], otherwise?: Text): Text {
  const name = nearest(typed, known);
  if (name !== undefined) return text(`Did you mean '${name}'?`, `你是不是想输入 '${name}'？`);
  return otherwise ?? text(`Choose from: ${known.join(', ')}.`, `可选：${known.join('、')}。`);
}
