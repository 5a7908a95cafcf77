/** Decodes Postgres values from the text and binary wire formats. */
import type { FieldReader } from '../../instrumentation/wire/field-reader.ts';

const int = (bytes: Buffer): number => bytes.readIntBE(0, bytes.length);

const specialNumerics: Readonly<Record<number, string>> = { 49152: 'NaN', 53248: 'Infinity', 61440: '-Infinity' };

/**
 * Decodes a numeric value. The header contains the digit count, the first digit's exponent, the sign and the decimal
 * scale. The digits follow in base 10000. Source: numeric.c
 */
function numeric(bytes: Buffer): string {
  const [count, weight, sign, scale] = [
    bytes.readUInt16BE(0),
    bytes.readInt16BE(2),
    bytes.readUInt16BE(4),
    bytes.readUInt16BE(6),
  ];
  const digit = (index: number): number => (index >= 0 && index < count ? bytes.readUInt16BE(8 + 2 * index) : 0);
  const digits = (from: number, length: number): string =>
    Array.from({ length }, (_, index) => String(digit(from + index)).padStart(4, '0')).join('');
  const whole = digits(0, weight + 1).replace(/^0+/, '') || '0';
  const fraction = digits(weight + 1, Math.ceil(scale / 4)).slice(0, scale);
  return specialNumerics[sign] ?? `${sign === 0 ? '' : '-'}${whole}${fraction && `.${fraction}`}`;
}

/**
 * Formats microseconds since the year 2000. Returns undefined for values outside the range of Date, such as 'infinity'.
 */
function timestamp(micros: bigint): string | undefined {
  const fraction = ((micros % 1_000_000n) + 1_000_000n) % 1_000_000n;
  const date = new Date(Date.UTC(2000, 0) + Number((micros - fraction) / 1000n));
  if (Number.isNaN(date.getTime())) return undefined;
  const decimals = `.${String(fraction).padStart(6, '0')}`.replace(/\.?0+$/, '');
  return date.toISOString().replace('T', ' ').replace('.000Z', decimals);
}

/**
 * Binary decoders by type OID, for bool, int8, int2, int4, text, json, float8, char, varchar, date, timestamp,
 * timestamptz, numeric, void, uuid and jsonb. Source: pg_type.dat
 */
const binary: Readonly<Record<number, (bytes: Buffer) => unknown>> = {
  16: (bytes) => bytes[0] === 1,
  20: (bytes) => String(bytes.readBigInt64BE()),
  21: int,
  23: int,
  25: String,
  114: String,
  701: (bytes) => bytes.readDoubleBE(),
  1042: String,
  1043: String,
  1082: (bytes) => timestamp(BigInt(int(bytes)) * 86_400_000_000n)?.split(' ')[0],
  1114: (bytes) => timestamp(bytes.readBigInt64BE()),
  1184: (bytes) => timestamp(bytes.readBigInt64BE())?.concat('+00'),
  1700: numeric,
  2278: String,
  2950: (bytes) => bytes.toString('hex').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
  3802: (bytes) => String(bytes.subarray(1)),
};

/**
 * Decodes a statement's parameters or a row's columns. Binary values of unsupported types are shown in hexadecimal.
 * @param formats The format code for each value, where 1 means binary. If the list has a single code, that code applies
 * to all values. An empty list means that all values are text.
 */
export function valuesOf(fields: FieldReader, types: readonly number[], formats: readonly number[]): unknown[] {
  return fields.list(2, (i) => {
    const length = fields.remaining < 4 ? Number.POSITIVE_INFINITY : fields.int();
    if (length < 0) return null;
    const bytes = fields.take(Math.min(length, fields.remaining));
    const isBinary = (formats[i] ?? formats[0]) === 1;
    // The decoder keeps only the start of a very long message.
    if (bytes.length < length) return isBinary ? '…' : `${bytes}…`;
    const read = binary[types[i] ?? 0];
    if (isBinary) return read?.(bytes) ?? `\\x${bytes.toString('hex')}`;
    return read === int ? Number(bytes) : String(bytes);
  });
}
