/** Reads the Redis keys of a service as tables, one for each pattern of keys and fields. */
import type { Column } from '../../../servers/core/app-data.ts';
import { runRedis } from '../../deploy/data/steps.ts';
import type { AppSandbox } from '../../deploy/sandbox.ts';
import { isBookkeepingKey } from '../proposals/measures.ts';
import { maxRows } from '../tables.ts';
import { type Change, changesIn } from './changes.ts';

export type KeyRow = readonly [key: string, value: string, expires: string];

/** A hash has a row for each field. Of any other collection, only the size counts, because its members are often IDs. */
const script = `
if redis.call('DBSIZE') > ${maxRows} then return false end
local rows, sizes = {}, { set = 'SCARD', list = 'LLEN', zset = 'ZCARD', stream = 'XLEN' }
for _, key in ipairs(redis.call('KEYS', '*')) do
  local kind, expires = redis.call('TYPE', key).ok, redis.call('PTTL', key) >= 0 and 'expires' or ''
  if kind == 'string' then rows[#rows + 1] = { key, redis.call('GET', key), expires } end
  if sizes[kind] then rows[#rows + 1] = { key, tostring(redis.call(sizes[kind], key)), expires } end
  local fields = kind == 'hash' and redis.call('HGETALL', key) or {}
  for i = 1, #fields, 2 do rows[#rows + 1] = { key .. ' ' .. fields[i], fields[i + 1], expires } end
end
return rows`;

/** Returns undefined if a database has too many keys. */
export async function readKeys(sandbox: AppSandbox, databases: readonly number[]): Promise<KeyRow[] | undefined> {
  const all: KeyRow[][] = [];
  for (const db of databases) {
    const rows = (await runRedis(sandbox, { redis: ['EVAL', script, '0'], db }, [])) as KeyRow[] | null;
    if (!rows) return undefined;
    all.push(rows);
  }
  const { ignore } = sandbox.app.config;
  return all.flat().filter(([key]) => !isBookkeepingKey(key) && !ignore.some((prefix) => key.startsWith(prefix)));
}

const column = (name: string, type: Column['type'], key?: 'primary'): Column => ({
  ...{ table: '', name, quoted: name },
  ...{ type, key, generated: false },
});

export function keyChanges(before: readonly KeyRow[], after: readonly KeyRow[]): Change[] {
  const patternOf = ([key]: KeyRow): string => key.replace(/[^:/ ]*\d[^:/ ]*|[^:/ ]{20,}/g, '*');
  const [old, current] = [Map.groupBy(before, patternOf), Map.groupBy(after, patternOf)];
  return [...new Set([...old.keys(), ...current.keys()])].flatMap((pattern) => {
    const sample = { before: old.get(pattern) ?? [], after: current.get(pattern) ?? [] };
    const rows = [...sample.before, ...sample.after];
    const isNumeric = rows.every(([, value]) => /^-?\d{1,9}(\.\d+)?$/.test(value));
    const columns = [column('key', 'text', 'primary'), column('value', isNumeric ? 'decimal' : 'text')];
    const isOptional = rows.some(([, , expires]) => expires);
    return changesIn(pattern, columns, sample).flatMap((change) =>
      isOptional && change.column !== 'value' ? [] : { ...change, isOptional },
    );
  });
}
