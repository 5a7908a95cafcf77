/** Finds a statement's main form and its tables, in one pass over its tokens. */
import { type Form, formAt } from './forms.ts';
import type { SqlDialect, Token } from './tokens.ts';

export interface TableWrite {
  /** The form's action, such as 'INSERT INTO' or 'UPDATE'. */
  readonly action: string;
  /** The table's name, without its schema or quotes. It is in lowercase unless it was quoted. */
  readonly table: string;
}

interface Reference {
  readonly table: string;
  readonly alias: string | undefined;
  readonly isFunction: boolean;
  readonly depth: number;
}

/** The statement, or the content of a pair of parentheses. */
interface Scope {
  /** The nesting level. A subquery in FROM counts as part of the query around it. */
  readonly depth: number;
  /** Whether the verb is still to come. */
  awaitsVerb: boolean;
  /** FROM introduces tables only in a query, unlike in `extract(epoch FROM …)`. */
  isQuery?: boolean;
  /** What follows a comma. */
  list?: 'tables' | 'ctes' | 'assignments';
  /** The common table expression (CTE) that is being defined. */
  cte?: string;
  isRecursive?: boolean;
  /** In MariaDB, the targets select among several joined tables. */
  write?: { readonly action: string; readonly references: Reference[]; targets: string[] };
}

const wordSet = (words: string): ReadonlySet<string> => new Set(words.split(' '));
const modifiers = wordSet('INTO ONLY IGNORE LOW_PRIORITY HIGH_PRIORITY DELAYED LATERAL RECURSIVE TABLE IF NOT EXISTS');
const listEndings = wordSet(
  'SELECT WHERE GROUP ORDER HAVING WINDOW LIMIT FOR RETURNING VALUES INTO DUPLICATE CONFLICT',
);

/** Returns an identifier's name, unless it is truncated. */
export function nameOf(token: Token | undefined): string | undefined {
  if (!token || token.isUncertain || token.text.endsWith('…')) return undefined;
  if (token.kind === 'quoted') return token.text.slice(1, -1);
  return token.kind === 'word' ? token.text.toLowerCase() : undefined;
}

/**
 * @param tokens The statement without spaces and comments.
 * @param words The text of each token, in uppercase.
 */
