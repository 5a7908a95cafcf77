/** Classifies a race by its statements and their values. */
import { asRow } from '../../common/run-model/json-rows.ts';
import { isDisjoint, isSameValue, sqlValues } from '../../common/sql/values.ts';
import type { Execution } from '../run/trace.ts';
import type { Race } from './races.ts';
import type { RemedyName } from './remedies.ts';
import { isNoOp, isSql, sqlOf, usesLockKey } from './writes.ts';

const versionColumn = /(^|_|lock|row)(version|ver|revision)$|(updat|modif)\w*(time|at|date|on)$|modified$|stamp$/;
const timestamp = /^\d{4}-\d\d-\d\d[T ]\d/;
/** An UPDATE of this many columns probably saves a whole object. */
const manyColumns = 5;

/** Returns undefined unless the statements show which mistake was made. */
export function raceRemedy(race: Race, steps: readonly Execution[]): RemedyName | undefined {
  const { check, missed, snapshot, dependent, damage } = race;
  const { kind } = check.command.connection;
  if (dependent?.reply?.error) return undefined;
  if (kind === 'redis' || kind === 'zookeeper') return dependent && kind;
  const between = snapshot ? steps.slice(steps.indexOf(snapshot), steps.indexOf(check)) : [];
  if (
    between.some(
      (step) => step.parent === check.parent && (step.command.statement.role === 'lock' || usesLockKey(step)),
    )
  )
    return 'lateLock';
  if (!dependent) return damage && !isSql(damage) && /set/i.test(damage.command.operation) ? 'staleCopy' : undefined;
  if (isNoOp(dependent)) return damage && 'ignoredResult';
  const [own, other] = [sqlOf(dependent), sqlOf(missed)];
  // The verb describes only the last write, which may not be the one that conflicts.
  if (own.writes.length > 1 || other.writes.length > 1) return undefined;
  if (own.verb === 'INSERT') return other.verb === 'INSERT' && !own.onConflict ? 'insertRace' : undefined;
  if (sqlOf(check).lock)
    return check.transaction && check.transaction === dependent.transaction ? undefined : 'shortLock';
  if (other.verb === 'INSERT') return undefined;
  if (isDisjoint(dependent.command, missed.command))
    return check.command.statement.subjects.length === 1 ? 'writeSkew' : undefined;
  return own.verb === 'UPDATE' && other.verb === 'UPDATE' ? updateRemedy(check, missed, dependent) : 'staleCheck';
}

function updateRemedy(check: Execution, missed: Execution, update: Execution): RemedyName | undefined {
  const [own, other] = [sqlValues(update.command), sqlValues(missed.command)];
  // A statement that seems to set a password is recorded without its values.
  if (own.stored.size === 0 || other.stored.size === 0) return undefined;
  const version = [...own.required].find(([column]) => versionColumn.test(column));
  if (version) {
    const [column, value] = version;
    const isUnchanged = !other.stored.has(column) || isSameValue(other.required.get(column), value);
    return isUnchanged ? 'unchangedVersion' : undefined;
  }
  const overwritten = [...own.stored].flatMap(([column, value]) =>
    value !== undefined && other.stored.has(column) && !versionColumn.test(column) && !timestamp.test(value)
      ? { value, read: valueRead(check, column), theirs: other.stored.get(column) }
      : [],
  );
  if (overwritten.length === 0) return 'staleCheck';
  const changedByOther = overwritten.filter(({ read, theirs }) => read !== undefined && !isSameValue(read, theirs));
  if (changedByOther.some(({ read, value }) => !isSameValue(read, value))) return 'lostUpdate';
  if (changedByOther.length > 0) return own.stored.size > 1 ? 'wholeRow' : 'lostUpdate';
  return own.stored.size < manyColumns ? 'lostUpdate' : undefined;
}

/** Returns a column of a query's only row. The recorded row may be truncated, and an ORM may have renamed the column. */
function valueRead({ reply, command }: Execution, column: string): string | undefined {
  const rows = asRow(reply?.value)?.['rows'];
  if (!Array.isArray(rows) || rows.length !== 1) return undefined;
  const words = sqlValues(command).tokens.flatMap(({ kind, text }) =>
    kind === 'space' ? [] : text.replace(/["`]/g, '').toLowerCase(),
  );
  const alias = words.find((_, at) => words[at - 1] === 'as' && words[at - 2] === column);
  const fields = [...String(rows[0]).matchAll(/"([^"]*)":("(?:[^"\\]|\\.)*"|[\w.+-]+(?=[,}]))/g)];
  const named = (name: string | undefined): string | undefined =>
    fields.find((field) => field[1]?.toLowerCase() === name)?.[2];
  const json = named(column) ?? named(alias);
  return json?.startsWith('"') ? (JSON.parse(json) as string) : json;
}
