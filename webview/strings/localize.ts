/** Reduces a table of bilingual text to one language. */
import type { Language, Text } from '../../src/common/text/text.ts';

/** `T` with a string in place of every {@link Text}, including the results of its functions. */
export type Localized<T> = T extends Text
  ? string
  : T extends (...args: infer Args) => infer Result
    ? (...args: Args) => Localized<Result>
    : { readonly [Key in keyof T]: Localized<T[Key]> };

export function localize<T>(table: T, language: Language): Localized<T> {
  const visit = (value: unknown): unknown => {
    if (typeof value === 'function') return (...args: unknown[]) => visit(value(...args));
    if (typeof value !== 'object' || value === null) return value;
    if (language in value) return (value as Text)[language];
    if (Array.isArray(value)) return value.map(visit);
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, visit(one)]));
  };
  return visit(table) as Localized<T>;
}

/**
 * Widens a label table's type to accept any string key. The keys come from a server or a history, so a lookup may
 * return undefined.
 */
export const byName = (labels: Record<string, Text>): Readonly<Record<string, Text>> => labels;
