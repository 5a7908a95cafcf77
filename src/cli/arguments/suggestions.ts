/** Suggestions for mistyped names. */
import leven from 'leven';
import { type Text, text } from '../../protocol/text.ts';

const maxNameLength = 100;

/** The known name that `typed` most likely stands for: a near miss or an abbreviation. */
export function nearest(typed: string, known: readonly string[]): string | undefined {
  const bare = (name: string): string => name.toLowerCase().replace(/^-+/, '');
  const word = bare(typed);
  if (word.length < 2 || word.length > maxNameLength) return undefined;
  const distance = (name: string): number => leven(word, bare(name));
  const ranked = known.toSorted((a, b) => distance(a) - distance(b));
  // Two swapped letters count as two edits.
  const tolerance = Math.min(word.length - 1, Math.max(2, Math.floor(word.length / 3)));
  return ranked.find((name) => bare(name).includes(word)) ?? ranked.find((name) => distance(name) <= tolerance);
}

/** The next step after an unknown name: the nearest known one, else `otherwise`, else the list of all. */
export function suggestion(typed: string, known: readonly string[], otherwise?: Text): Text {
  const name = nearest(typed, known);
  if (name !== undefined) return text(`Did you mean '${name}'?`, `你是不是想输入 '${name}'？`);
  return otherwise ?? text(`Choose from: ${known.join(', ')}.`, `可选：${known.join('、')}。`);
}
