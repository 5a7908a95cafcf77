/** Finds the statement that protected a passing run, so that the run opens on that statement's line. */
import type { Operation } from '../../../common/run-model/model-types.ts';
import { sqlOf, writesOf } from '../../../common/run-model/sql-commands.ts';

/** Returns the first statement that tries to write to a table, whether or not it changes a row. */
export const firstWriteTo = (table: string, commands: readonly Operation[]): Operation | undefined =>
  commands.find((command) => sqlOf(command)?.writes.some((write) => write.table === table));

/** Returns the first conditional write that changed no rows, such as `INSERT … ON CONFLICT DO NOTHING` for a duplicate. */
export const firstSkippedWrite = (commands: readonly Operation[]): Operation | undefined =>
  commands.find((command) => sqlOf(command)?.writes.length && writesOf(command).length === 0);
