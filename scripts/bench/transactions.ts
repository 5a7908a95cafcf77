/**
 * Compares the transactions' patterns in one run: `npm run bench:transactions -- [--transfers 10000] [--workers 8]
 * [--only two-phase-commit]`. Each moves so many transfers from accounts in one Postgres to accounts in another. Money has
 * to be conserved to the cent, and nothing may be open 10 s later; else it fails. The figure that counts is the throughput as
 * a share of that of the same two changes as two plain commits (BEGIN, the change, COMMIT, both at once), measured in
 * turn with the others. Services are called in this process, without HTTP: it is the databases' work that is compared. Every
 * statement with values is prepared once in each session, also for the plain commits.
 */
import { parseArgs } from 'node:util';
import { Bank } from './transactions/bank.ts';
import type { Contender } from './transactions/contender.ts';
import { measure } from './transactions/measure.ts';
import { messageTable } from './transactions/message-table.ts';
import { bare, plain } from './transactions/plain.ts';
import { measureRelay } from './transactions/relay.ts';
import { longerSaga, saga } from './transactions/saga.ts';
import { tcc } from './transactions/tcc.ts';
import { twoPhaseCommit } from './transactions/two-phase-commit.ts';

const patterns: Readonly<Record<string, Contender>> = {
  'two-phase-commit': twoPhaseCommit,
  tcc,
  saga,
  'local-message-table': messageTable,
  'saga-longer': longerSaga,
};

const { values } = parseArgs({
  options: {
    transfers: { type: 'string', default: '10000' },
    workers: { type: 'string', default: '8' },
    only: { type: 'string', multiple: true },
  },
});
/** A part of its own: the relay of the message table, by itself. */
const relay = 'outbox-relay';
const load = { transfers: Number(values.transfers), workers: Number(values.workers) };
const names = [...Object.keys(patterns), relay];
const wanted = values.only ?? names;
const counts = Object.values(load).every((count) => Number.isInteger(count) && count > 0);
if (!counts || wanted.some((name) => !names.includes(name))) {
  process.stderr.write(
    `usage: npm run bench:transactions -- [--transfers <n>] [--workers <n>] [--only ${names.join('|')}]…\n`,
  );
  process.exit(2);
}
/** In servers of its own. */
async function inWorld(use: (world: Bank) => Promise<void>): Promise<void> {
  const world = new Bank();
  try {
    await world.start();
    await use(world);
  } finally {
    await world.close();
  }
}

const chosen = wanted.flatMap((name) => patterns[name] ?? []);
if (chosen.length > 0) await inWorld((world) => measure(world, [plain, bare, ...chosen], load));
if (wanted.includes(relay)) await inWorld(measureRelay);
process.exit(0);
