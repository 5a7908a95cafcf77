/** Finds which of a service's database drivers the project uses. */
import { protocolOf } from '../../../../common/servers/server-kinds.ts';
import type { Evidence } from './notes.ts';
import { databasesIn } from './redirect.ts';
import { type Criterion, narrow, type Selection } from './selection.ts';
import { captures, type Database, type Service } from './service.ts';

export const composeFile = /(?:^|\/)(?:docker-)?compose[\w.-]*\.ya?ml$/;

function namedIn(evidence: Evidence, words: readonly string[]): Criterion<Database> {
  const named = databasesIn(words.join(' '));
  const speaksProtocol = (kind: Database): boolean => named.some((one) => protocolOf(one) === protocolOf(kind));
  return [
    evidence,
    (kind, rest) => (rest.some((one) => named.includes(one)) ? named.includes(kind) : speaksProtocol(kind)),
  ];
}

/** @param hints lists of words from the project's settings that may name a database, with the most reliable first */
export function selectDatabase(
  { files }: Service,
  available: readonly Database[],
  ...hints: readonly (readonly string[])[]
): Selection<Database> {
  const compose = files.code(...files.paths.filter((path) => composeFile.test(path)));
  return narrow(
    available,
    ...hints.map((words) => namedIn('settings', words)),
    namedIn('compose', captures(compose, /^\s*image:(.*)/gm)),
  );
}
