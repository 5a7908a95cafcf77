/**
 * Decodes values from the text and binary encodings into the types that the built-in connector returns.
 * Source: https://mariadb.com/kb/en/resultset-row/
 */
import type { Packet } from './packets.ts';

export interface ValueType {
  readonly type: number;
  readonly isUnsigned: boolean;
  /** The collation ID of a column. Parameters have none, and are decoded as UTF-8. */
  readonly collation?: number;
  /** The number of fractional digits of a column. */
  readonly decimals?: number;
}

export interface Column extends ValueType {
  readonly name: string;
}

const types = { float: 4, double: 5, null: 6, timestamp: 7, date: 10, time: 11, dateTime: 12 } as const;
/** The widths of TINYINT, SMALLINT, INT, BIGINT, MEDIUMINT and YEAR in the binary encoding, by type. */
const integerWidths: Readonly<Record<number, number>> = { 1: 1, 2: 2, 3: 4, 8: 8, 9: 4, 13: 2 };
/** DECIMAL, JSON and the temporal types are sent as text, although their collation is binary. */
const textualTypes: ReadonlySet<number> = new Set([
  0,
  245,
  246,
  types.timestamp,
  types.date,
  types.time,
  types.dateTime,
]);
const binaryCollation = 63;
const latin1Collations: ReadonlySet<number | undefined> = new Set([5, 8, 15, 31, 47, 48, 49, 94]);
const unsignedFlag = 32;
/** A history shows only the start of a row, so longer binary values are not converted. */
const maxBinaryLength = 500;

/** Reads a column definition. */
export function readColumn(packet: Packet, hasExtendedMetadata: boolean): Column {
  // The catalog, the schema, the table's alias and the table.
  for (let field = 0; field < 4; field++) packet.encodedBytes();
  const name = String(packet.encodedBytes());
  // The name without its alias.
  packet.encodedBytes();
  if (hasExtendedMetadata) packet.encodedBytes();
  const fixed = packet.encodedBytes();
  return {
    name,
    collation: fixed.readUInt16LE(0),
    type: fixed.readUInt8(6),
    isUnsigned: (fixed.readUInt16LE(7) & unsignedFlag) !== 0,
    decimals: fixed.readUInt8(9),
  };
}

/** Returns a number if that loses no precision, and the digits otherwise. */
function integerOf(digits: string): number | string {
  return Number.isSafeInteger(Number(digits)) ? Number(digits) : digits;
}

export function readTextValue(packet: Packet, { type, collation }: ValueType): unknown {
  const length = packet.encodedInt();
  if (length === null) return null;
  const bytes = packet.take(packet.isTruncated ? Math.min(length, packet.remaining) : length);
  if (type in integerWidths) return integerOf(String(bytes));
  if (type === types.float || type === types.double) return Number(String(bytes));
  if (collation === binaryCollation && !textualTypes.has(type)) return bytes.subarray(0, maxBinaryLength);
  return `${bytes.toString(latin1Collations.has(collation) ? 'latin1' : 'utf8')}${bytes.length < length ? '…' : ''}`;
}

export function readBinaryValue(packet: Packet, valueType: ValueType): unknown {
  const { type, isUnsigned } = valueType;
  const width = integerWidths[type];
  if (width) {
    const bytes = packet.take(width);
    if (width === 8) return integerOf(String(isUnsigned ? bytes.readBigUInt64LE() : bytes.readBigInt64LE()));
    return isUnsigned ? bytes.readUIntLE(0, width) : bytes.readIntLE(0, width);
  }
  switch (type) {
    case types.null:
      return null;
    case types.float:
      // The text encoding also has six significant digits.
      return Number(packet.take(4).readFloatLE().toPrecision(6));
    case types.double:
      return packet.take(8).readDoubleLE();
    case types.date:
    case types.dateTime:
    case types.timestamp:
    case types.time:
      // Trailing fields are omitted if they are zero.
      return temporalOf(Buffer.concat([packet.encodedBytes()], 12), valueType);
    default:
      return readTextValue(packet, valueType);
  }
}

const padded = (value: number, length = 2): string => String(value).padStart(length, '0');

function temporalOf(bytes: Buffer, { type, decimals }: ValueType): string {
  const clock = (at: number, days = 0): string => {
    const [hours = 0, minutes = 0, seconds = 0] = bytes.subarray(at);
    const micros = bytes.readUInt32LE(at + 3);
    const fraction = padded(micros, 6).slice(0, decimals ?? (micros > 0 ? 6 : 0));
    return `${padded(24 * days + hours)}:${padded(minutes)}:${padded(seconds)}${fraction && `.${fraction}`}`;
  };
  if (type === types.time) return `${bytes[0] ? '-' : ''}${clock(5, bytes.readUInt32LE(1))}`;
  const date = `${padded(bytes.readUInt16LE(0), 4)}-${padded(bytes.readUInt8(2))}-${padded(bytes.readUInt8(3))}`;
  return type === types.date ? date : `${date} ${clock(4)}`;
}

/** Reads one value, or returns '…' if it lies beyond the available part of a very long packet. */
export function unlessTruncated(packet: Packet, read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    if (!packet.isTruncated) throw error;
    packet.skip(packet.remaining);
    return '…';
  }
}

export const isBitSet = (bitmap: Buffer, bit: number): boolean => ((bitmap[bit >> 3] ?? 0) & (1 << (bit & 7))) !== 0;

export function readRow(packet: Packet, columns: readonly Column[], isBinary: boolean): object {
  // A binary row starts with a zero byte and a bitmap of its NULL values. The first two bits are unused.
  const nulls = isBinary ? packet.take(1 + ((columns.length + 9) >> 3)) : undefined;
  const read = (column: Column, index: number): unknown => {
    if (!nulls) return readTextValue(packet, column);
    return isBitSet(nulls, index + 10) ? null : readBinaryValue(packet, column);
  };
  return Object.fromEntries(
    columns.map((column, index) => [column.name, unlessTruncated(packet, () => read(column, index))]),
  );
}
