/** A small service lab that transfers money between two banks. */

import { readHistory } from '../../../src/common/history/read.ts';
import type { HistoryEvent, RunHeader, Verdict } from '../../../src/common/protocol/history.ts';
import { text } from '../../../src/common/text/text.ts';
import type { Lab, Scene } from '../../../src/course/lab.ts';
import type { LabSearch } from '../../../src/course/lab-search.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { postgresJournal } from '../../../src/course/workloads/services/postgres-journal.ts';
import { part } from '../../../src/engine/processes/process-spec.ts';
import { testLabSession } from '../labs/lab-session.ts';
import { redisLockInfo } from '../panel/panel-views.ts';

const never = new AbortController().signal;
const label = text('transfer', '转账');
const file = '../../test/support/transfer/parts.ts';

/** Each bank's initial balance in cents. */
export const balance = 10_000;

const content = `
  CREATE TABLE account (id int PRIMARY KEY, balance int NOT NULL CHECK (balance >= 0));
  CREATE TABLE change (id text PRIMARY KEY, amount int NOT NULL);
  INSERT INTO account VALUES (1, ${balance});
  ${postgresJournal}`;

const bankOperations = ['change', 'balance', 'wait', 'chatter'];

/** The bank processes. The `mover` process, defined below, stands in for the learner's code. */
export const banks = [
  part('north', { part: 'bank', file, operations: bankOperations, reaches: ['north-db'] }),
  part('south', { part: 'bank', file, operations: bankOperations, reaches: ['south-db'] }),
];

export const mover = part('mover', { operations: ['transfer'], calls: ['north', 'south'] });

/** Creates a scene whose checker always passes. */
export function sceneOf(id: string, run: Scene['run'], processes: Scene['processes'] = banks): Scene {
  return {
    id,
    processes,
    watch: ['account', 'change'],
    expect: {},
    run,
    check: () => ({ outcome: 'holds', name: 'money-conserved', sentence: label, operations: [] }),
  };
}

/** Opens a lab with the given scenes on a runtime. The caller must close the session. */
export async function openTransfers(
  scenes: readonly Scene[],
  runtime: string,
  search?: LabSearch,
): Promise<LabSession> {
  const lab: Lab = {
    id: 'transfer',
    track: 'transactions',
    services: ['north-db', 'south-db'].map((id) => ({ id, kind: 'postgres', content })),
    clients: [{ id: 'naive', title: label, file }],
    exercise: { file, solution: file },
    scenes,
    ...(search ? { search } : {}),
  };
  const info = { ...redisLockInfo, id: lab.id, scenes: [] };
  const session = await testLabSession([lab], { runtime }, undefined, undefined, [info]);
  await session.open(lab.id, never, () => {});
  return session;
}

/** Runs a scene and returns its verdict, header and events, with the events sorted by time. */
export async function played(
  session: LabSession,
  { id }: Scene,
): Promise<{ readonly verdict: Verdict; readonly events: readonly HistoryEvent[]; readonly header: RunHeader }> {
  const { verdict, file: path } = await session.run({ scene: id, client: 'naive' }, never);
  const { header, events } = (await readHistory(path)).history;
  return { verdict, header, events: events.toSorted((a, b) => a.time - b.time || a.index - b.index) };
}
