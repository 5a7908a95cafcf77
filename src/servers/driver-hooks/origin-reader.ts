/** Finds the hook record of each command on one connection. channel.ts describes the format. */

import * as v from 'valibot';
import type { StatementPosition } from '../../common/protocol/statement-position.ts';
import { type CommandOrigin, count, originEntries, RecordReader } from './record-reader.ts';

const record = v.union([
  v.object({ from: count, to: count, ...originEntries }),
  v.object({ statement: count, checksum: count, ...originEntries }),
]);
type OriginRecord = v.InferOutput<typeof record>;

/** Compares a record with the command at the given position. */
function compare(
  record: OriginRecord,
  offset: number,
  position: StatementPosition | undefined,
): 'earlier' | 'same' | 'later' {
  if ('from' in record) return record.to <= offset ? 'earlier' : record.from <= offset ? 'same' : 'later';
  if (!position || record.statement > position.statement) return 'later';
  return record.statement === position.statement && record.checksum === position.checksum ? 'same' : 'earlier';
}

export class OriginReader extends RecordReader<OriginRecord> {
  #record: OriginRecord | undefined;

  constructor(folder: string, clientPort: number, pid: number | undefined) {
    super(record, folder, clientPort, pid);
  }

  /**
   * Returns the origin of the byte at `offset`. Offsets must not decrease between calls. If the record file is missing
   * or invalid, this call and all later calls return undefined.
   * @param statements the same position counted in statements, if the connection's decoder provides it
   */
  originAt(offset: number, statements?: StatementPosition): CommandOrigin | undefined {
    while (!this.#record || compare(this.#record, offset, statements) === 'earlier') {
      this.#record = this.next();
      if (!this.#record) return undefined;
    }
    return compare(this.#record, offset, statements) === 'same' ? this.originIn(this.#record) : undefined;
  }

  /**
   * Returns the origin of the request that has just arrived, from the records since the previous call. It serves a
   * connection whose offsets are unknown because of TLS, and which carries one request at a time.
   */
  latestOrigin(): CommandOrigin | undefined {
    let latest: CommandOrigin | undefined;
    for (let record = this.next(); record; record = this.next()) {
      const origin = this.originIn(record);
      if (origin.line || !latest?.line) latest = origin;
    }
    return latest;
  }
}
