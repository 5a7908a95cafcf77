/** A small lab of services: money moves from one bank to the other. */
import type { Lab, Scene } from '../../../src/engine/lab.ts';
import type { Laboratory } from '../../../src/engine/laboratory.ts';
import { part } from '../../../src/engine/participants.ts';
import type { Workload } from '../../../src/engine/search/workload.ts';
import { readHistory } from '../../../src/history/read.ts';
import { journal } from '../../../src/labs/journal.ts';
import type { HistoryEvent, RunHeader, Verdict } from '../../../src/protocol/history.ts';
import { text } from '../../../src/protocol/text.ts';
import { testLaboratory } from '../laboratory.ts';
import { redisLockInfo } from '../labs.ts';

const never = new AbortController().signal;
const words = text('transfer', '转账');
const file = '../../test/support/transfer/parts.ts';

/** What each bank has at first, cents. */
export const balance = 10_000;

const content = `
  CREATE TABLE account (id int PRIMARY KEY, balance int NOT NULL CHECK (balance >= 0));
  CREATE TABLE change (id text PRIMARY KEY, amount int NOT NULL);
  INSERT INTO account VALUES (1, ${balance});
  ${journal}`;

const bankOperations = ['change', 'balance', 'wait', 'chatter'];

/** The processes of a transfer; its mover is what the learner would write. */
export const banks = [
  part('north', { part: 'bank', file, operations: bankOperations, reaches: ['north-db'] }),
  part('south', { part: 'bank', file, operations: bankOperations, reaches: ['south-db'] }),
];

export const mover = part('mover', { operations: ['transfer'], calls: ['north', 'south'] });

/** A scene of the lab. */
export function sceneOf(id: string, play: Scene['play'], processes: Scene['processes'] = banks): Scene {
  return {
    id,
    processes,
    watch: ['account', 'change'],
    expect: {},
    play,
    judge: () => ({ outcome: 'holds', name: 'money-conserved', sentence: words, operations: [] }),
  };
}

/** A lab with these scenes, open on a runtime. The caller closes it. */
export async function openTransfers(scenes: readonly Scene[], runtime: string, search?: Workload): Promise<Laboratory> {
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
  const laboratory = await testLaboratory([lab], { runtime }, undefined, undefined, [info]);
  await laboratory.open(lab.id, never, () => {});
  return laboratory;
}

/** Plays a scene of the lab: its verdict, and what happened, sorted by time. */
export async function played(
  laboratory: Laboratory,
  { id }: Scene,
): Promise<{ readonly verdict: Verdict; readonly events: readonly HistoryEvent[]; readonly header: RunHeader }> {
  const { verdict, file: path } = await laboratory.run({ scene: id, client: 'naive' }, never);
  const { header, events } = (await readHistory(path)).history;
  return { verdict, header, events: events.toSorted((a, b) => a.time - b.time || a.index - b.index) };
}
