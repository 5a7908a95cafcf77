/** Formats lists, names and counts for sentences. */
import { type Text, text } from './text.ts';

/** Formats names as a list, such as 'orders, inventory and accounts'. */
export function formatList(names: readonly string[]): Text {
  const [last = '', ...others] = names.toReversed();
  if (others.length === 0) return text(last, last);
  const before = others.toReversed();
  return text(`${before.join(', ')} and ${last}`, `${before.join('、')} 和 ${last}`);
}

/** Adds an article to a process that is named after its role, such as 'coordinator'. 'A' and 'payments-1' get none. */
export function formatProcess(name: string, article: 'the' | 'The' = 'the'): string {
  return /^[a-z]{2,}$/.test(name) ? `${article} ${name}` : name;
}

/** Formats database IDs in English, such as 'the orders database' or 'the orders and accounts databases'. */
export function formatDatabases(ids: readonly string[]): string {
  return `the ${formatList(ids).en} ${ids.length === 1 ? 'database' : 'databases'}`;
}

/** Formats a number of occurrences in English, such as 'once', 'twice' or '3 times'. */
export function formatTimes(count: number): string {
  if (count === 1) return 'once';
  return count === 2 ? 'twice' : `${count} times`;
}
