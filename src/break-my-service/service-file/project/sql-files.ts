/** Chooses the SQL dumps or migrations that build a service's database, and puts them in order. */
import { readFile, stat } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { mebibyte } from '../../../common/platform/files/size-limits.ts';
import { encodingOf } from '../../../common/platform/files/text-encoding.ts';
import { outlineOf, type ScriptOutline } from '../../../common/sql/script-outline.ts';
import { compareNaturally, type Plan, type Service } from './service.ts';

const limits = { files: 500, bytes: 64 * mebibyte } as const;
/** A path is better evidence than the content, which can include any text as data. */
const dialects = [
  { name: 'mysql', path: /mysql|mariadb/i, content: /ENGINE *=|AUTO_INCREMENT|(?:TABLE|INTO|EXISTS) `/i },
  {
    name: 'other',
    path: /oracle|sql_?server|mssql|sqlite|hsql|clickhouse|kingbase|gauss|(?<![a-z])(?:h2|dm8?|db2|derby)(?![a-z])/i,
    content: /VARCHAR2|\[dbo\]|AUTOINCREMENT|^GO\s*$/im,
  },
  {
    name: 'postgres',
    path: /postgres|pgsql|(?<![a-z])pg(?![a-z])/i,
    content: /\w"? +(?:big)?serial\b|timestamptz|\bjsonb\b|pg_catalog|OWNER TO|COMMENT ON /i,
  },
];
const otherProduct = /nacos|seata|xxl.job|zipkin|apollo/i;
const upgrade = /update|upgrade|patch|alter|backup|升级|更新|增量/i;

interface Script extends ScriptOutline {
  readonly path: string;
  readonly dialect: string | undefined;
  readonly isChange: boolean;
}

/** Returns nothing for another dialect, or for a file of queries, such as those of sqlc. */
async function readScript(root: string, path: string, wanted: string | undefined): Promise<Script[]> {
  const info = await stat(join(root, path));
  const isReadable = info.isFile() && info.size <= limits.bytes && path.endsWith('.sql');
  const bytes = isReadable ? await readFile(join(root, path)) : Buffer.alloc(0);
  const source = new TextDecoder(encodingOf(bytes)).decode(bytes);
  const dialect = (dialects.find((one) => one.path.test(path)) ?? dialects.find((one) => one.content.test(source)))
    ?.name;
  if ((dialect ?? wanted) !== wanted || /^-- name:/m.test(source)) return [];
  const outline = outlineOf(source, wanted === 'postgres' ? 'postgres' : 'mariadb');
  const { creates, fills, alters, hasRoutines } = outline;
  if (isReadable && !hasRoutines && [...creates, ...fills, ...alters].length === 0) return [];
  return [{ ...outline, path, dialect, isChange: alters.length > 0 || upgrade.test(path) }];
}

function migrationFolder({ path }: Script): string | undefined {
  const folder = posix.dirname(path);
  if (/\/\d[^/]*\/(?:migration|up)\.sql$/.test(path)) return posix.dirname(folder);
  return /\/V\d[\d._]*__[^/]*$|\/0+\d[_.-][^/]*$|migrat.*\/\d[^/]*$|\/.*\.up\.sql$/.test(path) ? folder : undefined;
}

/** Returns the best dump first. Of two equal dumps, the one with the later date or version in its name wins. */
function rankedDumps(scripts: readonly Script[], dialect: string | undefined, { databaseName }: Plan): Script[] {
  const criteria: ((script: Script) => boolean | number)[] = [
    ({ isChange }) => !isChange,
    (one) => one.dialect === dialect,
    ({ database, path }) => (database ?? posix.parse(path).name) === databaseName?.toLowerCase(),
    ({ creates }) => creates.length,
    ({ fills }) => fills.length,
  ];
  const compare = (a: Script, b: Script): number =>
    criteria.map((rank) => Number(rank(b)) - Number(rank(a))).find(Boolean) ?? compareNaturally(b.path, a.path);
  return scripts.filter((one) => !migrationFolder(one)).sort(compare);
}

/** Returns the first folder of migrations, unless a dump creates more tables. */
function completeMigrations(scripts: readonly Script[], dumps: readonly Script[]): string | undefined {
  const [folder] = scripts.flatMap((one) => (one.creates.length > 0 && migrationFolder(one)) || []);
  const migrated = new Set(scripts.flatMap((one) => (migrationFolder(one) === folder ? one.creates : [])));
  return dumps.every(({ creates }) => creates.length <= migrated.size) ? folder : undefined;
}

/** Returns whether a script adds tables, data or routines without repeating anything that is already chosen. */
function complements(chosen: readonly Script[], one: Script): boolean {
  const [first] = chosen;
  if (!first) return one.creates.length > 0;
  if (chosen.includes(one) || one.isChange || (one.database && first.database && one.database !== first.database))
    return false;
  const isCreated = (table: string): boolean => chosen.some(({ creates }) => creates.includes(table));
  const isFilled = (table: string): boolean => chosen.some(({ fills }) => fills.includes(table));
  if (one.creates.length > 0) return !one.creates.some(isCreated);
  return (one.hasRoutines || one.fills.length > 0) && one.fills.every(isCreated) && !one.fills.some(isFilled);
}

/** Returns the dumps that fit together, each after those that create the tables which it needs. */
function loadOrder(dumps: readonly Script[]): Script[] {
  const chosen: Script[] = [];
  for (const _ of dumps) {
    const candidates = dumps.filter((one) => complements(chosen, one));
    const waits = (one: Script): boolean =>
      one.needs.some((table) => candidates.some(({ creates }) => creates.includes(table)));
    const next = candidates.find((one) => !waits(one)) ?? candidates[0];
    if (!next) break;
    chosen.push(next);
  }
  return chosen;
}

/** @param paths the SQL files that may belong to the service, relative to its folder */
export async function chooseScripts(
  { files, id }: Service,
  plan: Plan,
  paths: readonly string[],
): Promise<{ load: string[]; skipped: string[] }> {
  const dialect = plan.database === 'mariadb' ? 'mysql' : plan.database;
  const all: Script[] = [];
  for (const path of paths.slice(0, limits.files))
    all.push(...(await readScript(files.root, path, dialect).catch(() => [])));
  const scripts = all.filter((one) => !otherProduct.test(one.path) || otherProduct.test(id));
  const dumps = rankedDumps(scripts, dialect, plan);
  const folder = completeMigrations(scripts, dumps);
  if (folder) return { load: [folder], skipped: dumps.map(({ path }) => path) };
  const chosen = loadOrder(dumps);
  const skipped = scripts.filter((one) => !chosen.includes(one)).map((one) => migrationFolder(one) ?? one.path);
  return { load: chosen.map(({ path }) => path), skipped };
}
