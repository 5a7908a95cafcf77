/** Positions of step mode that were captured on real servers. Run this file with Node to capture them again. */
import { readFileSync, writeFileSync } from 'node:fs';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import { migrate } from '../../src/common/history/migration/migrate.ts';
import { applyChange, emptyView, type View } from '../../src/common/protocol/panel-state.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import { findById } from '../../src/course/lookup.ts';
import { labs } from '../../src/labs/index.ts';
import { testLabSession } from '../support/labs/lab-session.ts';
import { viewOf } from '../support/panel/panel-views.ts';

const challenges = {
  lock: ['redis-lock', 'two-holders'],
  queue: ['zk-sequential-lock', 'jump-the-queue'],
  saga: ['saga', 'paid-and-rejected'],
  rows: ['locks-and-transactions', 'oversell'],
} as const;
type Name = keyof typeof challenges;
type Captured = Pick<View, 'run' | 'step'>;

const file = new URL('../fixtures/step-positions.json.br', import.meta.url);

/** Returns the view after each prefix of the solution, then after only finishing, and last on the fixed code. */
export async function recordedPositions(name: Name): Promise<View[]> {
  const [id, challenge] = challenges[name];
  const lab = await describeLab(findById('lab', labs, id));
  const positions: Captured[] = JSON.parse(brotliDecompressSync(readFileSync(file)).toString())[name];
  return positions.map(({ run, step }) =>
    viewOf(undefined, { run: run && { ...run, ...migrate(run) }, step, lab, page: 'challenge', challenge }),
  );
}

async function capture(name: Name): Promise<Captured[]> {
  const [id, challenge] = challenges[name];
  const lab = findById('lab', labs, id);
  const { client, fixed, solution } = (await describeLab(lab)).challenges.find((one) => one.id === challenge);
  const { signal } = new AbortController();
  let view = emptyView;
  const session = await testLabSession([lab], { runtime: 'processes' }, (message) => {
    view = message.type === 'batch' ? message.changes.reduce(applyChange, view) : message.view;
  });
  const prefixes = Array.from({ length: solution.length + 1 }, (_, count) => ({ moves: solution.slice(0, count) }));
  const positions: Captured[] = [];
  try {
    await session.open(id, signal, () => {});
    for (const request of [...prefixes, { moves: ['finish'] }, { moves: solution, client: fixed, adapt: true }]) {
      const step = await session.step({ challenge, client, ...request }, signal);
      positions.push(structuredClone({ run: view.run, step: { ...step, end: step.end && { ...step.end, file: '' } } }));
    }
  } finally {
    await session.close();
  }
  return positions;
}

if (process.argv[1] === import.meta.filename) {
  const all: Partial<Record<Name, Captured[]>> = {};
  for (const name of Object.keys(challenges) as Name[]) all[name] = await capture(name);
  writeFileSync(file, brotliCompressSync(JSON.stringify(all)));
}
