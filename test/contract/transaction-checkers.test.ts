/**
 * Runs the transaction checkers on state from real servers: journal rows, prepared transactions, lock waits and
 * streams.
 */
import assert from 'node:assert/strict';
import pg from 'pg';
import { migrateEvents } from '../../src/common/history/migration/migrate.ts';
import type { HistoryEvent, ServerState } from '../../src/common/protocol/history.ts';
import { postgresJournal } from '../../src/course/workloads/services/postgres-journal.ts';
import { checkExactlyOnce } from '../../src/engine/checkers/messaging/exactly-once.ts';
import { committed } from '../../src/engine/checkers/messaging/message-effects.ts';
import { checkMoneyConserved } from '../../src/engine/checkers/transactions/money-conservation.ts';
import { checkIsolation } from '../../src/engine/checkers/transactions/saga-isolation.ts';
import { checkUnfinished } from '../../src/engine/checkers/transactions/unfinished-work.ts';
import { Recorder } from '../../src/engine/recording/recorder.ts';
import { stateEvent } from '../../src/engine/recording/state-event.ts';
import { ValueOwners } from '../../src/engine/recording/value-owners.ts';
import type { Observation } from '../../src/servers/core/admin.ts';
import { adminOf } from '../../src/servers/registry.ts';
import type { ServerNode } from '../../src/servers/runtimes/runtime.ts';
import { processesRuntime, startOptions, uniqueId } from './support/runtimes.ts';
import { redis } from './support/server-operations.ts';

const testRuntime = processesRuntime();
const nodes: Record<'accounts' | 'broker', ServerNode> = {} as never;
const content = `
CREATE TABLE account (owner text PRIMARY KEY, balance bigint NOT NULL);
CREATE TABLE step (saga text, kind text, amount bigint, PRIMARY KEY (saga, kind));
CREATE TABLE outbox (id text PRIMARY KEY);
CREATE TABLE payment (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, message text);
INSERT INTO account VALUES ('ann', 10000), ('shop', 0); ${postgresJournal}`;

let recorder: Recorder;
let observations: Observation[] = [];
const sessions: pg.Client[] = [];
let ops = 0;

/** Opens a session on behalf of a process. */
async function session(process: string): Promise<pg.Client> {
  const client = new pg.Client({ ...nodes.accounts.endpoint, application_name: process });
  client.on('error', () => {});
  await client.connect();
  sessions.push(client);
  return client;
}

/** Runs the statements and records them as the commands of one operation, as a lab would. */
async function operation(
  process: string,
  name: string,
  statements: readonly string[],
  value: unknown = {},
): Promise<number> {
  const client = await session(process);
  const op = ops++;
  const fields = { process, operation: name, op };
  recorder.record({ type: 'invoke', time: recorder.now(), ...fields, value });
  for (const statement of statements) {
    const command = { process, operation: 'postgres.query', op: ops++, parent: op, service: 'accounts' };
    recorder.record({ type: 'invoke', time: recorder.now(), ...command, value: [statement] });
    const { rowCount } = await client.query(statement);
    recorder.record({ type: 'ok', time: recorder.now(), ...command, value: { rowCount } });
  }
  recorder.record({ type: 'ok', time: recorder.now(), ...fields });
  return op;
}

async function look(): Promise<readonly HistoryEvent[]> {
  for (const observation of observations) await observation.refresh();
  return migrateEvents(recorder.sorted());
}

const add = (owner: string, amount: number): string =>
  `UPDATE account SET balance = balance + ${amount} WHERE owner = '${owner}'`;
const set = (owner: string, balance: number): string =>
  `UPDATE account SET balance = ${balance} WHERE owner = '${owner}'`;
const log = (kind: 'take' | 'refund', amount: number): string =>
  `INSERT INTO step VALUES ('s-1', '${kind}', ${amount})`;
const transaction = (...statements: readonly string[]): string[] => ['BEGIN', ...statements, 'COMMIT'];

const row = ({ value }: ServerState): Record<string, never> => JSON.parse(value ?? '{}');
const money = {
  held: (state: ServerState): number | undefined => (state.key.startsWith('account/') ? row(state).balance : undefined),
};
const isolation = {
  value: money.held,
  step(state: ServerState) {
    const { saga = '', kind = '', amount = 0 } = state.key.startsWith('step/') ? row(state) : {};
    return kind === '' ? undefined : { saga, compensation: kind === 'refund', change: amount };
  },
};

