/** Test helpers that wait for the Inspector to report a lock or a warning. */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { LockRecord } from '../../../src/common/protocol/inspector/records.ts';
import { changeOf } from '../../../src/common/protocol/inspector/state.ts';
import type { Session } from '../../../src/inspector/session.ts';
import { untilSnapshot } from './sandbox.ts';

type Processes = readonly { readonly pid?: number | undefined }[];

export async function untilLock(
  session: Session,
  name: string,
  predicate: (lock: LockRecord) => unknown = () => true,
): Promise<LockRecord> {
  const { locks } = await untilSnapshot(session, ({ locks }) =>
    locks.some((lock) => lock.name === name && predicate(lock)),
  );
  return locks.find((lock) => lock.name === name) ?? assert.fail();
}

/** Waits until the lock's holders and waiters exactly match `holders` and `waiters`. */
export async function untilParties(
  session: Session,
  name: string,
  holders: Processes,
  waiters: Processes = [],
): Promise<void> {
  const expected = [holders, waiters].map((processes) => processes.map(({ pid }) => pid));
  await untilSnapshot(session, ({ locks, clients }) => {
    const lock = locks.find((each) => each.name === name);
    const pids = [lock?.holders ?? [], lock?.waiters ?? []].map((parties) =>
      parties.map(({ client }) => clients.find(({ id }) => id === client)?.pid),
    );
    return isDeepStrictEqual(pids, expected);
  });
}

/** Takes a fresh sample and returns the warnings whose subject contains `name`. */
export async function warningsAbout(session: Session, name: string): Promise<string[]> {
  await session.refresh();
  return session.inspector
    .snapshot()
    .warnings.filter(({ subject }) => subject.includes(name))
    .map((warning) => warning.name)
    .sort();
}

/** Returns every published version of the locks whose names contain `name`. */
export function versionsOf({ inspector }: Session, name: string): LockRecord[] {
  inspector.flush();
  return inspector
    .history()
    .events.map(changeOf)
    .flatMap((change) => (change?.type === 'lock' && change.record?.name.includes(name) ? change.record : []));
}
