/**
 * Provides MariaDB's `XA RECOVER FORMAT='SQL'` on MySQL, so that an exercise that uses it runs on either server.
 * Source: https://mariadb.com/kb/en/xa-transactions/#xa-recover
 */
import { headerLength, lengthEncoded, Packet, responses, withPayload } from './packets.ts';

export const recoversAsSql = (sql: string): boolean =>
  /^\s*xa\s+recover\s+format\s*=\s*['"]?sql['"]?[\s;]*$/i.test(sql);

/** The statement that MySQL runs instead. */
export const recoverAsHex = 'XA RECOVER CONVERT XID';

/** Converts the columns of {@link recoverAsHex} to an XID in the syntax of an XA statement. */
export function sqlXid([format, globalLength, , hex]: readonly unknown[]): string {
  const bytes = Buffer.from(String(hex).slice(2), 'hex');
  const isPlain = /^[ -&(-[\]-~]*$/.test(String(bytes));
  const [global = '', qualifier] = [bytes.subarray(0, Number(globalLength)), bytes.subarray(Number(globalLength))].map(
    (part) => (isPlain ? `'${part}'` : `X'${part.toString('hex')}'`),
  );
  if (Number(format) !== 1) return `${global},${qualifier},${format}`;
  return bytes.length > Number(globalLength) ? `${global},${qualifier}` : global;
}

/** Applies {@link sqlXid} to a packet of the response, if it is a row. */
export function withSqlXid(bytes: Buffer): Buffer {
  const packet = new Packet(bytes);
  // The column count is a single byte, and a column definition starts with the catalog 'def'.
  const isHeading = packet.length === 1 || bytes.indexOf('\x03def', headerLength) === headerLength;
  if (isHeading || packet.isEof || packet.type === responses.error) return bytes;
  const columns = Array.from({ length: 4 }, () => packet.encodedBytes());
  return withPayload(bytes, ...columns.with(3, Buffer.from(sqlXid(columns))).map(lengthEncoded));
}