export function findTables(
  tokens: readonly Token[],
  words: readonly string[],
  dialect: SqlDialect,
): { form: Form & { readonly verb: string }; writes: TableWrite[]; sources: Reference[] } {
  const start = words.findIndex((word) => word !== '(');
  let form = formAt(words, start, dialect);
  const references: Reference[] = [];
  const writes: NonNullable<Scope['write']>[] = [];
  const ctes = new Set<string | undefined>();
  const outerScopes: Scope[] = [];
  let scope: Scope = { depth: 0, awaitsVerb: form.isPrefix || form.action !== undefined };
  let expected: Scope['list'];

  /** Reads an item of a list, and returns the position of its last token. */
  const readItem = (first: number): number => {
    let at = first;
    while (words[at + 1] === '.' && words[at + 2] !== '*') at += 2;
    const [table, schema] = [nameOf(tokens[at]), at > first ? nameOf(tokens[at - 2]) : undefined];
    const isTarget = scope.write?.references.length === 0;
    if (expected === 'ctes') {
      scope.cte = table;
      scope.isRecursive ||= words[first - 1] === 'RECURSIVE';
      if (scope.isRecursive) ctes.add(table);
    } else if (expected === 'assignments') scope.write?.targets.push(schema ?? '');
    else if (table && words[at] !== 'DUAL' && (isTarget || schema || !ctes.has(table))) {
      const alias = nameOf(tokens[at + (words[at + 1] === 'AS' ? 2 : 1)]);
      const reference = {
        table,
        alias,
        depth: scope.depth,
        isFunction: scope.list === 'tables' && words[at + 1] === '(',
      };
      if (!reference.isFunction || words[first - 1] === 'FROM') references.push(reference);
      scope.write?.references.push(reference);
    }
    return at;
  };

  /** Handles a word that may begin a clause, and returns the kind of item that follows it. */
  const readKeyword = (at: number): Scope['list'] => {
    const [previous, word = ''] = [words[at - 1], words[at]];
    const { write } = scope;
    const startList = (list: Scope['list']): Scope['list'] => {
      scope.list = list;
      return list;
    };
    const found = scope.awaitsVerb && formAt(words, at, dialect);
    if (found && (found.action || found.kind === 'query')) {
      scope.awaitsVerb = false;
      scope.isQuery = true;
      if (scope.depth === 0 && form.kind !== 'procedure') form = found;
      if (!found.action) return startList(undefined);
      scope.write = { action: found.action, references: [], targets: [] };
      writes.push(scope.write);
      scope.list = found.action.endsWith('INTO') ? undefined : 'tables';
      return 'tables';
    }
    scope.isQuery ||= word === 'SELECT' && form.verb !== 'REVOKE';
    // The main query can be in parentheses, directly after the last CTE.
    if (word === 'SELECT' && form.verb === 'WITH' && scope.depth === 1 && previous === '(' && words[at - 2] === ')')
      form = formAt(words, at, dialect);
    if (listEndings.has(word)) return startList(undefined);
    if (word === 'WITH' && (scope.awaitsVerb || previous === '(' || (write && !scope.list))) return startList('ctes');
    if (word === 'SET')
      return startList(write?.action === 'UPDATE' && dialect === 'mariadb' ? 'assignments' : undefined);
    if (/^TABLES?$/.test(word) && at <= 2)
      return form.kind === 'lock' ? startList('tables') : form.kind === 'session' ? undefined : 'tables';
    if (word === 'JOIN' || (word === 'STRAIGHT_JOIN' && scope.list)) return startList('tables');
    const isUsing = word === 'USING' && write && words[at + 1] !== '(';
    if (!isUsing && !(word === 'FROM' && scope.isQuery && previous !== 'DISTINCT')) return undefined;
    // In `DELETE a FROM …` and MariaDB's `DELETE FROM a USING …`, the names so far refer to the tables that follow.
    if (write?.action === 'DELETE FROM' && dialect === 'mariadb') {
      write.targets = write.references.splice(0).map(({ table }) => table);
      references.length -= Math.min(references.length, write.targets.length);
    }
    return startList('tables');
  };

  for (let at = Math.max(start, 0); at < words.length; at++) {
    const word = words[at] ?? '';
    if (word === '(' || word === '[') {
      outerScopes.push(scope);
      const awaitsVerb = scope.list === 'ctes' && /^(AS|MATERIALIZED)$/.test(words[at - 1] ?? '');
      scope = { depth: scope.depth + (expected === 'tables' ? 0 : 1), awaitsVerb, list: expected };
    } else if (word === ')' || word === ']') {
      scope = outerScopes.pop() ?? scope;
      // Unless a CTE is recursive, its name still means the table inside its definition.
      if (words[at + 1] !== 'AS') ctes.add(scope.cte);
      expected = undefined;
    } else if (word === ',') expected = scope.list;
    else if (word === '.') at++;
    else if (!expected || /^(SELECT|WITH|VALUES|FROM)$/.test(word)) expected = readKeyword(at);
    else if (!modifiers.has(word) || (word === 'DELAYED' && dialect === 'postgres')) {
      at = readItem(at);
      expected = undefined;
    }
  }

  const written = new Map<Reference, TableWrite>();
  for (const { action, references: all, targets } of writes) {
    const byName = new Map(all.flatMap((one) => [one.table, one.alias].map((name) => [name, one] as const)));
    const named = targets.map((name) => byName.get(name) ?? all[0]);
    for (const one of action === 'TRUNCATE' ? all : named.length > 0 ? named : [all[0]])
      if (one) written.set(one, { action, table: one.table });
  }
  const sources = references.filter((one) => !written.has(one)).sort((a, b) => a.depth - b.depth);
  return { form, writes: [...written.values()], sources };
}
