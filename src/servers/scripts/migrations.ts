/** Orders a folder of migrations by the conventions of Flyway, golang-migrate, goose, dbmate and Prisma. */
import { readdir } from 'node:fs/promises';
import { join, posix } from 'node:path';

const { compare } = new Intl.Collator('en', { numeric: true });

async function sqlFiles(folder: string): Promise<string[]> {
  const files: string[] = [];
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const { name } = entry;
    if (name.startsWith('.') || name === 'node_modules') continue;
    if (entry.isDirectory()) files.push(...(await sqlFiles(join(folder, name))).map((file) => `${name}/${file}`));
    else if (/\.sql(\.gz)?$/i.test(name)) files.push(name);
  }
  return files;
}

/** Flyway orders by version regardless of subfolders. */
function flywayVersion(file: string): string | undefined {
  return /^[VB](\d+(?:[._]\d+)*)(?:__|\.sql)/.exec(posix.basename(file))?.[1]?.replaceAll('_', '.');
}

function isDown(file: string, all: readonly string[]): boolean {
  if (/^U\d[\d._]*__|(^|\.)(down|undo|rollback)\./.test(posix.basename(file))) return true;
  // "3_add_drop_down.sql" is not a down migration unless it has a counterpart.
  const up = file.replace(/(?<=[_-])down(?=\.sql)|(?<=^|\/)down(?=\/)/, 'up');
  return up !== file && all.includes(up);
}

function phaseOf(file: string): number {
  const name = posix.basename(file);
  if (name.startsWith('beforeMigrate')) return 0;
  if (name.startsWith('afterMigrate')) return 3;
  return name.startsWith('R__') ? 2 : 1;
}

/** Returns the files that build the latest schema, in order, as paths relative to the folder. */
export async function migrationFiles(folder: string): Promise<string[]> {
  const keyOf = (file: string): string => flywayVersion(file) ?? file;
  const files = (await sqlFiles(folder))
    .filter((file, _, all) => !isDown(file, all))
    .sort((a, b) => phaseOf(a) - phaseOf(b) || compare(keyOf(a), keyOf(b)) || compare(a, b));
  // A Flyway baseline replaces the migrations up to its version.
  const baseline = files.findLast((file) => flywayVersion(file) && posix.basename(file).startsWith('B'));
  if (!baseline) return files;
  return files.filter((file) => file === baseline || !flywayVersion(file) || compare(keyOf(file), keyOf(baseline)) > 0);
}
