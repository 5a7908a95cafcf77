/** Chooses the SQL dumps or migrations that build a service's database, and puts them in order. */
import { readFile, stat } from 'node:fs/promises';
import { join, posix, resolve } from 'node:path';
import { mebibyte } from '../../../../common/platform/files/size-limits.ts';
import { encodingOf } from '../../../../common/platform/files/text-encoding.ts';
import { outlineOf, type ScriptOutline } from '../../../../common/sql/script-outline.ts';
import type { Text } from '../../../../common/text/text.ts';
import { type Decision, decide } from './choices.ts';
import { narrow, type Selection } from './selection.ts';
import { captures, compareNaturally, type Plan, type Service } from './service.ts';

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
const tableUse = /(?:\b(?:FROM|INTO|UPDATE|JOIN)\s+|\bTable(?:Name)?\((?:\w+ *= *)?)[`"']*(\w+)/gi;

interface Script extends ScriptOutline {
  /** Relative to the service's folder. */
  readonly path: string;
  readonly dialect: string | undefined;
  readonly isChange: boolean;
}

/** A dump that creates tables, or a whole folder of migrations. */
interface Schema extends Script {
  /** The path relative to the workspace. */
  readonly id: string;
  readonly isFolder: boolean;
}

interface Subject {
  readonly service: Service;
  readonly plan: Plan;
  /** The service's folder, relative to the workspace. */
  readonly folder: string;
}

export interface ChosenScripts {
  readonly load: readonly string[];
  /** The scripts that are neither loaded nor named in `notes`. */
  readonly skipped: readonly string[];
  /** The database that the dump selects. */
  readonly database: string | undefined;
  readonly notes: readonly Text[];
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

const bySize = (a: Script, b: Script): number => b.creates.length - a.creates.length;
const laterFirst = (a: Script, b: Script): number =>
  b.fills.length - a.fills.length || compareNaturally(b.path, a.path);

/** Returns the schema with the most tables first. */
function schemasOf(scripts: readonly Script[], folder: string): Schema[] {
  const schemas = new Map<string, Schema>();
  for (const script of scripts.filter(({ creates }) => creates.length > 0)) {
    const path = migrationFolder(script) ?? script.path;
    const isFolder = path !== script.path;
    const creates = [...new Set([...(schemas.get(path)?.creates ?? []), ...script.creates])];
    const isChange = script.isChange && !isFolder;
    schemas.set(path, { ...script, id: posix.join(folder, path), path, creates, isFolder, isChange });
  }
  return [...schemas.values()].sort((a, b) => +b.isFolder - +a.isFolder).sort(bySize);
}

const isElsewhere = (a: Script, b: Script): boolean => !!a.database && !!b.database && a.database !== b.database;
const overlaps = (a: Script, b: Script): boolean => a.creates.some((table) => b.creates.includes(table));
const areAlternatives = (a: Schema, b: Schema): boolean =>
  a !== b && (overlaps(a, b) || isElsewhere(a, b) || (a.isFolder && b.isFolder));

/** Migrations are preferred to a dump of their tables, and a dump in the server's dialect to a generic one. */
function isPreferred(other: Schema, one: Schema): boolean {
  if (one.isFolder || !overlaps(other, one)) return false;
  return other.isFolder ? other.creates.length >= one.creates.length : !!other.dialect && !one.dialect;
}

/** Returns whether `other` has further tables, or is the same dump with a later date or version in its path. */
function supersedes(other: Schema, one: Schema): boolean {
  if (isElsewhere(other, one)) return false;
  const isComplete = one.creates.every((table) => other.creates.includes(table));
  if (isComplete && other.creates.length > one.creates.length) return true;
  const isVersion = other.path.replace(/\d[\d._-]*/g, '') === one.path.replace(/\d[\d._-]*/g, '');
  return isComplete && isVersion && compareNaturally(other.path, one.path) > 0;
}

function selectSchema(schemas: readonly Schema[], { service, plan }: Subject): Selection<Schema> {
  const { id, files, sources, spring } = service;
  const plain = (name = ''): string => name.toLowerCase().replace(/[-_]/g, '');
  const name = plain(plan.databaseName ?? spring?.read('spring.application.name'));
  const used = new Set(captures(files.code(...sources), tableUse).map((table) => table.toLowerCase()));
  const { fitting, evidence } = narrow(
    schemas,
    ['content', ({ isChange }) => !isChange],
    ['content', (one, rest) => !rest.some((other) => isPreferred(other, one))],
    ['name', ({ database, path }) => plain(database ?? posix.parse(path).name) === name],
    ['tables', ({ creates }) => creates.some((table) => used.has(table))],
    ['name', (one) => one.id.startsWith(`${id}/`)],
    ['content', (one, rest) => !rest.some((other) => supersedes(other, one))],
  );
  // Dumps that do not conflict are loaded together, so there is nothing to choose.
  const hasAlternative = (one: Schema): boolean => fitting.some((other) => areAlternatives(one, other));
  const contested = fitting.filter(hasAlternative);
  const left = contested.length > 0 ? contested : fitting.slice(0, 1);
  const alternatives = schemas.filter((one) => !one.isChange && left.some((other) => areAlternatives(one, other)));
  const similar = alternatives.filter((one) => left.some((other) => overlaps(one, other)));
  return { all: [...new Set([...left, ...similar, ...alternatives])], fitting: left, evidence };
}

/** Returns whether a script adds tables, data or routines without repeating anything that is already chosen. */
function complements(chosen: readonly Script[], one: Script): boolean {
  if (chosen.length === 0) return one.creates.length > 0;
  if (chosen.includes(one) || one.isChange || chosen.some((other) => isElsewhere(one, other))) return false;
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

/**
 * @param paths the SQL files that may belong to the service, relative to the workspace
 * @throws HumanError if the user must choose a dump
 */
export async function chooseScripts(
  subject: Subject,
  paths: readonly string[],
  decision: Decision,
): Promise<ChosenScripts> {
  const { service, plan, folder } = subject;
  const { root } = service.files;
  const dialect = plan.database === 'mariadb' ? 'mysql' : plan.database;
  const all: Script[] = [];
  for (const path of paths.slice(0, limits.files))
    all.push(...(await readScript(root, posix.relative(folder, path), dialect).catch(() => [])));
  const scripts = all.filter((one) => !otherProduct.test(one.path) || otherProduct.test(service.id));
  const schemas = schemasOf(scripts, folder);
  const selection = selectSchema(schemas, subject);
  const { chosen, notes } = decide(decision, selection, (answer) =>
    schemas.find(({ path }) => resolve(root, path) === resolve(root, posix.relative(folder, '.'), answer)),
  );
  const dumps = scripts.filter((one) => !migrationFolder(one) && one.path !== chosen?.path && !one.isChange);
  const compatible = dumps
    .filter((one) => chosen && !overlaps(one, chosen) && !isElsewhere(one, chosen))
    .sort(laterFirst)
    .sort(bySize);
  const load = (chosen ? loadOrder([chosen, ...(chosen.isFolder ? [] : compatible)]) : []).map(({ path }) => path);
  const named = [...load, ...(notes.length > 0 ? selection.all.map(({ path }) => path) : [])];
  const skipped = scripts.map((one) => migrationFolder(one) ?? one.path).filter((path) => !named.includes(path));
  return { load, skipped, notes, database: chosen?.database };
}
