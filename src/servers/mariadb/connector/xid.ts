/** Reads the transaction IDs in XA statements. Source: https://mariadb.com/kb/en/xa-transactions/ */
import { stringValue } from '../../../common/sql/tokens.ts';

const part = String.raw`x'[\da-f]*'|0x[\da-f]+|'(?:[^'\\]|''|\\.)*'|"(?:[^"\\]|""|\\.)*"`;

/** Joins the global transaction ID and the branch qualifier, as in 'order-1,7'. An empty qualifier is omitted. */
export const branchId = (parts: readonly Buffer[]): string => parts.filter(({ length }) => length > 0).join(',');

/**
 * Replaces the hexadecimal parts of an XID with equivalent strings, if they are printable. JDBC drivers send every XID
 * in hexadecimal, whereas checkers look for the ID that the server reports.
 */
export function withReadableXid(sql: string): string {
  const xid = new RegExp(String.raw`^(\s*xa\s+\w+\s+)(${part})(?:(\s*,\s*)(${part}))?`, 'is');
  const readable = (literal = ''): string => {
    const text = stringValue(literal, 'mariadb');
    return /^0?x/i.test(literal) && /^[^\p{C}'\\\ufffd]*$/u.test(text) ? `'${text}'` : literal;
  };
  return sql.replace(xid, (_, verb, global, comma = '', qualifier) =>
    [verb, readable(global), comma, readable(qualifier)].join(''),
  );
}
