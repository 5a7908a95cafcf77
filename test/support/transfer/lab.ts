/** A small lab of services: money moves from one bank to the other. */
import type { Lab, Scene } from '../../../src/course/lab.ts';
import type { LabSearch } from '../../../src/course/lab-search.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { part } from '../../../src/engine/processes/process-spec.ts';
import { readHistory } from '../../../src/history/read.ts';
import type { HistoryEvent, RunHeader, Verdict } from '../../../src/protocol/history.ts';
import { text } from '../../../src/protocol/text.ts';
import { postgresJournal } from '../../../src/workloads/services/postgres-journal.ts';
import { testLabSession } from '../lab-session.ts';
import { redisLockInfo } from '../panel-views.ts';

const never = new AbortController().signal;
const words = text('transfer', '转账');
const file = '../../test/support/transfer/parts.ts';

/** What each bank has at first, cents. */
export const balance = 10_000;

const content = `
  CREATE TABLE account (id int PRIMARY KEY, balance int NOT NULL CHECK (balance >= 0));
  CREATE TABLE change (id text PRIMARY KEY, amount int NOT NULL);
  INSERT INTO account VALUES (1, ${balance});
  ${postgresJournal}`;

const bankOperations = ['change', 'balance', 'wait', 'chatter'];

/** The processes of a transfer; its mover is what the learner would write. */
export const banks = [
  part('north', { part: 'bank', file, operations: bankOperations, reaches: ['north-db'] }),
  part('south', { part: 'bank', file, operations: bankOperations, reaches: ['south-db'] }),
];

export const mover = part('mover', { operations: ['transfer'], calls: ['north', 'south'] });

/** A scene of the lab. */
export function sceneOf(id: string, run: Scene['run'], processes: Scene['processes'] = banks): Scene {
  return {
    id,
    processes,
    watch: ['account', 'change'],
    expect: {},
    run,
    check: () => ({ outcome: 'holds', name: 'money-conserved', sentence: words, operations: [] }),
  };
}

/** A lab with these scenes, open on a runtime. The caller closes it. */
export async function openTransfers(
  scenes: readonly Scene[],
  runtime: string,
  search?: LabSearch,
): Promise<LabSession> {
  const lab: Lab = {
    id: 'transfer',
    track: 'transactions',
    services: ['north-db', 'south-db'].map((id) => ({ id, kind: 'postgres', content })),
    clients: [{ id: 'naive', title: words, file }],
    exercise: { file, solution: file },
    scenes,
    ...(search ? { search } : {}),
  };
  const info = { ...redisLockInfo, id: lab.id, scenes: [] };
  const session = await testLabSession([lab], { runtime }, undefined, undefined, [info]);
  await session.open(lab.id, never, () => {});
  return session;
}

/** Plays a scene of the lab: its verdict, and what happened, sorted by time. */
export async function played(
  session: LabSession,
  { id }: Scene,
): Promise<{ readonly verdict: Verdict; readonly events: readonly HistoryEvent[]; readonly header: RunHeader }> {
  const { verdict, file: path } = await session.run({ scene: id, client: 'naive' }, never);
  const { header, events } = (await readHistory(path)).history;
  return { verdict, header, events: events.toSorted((a, b) => a.time - b.time || a.index - b.index) };
}
