/**
 * Reads parameter types and MySQL's query attributes, which are parameters with names. Attributes are forwarded to the
 * server, but not recorded.
 * Source: https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_com_query.html
 */
import { lengthEncoded, type Packet } from './packets.ts';
import { isBitSet, readBinaryValue, type ValueType } from './values.ts';

const unsigned = 0x80;

export interface ParameterType extends ValueType {
  /** Present, although usually empty, on a connection with query attributes. */
  readonly name: Buffer | undefined;
}

export function readTypes(packet: Packet, count: number, hasNames: boolean): ParameterType[] {
  return Array.from({ length: count }, () => ({
    type: packet.uint(1),
    isUnsigned: (packet.uint(1) & unsigned) !== 0,
    name: hasNames ? Buffer.from(packet.encodedBytes()) : undefined,
  }));
}

export function encodeTypes(types: readonly ParameterType[]): Buffer {
  return Buffer.concat(
    types.flatMap(({ type, isUnsigned, name }) => [
      Buffer.of(type, isUnsigned ? unsigned : 0),
      ...(name ? [lengthEncoded(name)] : []),
    ]),
  );
}

/** Skips the attributes between the COM_QUERY byte and the SQL text. */
export function skipAttributes(packet: Packet): void {
  const count = packet.encodedInt() ?? 0;
  // The number of attribute sets, which is always 1.
  packet.encodedInt();
  if (count === 0) return;
  const nulls = packet.take(Math.ceil(count / 8));
  // The flag that announces the types, which is always set.
  packet.skip(1);
  for (const [index, type] of readTypes(packet, count, true).entries()) {
    if (!isBitSet(nulls, index)) readBinaryValue(packet, type);
  }
}
