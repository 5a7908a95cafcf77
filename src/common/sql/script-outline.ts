/** Lists the tables that a dump or migration creates and uses. Names are lowercase and have no schema. */
import { splitScript } from './script.ts';

export interface ScriptOutline {
  readonly database: string | undefined;
  readonly creates: readonly string[];
  readonly fills: readonly string[];
  /** The tables that are altered but not created. */
  readonly alters: readonly string[];
  /** The tables that are filled or referenced but not created. */
  readonly needs: readonly string[];
  readonly hasRoutines: boolean;
}

export function outlineOf(...script: Parameters<typeof splitScript>): ScriptOutline {
  // A dump can have a statement for each row, so no values are kept.
  const distinct = new Set<string>();
  let definitions = '';
  for (const { head, sql } of splitScript(...script)) {
    distinct.add(/^(?:INSERT|REPLACE) .*?\bVALUES\b/i.exec(head)?.[0] ?? head);
    if (/^(?:CREATE|ALTER) /i.test(head)) definitions += `${sql}\n`;
  }
  const heads = [...distinct].join('\n');
  const after = (words: string, sql = heads): string[] => {
    const matches = sql.matchAll(new RegExp(`${words}\\s+(?:[\`"\\w-]+\\.)?[\`"]?([\\w-]+)`, 'gim'));
    return [...new Set(Array.from(matches, ([, name = '']) => name.toLowerCase()))];
  };
  const creates = after('^CREATE TABLE(?: IF NOT EXISTS)?');
  const hasRoutines = /^CREATE (?!TABLE)[^(\n]*\b(?:PROCEDURE|FUNCTION|TRIGGER|VIEW)\b/im.test(heads);
  // Without DELIMITER, the body of a routine is split into statements.
  const fills = hasRoutines && creates.length === 0 ? [] : after('^(?:(?:INSERT|REPLACE)(?: IGNORE)? INTO|COPY)');
  const isForeign = (table: string): boolean => !creates.includes(table);
  return {
    database: after('^USE')[0],
    creates,
    fills,
    alters: after('^ALTER TABLE(?: IF EXISTS)?(?: ONLY)?(?!.*ABLE KEYS)').filter(isForeign),
    needs: [...fills, ...after('\\bREFERENCES', definitions)].filter(isForeign),
    hasRoutines,
  };
}
