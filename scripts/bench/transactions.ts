/**
 * Compares the distributed transaction patterns.
 * Usage: npm run bench:transactions -- [--transfers 10000] [--workers 8] [--only two-phase-commit]
 *
 * Each pattern transfers money from accounts on one Postgres server to accounts on another. The benchmark fails unless
 * the balances match to the cent and all remaining work finishes within 10 s.
 *
 * The main result is throughput relative to a baseline that makes the same two updates in two parallel, uncoordinated
 * transactions (BEGIN, UPDATE, COMMIT). The baseline and the patterns run in alternating batches. Services are called
 * in-process, without HTTP, to isolate the database work. Every parameterized statement is prepared once per session,
 * including in the baseline.
 */
import { parseArgs } from 'node:util';
import { countArgument, exitWithUsage } from '../usage.ts';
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
/** Name of the separate benchmark for the outbox relay. */
const relay = 'outbox-relay';
const names = [...Object.keys(patterns), relay];
const wanted = values.only ?? names;
const usage = `bench:transactions -- [--transfers <n>] [--workers <n>] [--only ${names.join('|')}]…`;
const load = { transfers: countArgument(values.transfers, usage), workers: countArgument(values.workers, usage) };
if (wanted.some((name) => !names.includes(name))) exitWithUsage(usage);
/** Runs a benchmark on fresh servers. */
async function withBank(use: (bank: Bank) => Promise<void>): Promise<void> {
  await using bank = new Bank();
  await bank.start();
  await use(bank);
}

const chosen = wanted.flatMap((name) => patterns[name] ?? []);
if (chosen.length > 0) await withBank((bank) => measure(bank, [plain, bare, ...chosen], load));
if (wanted.includes(relay)) await withBank(measureRelay);
process.exit(0);
