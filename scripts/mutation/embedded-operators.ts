/** Mutation operators for the SQL and Lua in string literals. Offsets are relative to the literal's text. */
import luaparse, { type Expression, type Node } from 'luaparse';
import type { Edit } from './edit.ts';

const operand = String.raw`(?:'[^']*'|[\w.$?]+(?:\(\))?)`;
const comparison = String.raw`\s*(?:[<>!]?=|<>|[<>])\s*${operand}|\s+(?:NOT )?IN \([^()]*\)|\s+IS (?:NOT )?NULL`;
const boundary = String.raw`\s*(?:$|[);])|\s+(?:AND|OR|ORDER|GROUP|LIMIT|FOR|RETURNING)\b`;
/** Matches a simple predicate. Arithmetic, BETWEEN and subqueries are not matched. */
const predicate = new RegExp(
  String.raw`(?<=\bWHERE\s+|\bWHERE\b.*(?<!BETWEEN \S+)\sAND\s+)(?:NOT )?[a-z_][\w.]*(?:${comparison})?(?=${boundary})`,
  'gis',
);

/** Makes each predicate in a WHERE clause true. Its text is kept, because servers reject unused parameters. */
export function sqlEdits(sql: string): Edit[] {
  if (!/^\s*(SELECT|INSERT|UPDATE|DELETE|WITH)\b/i.test(sql)) return [];
  return Array.from(sql.matchAll(predicate), ({ 0: found, index }) => ({
    operator: 'weaken-sql',
    start: index,
    end: index + found.length,
    replacement: `(${found} OR TRUE)`,
  }));
}

/** Forces each condition in a Redis script to true and to false, and drops each call statement. */
export function luaEdits(script: string): Edit[] {
  if (!/\bredis\.p?call\b/.test(script)) return [];
  const edits: Edit[] = [];
  const replace = (operator: Edit['operator'], node: Node, replacement: string): void => {
    const [start, end] = (node as Node & { range: [number, number] }).range;
    edits.push({ operator, start, end, replacement });
  };
  const weaken = (condition: Expression): void => {
    if (condition.type === 'LogicalExpression') [condition.left, condition.right].forEach(weaken);
    else for (const value of ['true', 'false']) replace('weaken-lua', condition, value);
  };
  const onCreateNode = (node: Node): void => {
    if (node.type === 'CallStatement') replace('drop-statement', node, '');
    if (node.type === 'IfClause' || node.type === 'ElseifClause') weaken(node.condition);
  };
  try {
    luaparse.parse(script, { ranges: true, onCreateNode });
    return edits;
  } catch {
    // The string is not a complete script.
    return [];
  }
}
