/** Determines the tables and keys that commands may use. When in doubt, a command uses its whole server. */
import { hasTrait, usesFirstKey } from '../../common/commands/traits.ts';
import { analyzeCommand, isStatement } from '../../common/sql/analyze.ts';
import type { Catalog } from '../deploy/data/catalog.ts';
import type { AppCommand } from '../deploy/traffic/gateway.ts';
import type { Execution } from '../run/execution.ts';

/** Each item is '<server> <table or key>', or only the server. A lock counts as a write. */
export interface Footprint {
  readonly reads: ReadonlySet<string>;
  readonly writes: ReadonlySet<string>;
}

export type Catalogs = ReadonlyMap<string, Catalog>;

export function footprintOf(steps: readonly Pick<Execution, 'command'>[], catalogs: Catalogs): Footprint {
  return union(
    steps.map(({ command }) => {
      const { kind, database } = command.connection;
      const catalog = catalogs.get(`${kind} ${database}`) ?? catalogs.get(kind);
      const use = isStatement(command.operation) ? tablesOf(command, catalog) : keysOf(command);
      const items = (names: readonly string[] = []): Set<string> => new Set(names.map((name) => `${kind} ${name}`));
      return { reads: items(use?.reads), writes: use ? items(use.writes) : new Set([kind]) };
    }),
  );
}

export function union(all: readonly Footprint[]): Footprint {
  return {
    reads: new Set(all.flatMap(({ reads }) => [...reads])),
    writes: new Set(all.flatMap(({ writes }) => [...writes])),
  };
}

/** Returns whether the order of two groups of commands can matter. It is fastest with the smaller group first. */
export function conflicts(a: Footprint, b: Footprint): boolean {
  return overlap(a.writes, b.writes) || overlap(a.writes, b.reads) || overlap(a.reads, b.writes);
}

const serverOf = (item: string): string => item.split(' ', 1)[0] ?? '';

function overlap(a: ReadonlySet<string>, b: ReadonlySet<string>): boolean {
  const hasServer = (item: string): boolean => item === serverOf(item) && [...b].some((one) => serverOf(one) === item);
  return [...a].some((item) => b.has(item) || b.has(serverOf(item)) || hasServer(item));
}

/** Undefined stands for the whole server. */
type Use = { readonly reads?: readonly string[]; readonly writes?: readonly string[] } | undefined;

function keysOf({ operation, key, args, statement: { role } }: AppCommand): Use {
  if (role === 'setup') return {};
  const hasOneKey = usesFirstKey(operation) || (hasTrait(operation, 'onlyKeys') && args.length === 1);
  if (key === undefined || !hasOneKey) return undefined;
  return role === 'read' ? { reads: [key] } : { writes: [key] };
}

/** The decoders may have truncated a longer statement. */
const maxSqlLength = 60_000;
const sharedState = /^(nextval|setval|(get|release|is)_\w*locks?|pg_\w+|lo_\w+|\w+_to_xml)$/;

function tablesOf({ operation, args, connection, statement }: AppCommand, catalog: Catalog | undefined): Use {
  if (!catalog || statement.isStructural || String(args[0]).length > maxSqlLength) return undefined;
  if (catalog.database && connection.database && connection.database.toLowerCase() !== catalog.database)
    return undefined;
  const reads: string[] = [];
  const writes: string[] = [];
  for (const one of analyzeCommand({ operation, value: args }).statements) {
    // Every word counts, in case the analyzer overlooks a table.
    const words = one.words.map((word) => word.replace(/^["`]|["`]$/g, '').toLowerCase());
    const named = words.filter((word, at) => catalog.tables.has(word) && one.words[at + 1] !== 'BY');
    if (words.some((word) => catalog.indirect.has(word)) || one.calls.some((name) => sharedState.test(name)))
      return undefined;
    reads.push(...named);
    if (one.kind === 'session' || (one.step && !one.isTwoPhase)) continue;
    const tables = [...one.reads, ...one.writes.map(({ table }) => table)];
    if (tables.some((table) => !named.includes(table.toLowerCase()))) return undefined;
    if (one.verb !== 'SELECT' && one.kind !== 'write') return undefined;
    if (one.lock) writes.push(...named);
    if (one.verb === 'SELECT' && one.writes.length === 0) continue;
    const use = withForeignKeys(
      named,
      one.writes.length === 1 && !one.onConflict && words[0] !== 'with' ? one.verb : undefined,
      catalog,
    );
    if (!use) return undefined;
    reads.push(...(use.reads ?? []));
    writes.push(...(use.writes ?? []));
  }
  return { reads, writes };
}

/** A write checks the rows on both sides of its foreign keys, and can cascade unless it only adds rows. */
function withForeignKeys(tables: readonly string[], verb: string | undefined, catalog: Catalog): Use {
  const reads: string[] = [];
  const writes = new Set(tables);
  for (const table of writes) {
    if (catalog.triggered.has(table) || catalog.indirect.has(table)) return undefined;
    for (const { child, parent, cascades } of catalog.foreignKeys) {
      if (child === table) reads.push(parent);
      if (parent !== table || verb === 'INSERT') continue;
      if (cascades === 'any' || (cascades === 'delete' && verb !== 'UPDATE')) writes.add(child);
      else reads.push(child);
    }
  }
  return { reads, writes: [...writes] };
}
