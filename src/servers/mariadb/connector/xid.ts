/** Reads the transaction IDs in XA statements. Source: https://mariadb.com/kb/en/xa-transactions/ */

const part = String.raw`x'[\da-f]*'|0x[\da-f]+|'(?:[^'\\]|''|\\.)*'|"(?:[^"\\]|""|\\.)*"`;

function bytesOf(literal: string): Buffer {
  if (/^0?x/i.test(literal)) return Buffer.from(literal.slice(2).replace("'", ''), 'hex');
  const quote = literal.charAt(0);
  const unescaped = literal.slice(1, -1).replace(new RegExp(String.raw`[\\${quote}](.)`, 'gs'), '$1');
  return Buffer.from(unescaped);
}

/** Joins the global transaction ID and the branch qualifier, as in 'order-1,7'. An empty qualifier is omitted. */
export const branchId = (parts: readonly Buffer[]): string => parts.filter(({ length }) => length > 0).join(',');

/** Returns the branch that follows a verb such as 'XA PREPARE', in the format of {@link branchId}. */
export function branchIdIn(sql: string, verb: string): string | undefined {
  const pattern = new RegExp(String.raw`${verb.replace(' ', '\\s+')}\s*(${part})(?:\s*,\s*(${part}))?`, 'is');
  const [, ...literals] = pattern.exec(sql) ?? [];
  return literals.length > 0 ? branchId(literals.filter(Boolean).map(bytesOf)) : undefined;
}

/**
 * Replaces the hexadecimal parts of an XID with equivalent strings, if they are printable. JDBC drivers send every XID
 * in hexadecimal, whereas checkers look for the ID that the server reports.
 */
export function withReadableXid(sql: string): string {
  const xid = new RegExp(String.raw`^(\s*xa\s+\w+\s+)(${part})(?:(\s*,\s*)(${part}))?`, 'is');
  const readable = (literal = ''): string => {
    const text = String(bytesOf(literal));
    return /^0?x/i.test(literal) && /^[^\p{C}'\\\ufffd]*$/u.test(text) ? `'${text}'` : literal;
  };
  return sql.replace(xid, (_, verb, global, comma = '', qualifier) =>
    [verb, readable(global), comma, readable(qualifier)].join(''),
  );
}
