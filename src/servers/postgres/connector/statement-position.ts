/** Computes the {@link StatementPosition} of a client's messages. */
import { crc32 } from 'node:zlib';
import { checksumBytes, type StatementPosition } from '../../../common/protocol/statement-position.ts';

/** For each counted message type, the number of null-terminated strings that precede its text. */
const precedingStrings: Readonly<Record<string, number>> = { Q: 0, P: 1, B: 1 };

/** @param body the message without its header */
export function positionAfter(position: StatementPosition, type: string, body: Buffer): StatementPosition {
  const preceding = precedingStrings[type];
  if (preceding === undefined) return position;
  const start = preceding === 0 ? 0 : body.indexOf(0) + 1;
  const end = body.indexOf(0, start);
  const text = body.subarray(start, Math.min(end < 0 ? body.length : end, start + checksumBytes));
  // For some empty buffers, `crc32` returns 0 instead of the initial value.
  const checksum = text.length === 0 ? position.checksum : crc32(text, position.checksum);
  return { statement: position.statement + 1, checksum };
}