describe('transaction checkers on real servers', () => {
  before(async () => {
    nodes.accounts = await testRuntime.runtime.start(uniqueId('postgres'), 'postgres', startOptions());
    nodes.broker = await testRuntime.runtime.start(uniqueId('redis'), 'redis', startOptions());
  });
  beforeEach(async () => {
    recorder = new Recorder(() => {});
    ops = 0;
    await adminOf('postgres').fill?.(nodes.accounts.endpoint, content);
    const owners = new ValueOwners(['payer', 'other']);
    const watch = ['account', 'step', 'outbox', 'payment', 'prepared/', 'waiting/', 'messages'];
    const observe = ([id, node]: [string, ServerNode]): Promise<Observation> =>
      adminOf(node.kind).observe(node.endpoint, watch, (seen) =>
        recorder.record(stateEvent(id, seen, recorder.now(), owners)),
      );
    observations = await Promise.all(Object.entries(nodes).map(observe));
  });
  afterEach(async () => {
    await Promise.all(observations.map((observation) => observation.close()));
    await Promise.all(sessions.splice(0).map((client) => client.end()));
    for (const node of Object.values(nodes)) await adminOf(node.kind).reset(node.endpoint);
  });
  after(() => testRuntime.close());

  it('detect a temporarily lost cent even though the final balances add up', async () => {
    await operation('payer', 'pay', transaction(add('ann', -2500), add('shop', 2500)));
    assert.equal(checkMoneyConserved(await look(), { ...money, throughout: true }).name, 'money-conserved');
    const wrong = await operation('payer', 'pay', transaction(add('ann', -2500), add('shop', 2499)));
    await operation('payer', 'fix', transaction(add('shop', 1)));
    assert.equal(checkMoneyConserved(await look(), money).outcome, 'holds');
    const result = checkMoneyConserved(await look(), { ...money, throughout: true });
    assert.equal(result.name, 'money-lost');
    assert.deepEqual(result.operations, [wrong]);
  });

  it('detect an update that a compensation overwrote', async () => {
    await operation('payer', 'take', transaction(add('ann', -2500), log('take', -2500)));
    const other = await operation('other', 'deposit', [add('ann', 1000)]);
    const back = await operation('payer', 'refund', transaction(set('ann', 10_000), log('refund', 2500)));
    const result = checkIsolation(await look(), isolation);
    assert.equal(result.name, 'lost-update');
    assert.deepEqual(result.operations, [other, back]);
  });

  it('accept a compensation that adds to the current balance', async () => {
    await operation('payer', 'take', transaction(add('ann', -2500), log('take', -2500)));
    await operation('other', 'deposit', [add('ann', 1000)]);
    await operation('payer', 'refund', transaction(add('ann', 2500), log('refund', 2500)));
    assert.equal(checkIsolation(await look(), isolation).outcome, 'holds');
  });

  it('detect a message that took effect twice', async () => {
    await operation('payer', 'promise', [`INSERT INTO outbox VALUES ('m-1')`]);
    const pay = `INSERT INTO payment (message) VALUES ('m-1')`;
    const both = [await operation('other', 'consume', [pay]), await operation('other', 'consume', [pay])];
    const result = checkExactlyOnce(await look(), {
      effect: (state) => (state.key.startsWith('payment/') ? { id: row(state).message ?? '' } : undefined),
      wanted: committed(({ key }) => (key.startsWith('outbox/') ? key.slice('outbox/'.length) : undefined)),
    });
    assert.equal(result.name, 'duplicate-effect');
    assert.deepEqual(result.operations, both);
  });

  it('detect an in-doubt transaction and the client that it blocks', async () => {
    const op = await operation('payer', 'pay', ['BEGIN', add('ann', -2500), `PREPARE TRANSACTION 'o-1'`]);
    const waiting = (await session('other')).query(add('ann', 1));
    waiting.catch(() => {});
    await recorder.until((event) => event.type === 'state' && event.key === 'waiting/other', {
      what: 'the other client is blocked',
      limit: 3000,
      signal: new AbortController().signal,
      after: 0,
    });
    const result = checkUnfinished(await look());
    assert.equal(result.name, 'left-open');
    // The verdict's `cause` must mention the blocked client, whose name is 'other'.
    assert.match(result.cause?.en ?? '', /\bother\b/);
    assert.deepEqual(result.operations, [op]);
    await (await session('payer')).query(`ROLLBACK PREPARED 'o-1'`);
    await waiting;
    assert.equal(checkUnfinished(await look()).outcome, 'holds');
  });

  it('detect a message that was delivered but never acknowledged', async () => {
    await operation('payer', 'consume', []);
    await redis(nodes.broker.endpoint, async (client) => {
      await client.xgroup('CREATE', 'messages', 'payments', '0', 'MKSTREAM');
      const id = (await client.xadd('messages', '*', 'id', 'm-1')) as string;
      await client.xreadgroup('GROUP', 'payments', 'one', 'STREAMS', 'messages', '>');
      const result = checkUnfinished(await look());
      assert.equal(result.name, 'left-open');
      assert.ok(result.sentence.en.includes(id));
      await client.xack('messages', 'payments', id);
      assert.equal(checkUnfinished(await look()).outcome, 'holds');
    });
  });
});
