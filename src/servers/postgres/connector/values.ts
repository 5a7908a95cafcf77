/** Values as they pass between a program and its Postgres: as text, or in the binary form of their type. */
import type { Fields } from '../../../clients/programs/fields.ts';

const int = (bytes: Buffer): number => bytes.readIntBE(0, bytes.length);

/** By the number of the type: bool, int8, int2, int4, text, json, float8, char, varchar, jsonb. Source: pg_type.dat */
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
  3802: (bytes) => String(bytes.subarray(1)),
};

/**
 * The parameters of a statement, or a row. One of another binary type is told in hexadecimal.
 * @param formats 1 is binary: one for each, one for all, or none
 */
export function valuesOf(fields: Fields, types: readonly number[], formats: readonly number[]): unknown[] {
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
