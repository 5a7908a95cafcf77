/**
 * Tests two-phase commit on three Postgres servers. Each test case must pass against the real implementation and fail
 * against one or more mutants (copies with deliberate bugs).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Branch, Committed, TwoPhaseCommit } from '../../../src/patterns/two-phase-commit.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { quickSubset } from '../../support/full-suite.ts';
import { Commands } from '../../support/patterns/command-boundaries.ts';
import { TestDatabase } from '../../support/patterns/databases.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';

type Pattern = typeof import('../../../src/patterns/two-phase-commit.ts');
type Name = 'orders' | 'inventory' | 'accounts';

const file = join(import.meta.dirname, '../../../src/patterns/two-phase-commit.ts');
const place = processesRuntime();
const names: readonly Name[] = ['orders', 'inventory', 'accounts'];
const price = 30;
/** The initial number of items in stock. The account starts with exactly enough money to buy the entire stock. */
const many = 1000;

const content: Readonly<Record<Name, string>> = {
  orders: 'CREATE TABLE orders (id text PRIMARY KEY)',
  inventory: `CREATE TABLE stock (article text PRIMARY KEY, count int NOT NULL CHECK (count >= 0));
    INSERT INTO stock VALUES ('tea', ${many})`,
  accounts: `CREATE TABLE accounts (owner text PRIMARY KEY, balance int NOT NULL CHECK (balance >= 0));
    INSERT INTO accounts VALUES ('ann', ${many * price});
    CREATE TABLE mandates (owner text REFERENCES accounts DEFERRABLE INITIALLY DEFERRED)`,
};

let nodes: Readonly<Record<Name, ServerNode>>;
/** The test's own connections, which are separate from the coordinators' connections. */
let control: Readonly<Record<Name, TestDatabase>>;
let opened: TestDatabase[] = [];

/** A simulated coordinator process, with its own connections and command boundaries. */
interface Process {
  /** The application name that `gone` looks for in `pg_stat_activity`. */
  readonly application: string;
  readonly commit: TwoPhaseCommit;
  readonly commands: Commands;
  readonly databases: Readonly<Record<Name, TestDatabase>>;
  sever(): void;
}

/**
 * Intercepts a command that a coordinator sends to a server. `name` is the server's name, or 'log' for the decision
 * log.
 */
type Between = (name: string, command: string, send: () => Promise<unknown>) => Promise<unknown>;

function coordinator(
  { TwoPhaseCommit }: Pattern,
  { name = 'shop', between = (_, __, send) => send() }: { name?: string; between?: Between } = {},
): Process {
  const commands = new Commands();
  const application = uniqueId('coordinator');
  const open = (node: ServerNode, server: string): TestDatabase => {
    const config = { ...node.endpoint, application_name: application };
    const database = new TestDatabase(config, <T>(command: string, send: () => Promise<T>) =>
      commands.around(command, () => between(server, command, send) as Promise<T>),
    );
    opened.push(database);
    return database;
  };
  const databases = {
    orders: open(nodes.orders, 'orders'),
    inventory: open(nodes.inventory, 'inventory'),
    accounts: open(nodes.accounts, 'accounts'),
  };
  const log = open(nodes.orders, 'log');
  const sever = (): void => {
    for (const database of [...Object.values(databases), log]) database.sever();
  };
  return { application, commit: new TwoPhaseCommit(name, databases, log), commands, databases, sever };
}

/**
 * Returns a command interceptor that detects retries. The `retried` promise resolves when a failed command is sent
 * again.
 */
function refusals(): { readonly between: Between; readonly retried: Promise<void> } {
  const refused = new Set<string>();
  const { promise: retried, resolve } = Promise.withResolvers<void>();
  const between: Between = async (name, command, send) => {
    if (refused.has(`${name} ${command}`)) resolve();
    try {
      return await send();
    } catch (error) {
      refused.add(`${name} ${command}`);
      throw error;
    }
  };
  return { between, retried };
}

let purchases = 0;

/** Returns the branches of a purchase, which create an order, take one item from stock and charge the account. */
function purchase(): Record<Name, Branch> {
  purchases += 1;
  const id = `order-${purchases}`;
  return {
    orders: (session) => session.query('INSERT INTO orders VALUES ($1)', [id]),
    inventory: (session) => session.query("UPDATE stock SET count = count - 1 WHERE article = 'tea'"),
    accounts: (session) => session.query("UPDATE accounts SET balance = balance - $1 WHERE owner = 'ann'", [price]),
  };
}

/** Counts the committed purchases in each database. */
async function seen(): Promise<Record<Name, number>> {
  const number = async (name: Name, query: string): Promise<number> =>
    Number((await control[name].query<{ n: number }>(query)).rows[0]?.n);
  const [orders, inventory, accounts] = await Promise.all([
    number('orders', 'SELECT count(*)::int AS n FROM orders'),
    number('inventory', `SELECT ${many} - count AS n FROM stock`),
    number('accounts', `SELECT (${many * price} - balance)::float / ${price} AS n FROM accounts`),
  ]);
  return { orders, inventory, accounts };
}

async function assertSeen(count: number, when = ''): Promise<void> {
  assert.deepEqual(await seen(), { orders: count, inventory: count, accounts: count }, when);
}

/** Returns the IDs of the prepared transactions on all servers. */
async function prepared(): Promise<string[]> {
  const gids = names.map((name) => control[name].query<{ gid: string }>('SELECT gid FROM pg_prepared_xacts'));
  return (await Promise.all(gids)).flatMap(({ rows }) => rows.map(({ gid }) => gid));
}

async function decisions(): Promise<{ commit: number; abort: number }> {
  const { rows } = await control.orders.query<{ outcome: string }>('SELECT outcome FROM decisions');
  const of = (wanted: string): number => rows.filter(({ outcome }) => outcome === wanted).length;
  return { commit: of('commit'), abort: of('abort') };
}

/** Repeats recovery until no prepared transactions remain. */
async function recoverAll(commit: TwoPhaseCommit, when = ''): Promise<void> {
  const until = performance.now() + 5000;
  for (;;) {
    const { untold } = await commit.recover();
    assert.deepEqual(untold, [], when);
    const left = await prepared();
    if (left.length === 0) return;
    assert.ok(performance.now() < until, `still prepared after 5 s, ${when}: ${left.join(', ')}`);
  }
}

/** Returns whether the transaction committed. Fails the test unless it commits or aborts within 5 seconds. */
async function outcomeOf({ TransactionAborted }: Pattern, transaction: Promise<Committed>): Promise<boolean> {
  const end = await Promise.race([
    transaction.then(
      () => 'committed',
      (error: unknown) => (error instanceof TransactionAborted ? 'aborted' : error),
    ),
    pause(5000, 'neither committed nor aborted', { ref: false }),
  ]);
  assert.ok(end === 'committed' || end === 'aborted', String(end));
  return end === 'committed';
}

interface Case {
  readonly name: string;
  /** The mutants that this test case must detect. Each inner array lists the source edits for one mutant. */
  readonly bugs: readonly (readonly Bug[])[];
  run(pattern: Pattern): Promise<void>;
}

const decidesFirst =
  'const outcome = await this.#decided(id);\n    const unacknowledged = await this.#sendDecision(id, branches, outcome);';
const presumes = "const outcome = await this.#decide(id, 'abort');";

const cases: readonly Case[] = [
  {
    name: 'recovers atomically within 5 s of a coordinator crash at any point, and leaves nothing for a second recovery',
    bugs: [
      // The decision is never logged.
      [['const outcome = await this.#decided(id);', "const outcome = 'commit' as Outcome;"]],
      // The decision is logged only after the branches commit.
      [
        [
          decidesFirst,
          "const unacknowledged = await this.#sendDecision(id, branches, 'commit');\n    const outcome = await this.#decided(id);",
        ],
      ],
      // Recovery ignores transactions that have no logged decision.
      [
        [
          presumes,
          `if ((await this.#log.query('SELECT FROM decisions WHERE id = $1', [id])).rowCount === 0) continue;\n      ${presumes}`,
        ],
      ],
      // Recovery aborts every transaction, regardless of the log.
      [[presumes, "const outcome = 'abort' as Outcome;"]],
    ],
    async run(pattern) {
      const whole = coordinator(pattern);
      await whole.commit.transact(purchase());
      let committed = 1;
      for (let boundary = 1; boundary <= whole.commands.passed; boundary += 1) {
        const when = `crashed at boundary ${boundary}`;
        const { application, commit, commands, sever } = coordinator(pattern);
        const died = commands.dieAt(boundary, sever);
        commit.transact(purchase()).catch(() => {});
        await died;
        await gone(application, sever);
        const after = coordinator(pattern);
        await recoverAll(after.commit, when);
        assert.deepEqual(await after.commit.recover(), { committed: [], aborted: [], untold: [] }, when);
        const { orders } = await seen();
        committed = Math.max(orders, committed);
        await assertSeen(committed, when);
        // If the coordinator crashes before it sends the decision to the log, the transaction must abort. If the
        // coordinator crashes after the log responds, the transaction must commit.
        const decided = 2 * (3 * names.length) + 1;
        if (boundary <= decided) assert.equal(orders, 1, when);
        if (boundary > decided) assert.equal(orders, 1 + boundary - decided, when);
        after.sever();
      }
      assert.equal((await decisions()).commit, committed);
    },
  },
  {
    name: 'makes its decision durable before committing any branch, so the decision survives a log server crash',
    bugs: [
      [
        [
          decidesFirst,
          "const deciding = this.#decided(id);\n    const unacknowledged = await this.#sendDecision(id, branches, 'commit');\n    const outcome = await deciding;",
        ],
      ],
    ],
    async run(pattern) {
      // Delay the write to the decision log, and then crash the server that stores the log.
      const way = Promise.withResolvers<void>();
      const asked = Promise.withResolvers<void>();
      const { commit, commands, sever } = coordinator(pattern, {
        between: async (name, _, send) => {
          if (name === 'log') {
            asked.resolve();
            await way.promise;
          }
          return send();
        },
      });
      const stop = commands.stopAt(['before', 'COMMIT PREPARED']);
      const transaction = commit.transact(purchase());
      transaction.catch(() => {});
      await asked.promise;
      const early = await Promise.race([stop.reached.then(() => 'committing'), pause(200, 'waiting for the log')]);
      assert.equal(early, 'waiting for the log');
      way.resolve();
      await stop.reached;
      sever();
      await nodes.orders.kill();
      await nodes.orders.restart();
      await reopen();
      assert.deepEqual(await decisions(), { commit: 1, abort: 0 });
      await recoverAll(coordinator(pattern).commit);
      await assertSeen(1);
    },
  },
  {
    name: 'aborts all branches when one database votes no during PREPARE',
    bugs: [[['if (against) {', 'if (against && votes.length === 0) {']]],
    async run(pattern) {
      const { commit } = coordinator(pattern);
      const transaction = commit.transact({
        ...purchase(),
        // This violates a deferred constraint, which is checked during PREPARE TRANSACTION.
        accounts: (session) => session.query("INSERT INTO mandates VALUES ('nobody')"),
      });
      assert.equal(await outcomeOf(pattern, transaction), false);
      await assertSeen(0);
      assert.deepEqual(await prepared(), []);
      assert.deepEqual(await decisions(), { commit: 0, abort: 0 });
    },
  },
  {
    name: 'aborts all branches when a server has reached max_prepared_transactions',
    bugs: [[['if (against) {', 'if (against && votes.length === 0) {']]],
    async run(pattern) {
      for (let i = 0; i < 64; i += 1) await prepareAs(`other:${i}`);
      const { commit } = coordinator(pattern);
      assert.equal(await outcomeOf(pattern, commit.transact(purchase())), false);
      assert.deepEqual((await seen()).orders, 0);
      assert.equal((await prepared()).length, 64);
    },
  },
  {
    name: 'waits for all votes, even after one branch has voted no',
    bugs: [
      [
        ['Promise.allSettled(Object', 'Promise.all(Object'],
        ['const against = votes.find', 'const against = [].find'],
      ],
    ],
    async run(pattern) {
      const { commit, commands } = coordinator(pattern);
      const stop = commands.stopAt(['before', ':inventory']);
      const transaction = commit.transact({
        ...purchase(),
        accounts: () => Promise.reject(new Error('no money')),
      });
      transaction.catch(() => {});
      await stop.reached;
      await Promise.race([transaction.catch(() => {}), pause(1000)]);
      stop.go();
      assert.equal(
        await outcomeOf(
          pattern,
          transaction.catch((error: Error) => {
            throw error.message === 'no money' ? new pattern.TransactionAborted() : error;
          }),
        ),
        false,
      );
      for (let left = 20; left > 0; left -= 1) await prepared();
      assert.deepEqual(await prepared(), []);
      await assertSeen(0);
    },
  },
  {
    name: 'rolls back a prepared branch when the response to PREPARE is lost',
    bugs: [
      [
        [
          "await this.#sendDecision(id, branches, 'abort');",
          "await this.#sendDecision(id, branches.filter((_, i) => votes[i]?.status === 'fulfilled'), 'abort');",
        ],
      ],
    ],
    async run(pattern) {
      const { commit } = coordinator(pattern, { between: losesReply('inventory', 'PREPARE TRANSACTION') });
      assert.equal(await outcomeOf(pattern, commit.transact(purchase())), false);
      assert.deepEqual(await prepared(), []);
      await assertSeen(0);
    },
  },
  {
    name: 'does not treat a branch as prepared if it swallowed an SQL error',
    bugs: [[['if (failure) throw', 'if (failure && !failure) throw']]],
    async run(pattern) {
      const { commit } = coordinator(pattern);
      const work = purchase();
      const transaction = commit.transact({
        ...work,
        accounts: async (session) => {
          await work.accounts(session);
          await session.query("UPDATE accounts SET balance = -1 WHERE owner = 'ann'").catch(() => {});
        },
      });
      assert.equal(await outcomeOf(pattern, transaction), false);
      await assertSeen(0);
    },
  },
  {
    name: 'commits a branch that recovered from an error by rolling back to a savepoint',
    bugs: [[['failure = undefined;\n      return result', 'return result']]],
    async run(pattern) {
      const { commit } = coordinator(pattern);
      const work = purchase();
      const transaction = commit.transact({
        ...work,
        accounts: async (session) => {
          await session.query('SAVEPOINT before');
          await session.query("UPDATE accounts SET balance = -1 WHERE owner = 'ann'").catch(() => {});
          await session.query('ROLLBACK TO SAVEPOINT before');
          await work.accounts(session);
        },
      });
      assert.equal(await outcomeOf(pattern, transaction), true);
      await assertSeen(1);
    },
  },
  {
    name: 'reaches a single decision when recovery runs at any point of a live transaction',
    bugs: [
      // Recovery does not log its decision to abort.
      [
        [
          presumes,
          "const outcome = ((await this.#log.query<{ outcome: Outcome }>('SELECT outcome FROM decisions WHERE id = $1', [id])).rows[0]?.outcome ?? 'abort') as Outcome;",
        ],
      ],
      // A later decision overwrites an earlier one.
      [['SET outcome = made.outcome', 'SET outcome = EXCLUDED.outcome']],
      // The coordinator uses its proposed outcome instead of the logged outcome.
      [
        [
          'return await this.#decide(id, ',
          'return await (async (...asked: [string, Outcome]) => { await this.#decide(...asked); return asked[1]; })(id, ',
        ],
      ],
    ],
    async run(pattern) {
      let committed = 0;
      for (let boundary = 1; boundary <= 2 * (4 * names.length + 1); boundary += 1) {
        const when = `paused at boundary ${boundary}`;
        const first = coordinator(pattern);
        const second = coordinator(pattern);
        const stop = first.commands.stopAt(boundary);
        const transaction = first.commit.transact(purchase());
        transaction.catch(() => {});
        await stop.reached;
        // Wait for any statements that the other branches are still running.
        await idle();
        await recoverAll(second.commit, when);
        stop.go();
        if (await outcomeOf(pattern, transaction)) committed += 1;
        await recoverAll(second.commit, when);
        await assertSeen(committed, when);
        assert.equal((await decisions()).commit, committed, when);
        for (const { sever } of [first, second]) sever();
      }
      assert.ok(committed > 0 && committed < 20, `${committed} committed`);
    },
  },
  {
    name: 'stays atomic when the coordinator finishes at any point of a recovery',
    bugs: [
      [
        [
          presumes,
          `const outcome = ((await this.#log.query<{ outcome: Outcome }>('SELECT outcome FROM decisions WHERE id = $1', [id])).rows[0]?.outcome ?? 'abort') as Outcome;`,
        ],
      ],
      [['SET outcome = made.outcome', 'SET outcome = EXCLUDED.outcome']],
    ],
    async run(pattern) {
      let committed = 0;
      // Recovery queries three databases, logs a decision, and sends it to all three.
      for (let boundary = 1; boundary <= 2 * (names.length + 1 + names.length); boundary += 1) {
        const when = `recovery paused at boundary ${boundary}`;
        const first = coordinator(pattern);
        const undecided = first.commands.stopAt(['before', 'INSERT INTO decisions']);
        const transaction = first.commit.transact(purchase());
        transaction.catch(() => {});
        await undecided.reached;
        const second = coordinator(pattern);
        const stop = second.commands.stopAt(boundary);
        const recovery = second.commit.recover();
        await stop.reached;
        undecided.go();
        if (await outcomeOf(pattern, transaction)) committed += 1;
        stop.go();
        assert.deepEqual((await recovery).untold, [], when);
        await recoverAll(second.commit, when);
        await assertSeen(committed, when);
        for (const { sever } of [first, second]) sever();
      }
    },
  },
  {
    name: 'supports two concurrent recoveries',
    bugs: [[['if (code === notThere) return;', '']]],
    async run(pattern) {
      const first = coordinator(pattern);
      const undecided = first.commands.stopAt(['after', 'INSERT INTO decisions']);
      first.commit.transact(purchase()).catch(() => {});
      await undecided.reached;
      first.sever();
      const [one, other] = [coordinator(pattern), coordinator(pattern)];
      const [stopOne, stopOther] = [one, other].map(({ commands }) =>
        commands.stopAt(['after', 'INSERT INTO decisions']),
      );
      const recoveries = [one.commit.recover(), other.commit.recover()];
      await Promise.all([stopOne?.reached, stopOther?.reached]);
      stopOne?.go();
      stopOther?.go();
      for (const { untold } of await Promise.all(recoveries)) assert.deepEqual(untold, []);
      await assertSeen(1);
      assert.deepEqual(await prepared(), []);
    },
  },
  {
    name: 'waits while another session is committing the same branch',
    bugs: [
      [['if (code !== busy || left <= 0) throw error;', 'throw error;']],
      [['if (code === notThere) return;', 'if (code === notThere || code === busy) return;']],
    ],
    async run(pattern) {
      const first = coordinator(pattern);
      const undecided = first.commands.stopAt(['after', 'INSERT INTO decisions']);
      first.commit.transact(purchase()).catch(() => {});
      await undecided.reached;
      first.sever();
      // Make COMMIT PREPARED wait for a nonexistent replica, which keeps the prepared transaction busy.
      await replica("'nobody'");
      try {
        const one = coordinator(pattern).commit.recover();
        while ((await waitingForReplica()) === 0) await pause(2);
        const { between, retried } = refusals();
        const recovery = coordinator(pattern, { between }).commit.recover();
        const state = await Promise.race([recovery.then(({ untold }) => untold), retried.then(() => 'waits')]);
        assert.equal(state, 'waits');
        await replica("''");
        for (const { untold } of await Promise.all([one, recovery])) assert.deepEqual(untold, []);
      } finally {
        await replica("''");
      }
      await assertSeen(1);
    },
  },
  {
    name: 'ignores prepared transactions that it does not own',
    bugs: [
      [[' AND starts_with(gid, $1)', " AND starts_with($1, 'shop')"]],
      [['gid.endsWith(end) ?', 'gid.length > 0 ?']],
      [[':`, olderThan],\n    );\n    // Several participants', '`, olderThan],\n    );\n    // Several participants']],
    ],
    async run(pattern) {
      // Recovery must ignore all of these prepared transactions. The 'shop-2' and 'shop2' transactions belong to other
      // coordinators with similar names. The last transaction belongs to this coordinator, but is for a different
      // database on the same server.
      const others = ['by hand', 'other:1:accounts', 'shop-2:1:accounts', 'shop2:1:accounts', 'shop:1:savings'];
      for (const gid of others) await prepareAs(gid);
      const { commit } = coordinator(pattern);
      assert.deepEqual(await commit.recover(), { committed: [], aborted: [], untold: [] });
      assert.deepEqual((await prepared()).toSorted(), others.toSorted());
      assert.deepEqual(await decisions(), { commit: 0, abort: 0 });
    },
  },
  {
    name: 'does not recover transactions that are newer than `olderThan`',
    bugs: [[["AND prepared <= clock_timestamp() - $2 * interval '1 ms'", 'AND $2 >= 0']]],
    async run(pattern) {
      const { commit, commands } = coordinator(pattern);
      const undecided = commands.stopAt(['before', 'INSERT INTO decisions']);
      const transaction = commit.transact(purchase());
      transaction.catch(() => {});
      await undecided.reached;
      const { aborted } = await coordinator(pattern).commit.recover(60_000);
      undecided.go();
      assert.deepEqual(aborted, []);
      assert.equal(await outcomeOf(pattern, transaction), true);
      await assertSeen(1);
    },
  },
  {
    name: 'checks the log when the response to writing its decision is lost',
    bugs: [
      [[".catch(() => this.#decide(id, 'abort'))", '']],
      [[".catch(() => this.#decide(id, 'abort'))", ".catch(() => 'abort' as Outcome)"]],
    ],
    async run(pattern) {
      const { commit } = coordinator(pattern, { between: losesReply('log', 'INSERT INTO decisions') });
      assert.equal(await outcomeOf(pattern, commit.transact(purchase())), true);
      await assertSeen(1);
    },
  },
  {
    name: 'stays in doubt while the log is unreachable, and then recovers the logged outcome',
    bugs: [
      [
        [
          'throw new TransactionInDoubt(',
          "await this.#sendDecision(id, Object.keys(this.#databases), 'abort');\n      throw new TransactionInDoubt(",
        ],
      ],
    ],
    async run(pattern) {
      // The decision reaches the log, but the response and all later requests are lost.
      let arrived = 0;
      const { commit } = coordinator(pattern, {
        between: async (name, _, send) => {
          if (name !== 'log') return send();
          arrived += 1;
          if (arrived === 1) await send();
          throw new Error('no response');
        },
      });
      await assert.rejects(commit.transact(purchase()), pattern.TransactionInDoubt);
      assert.equal((await prepared()).length, names.length);
      await recoverAll(coordinator(pattern).commit);
      await assertSeen(1);
    },
  },
  {
    name: 'commits while a database is unreachable, reports that database, and completes its branch during recovery',
    bugs: [
      [["results[i]?.status === 'rejected'", "results[i]?.status !== 'rejected' && i < 0"]],
      [['Promise.allSettled(branches', 'Promise.all(branches']],
    ],
    async run(pattern) {
      const { commit } = coordinator(pattern, {
        between: (name, command, send) =>
          name === 'accounts' && command.startsWith('COMMIT') ? Promise.reject(new Error('unreachable')) : send(),
      });
      const { untold } = await commit.transact(purchase()).catch((error: Error) => assert.fail(error.message));
      assert.deepEqual(untold, ['accounts']);
      assert.deepEqual(await seen(), { orders: 1, inventory: 1, accounts: 0 });
      // If the database is still unreachable during recovery, `recover` lists it in `untold` instead of throwing.
      const half = coordinator(pattern, {
        between: (name, _, send) => (name === 'accounts' ? Promise.reject(new Error('unreachable')) : send()),
      });
      assert.deepEqual(await half.commit.recover(), { committed: [], aborted: [], untold: ['accounts'] });
      await recoverAll(coordinator(pattern).commit);
      await assertSeen(1);
    },
  },
  {
    name: 'deletes commit decisions once all branches are finished, and never deletes abort decisions',
    bugs: [
      [['!open.has(id)', "id !== ''"]],
      [["outcome = 'commit' AND ", '']],
      [["AND decided < clock_timestamp() - $2 * interval '1 ms'", 'AND $2 >= 0']],
    ],
    async run(pattern) {
      const [healthy, late] = [coordinator(pattern), coordinator(pattern)];
      // Recovery aborts this transaction and logs that decision.
      const undecided = late.commands.stopAt(['before', 'INSERT INTO decisions']);
      const transaction = late.commit.transact(purchase());
      transaction.catch(() => {});
      await undecided.reached;
      await recoverAll(healthy.commit);
      await healthy.commit.transact(purchase());
      const { commit } = coordinator(pattern, {
        between: (name, command, send) =>
          name === 'accounts' && command.startsWith('COMMIT') ? Promise.reject(new Error('unreachable')) : send(),
      });
      await commit.transact(purchase());
      assert.deepEqual(await decisions(), { commit: 2, abort: 1 });
      await healthy.commit.forget(60_000);
      assert.deepEqual(await decisions(), { commit: 2, abort: 1 });
      await healthy.commit.forget(0);
      assert.deepEqual(await decisions(), { commit: 1, abort: 1 });
      undecided.go();
      assert.equal(await outcomeOf(pattern, transaction), false);
      await recoverAll(healthy.commit);
      await assertSeen(2);
    },
  },
];

/** Lets the server execute the first matching command, and then replaces its response with a connection error. */
function losesReply(server: string, fragment: string): Between {
  let lost = false;
  return async (name, command, send) => {
    const reply = await send();
    if (lost || name !== server || !command.includes(fragment)) return reply;
    lost = true;
    throw new Error('Connection terminated unexpectedly');
  };
}

/** Prepares a transaction on the accounts server that does not conflict with any purchase. */
async function prepareAs(gid: string): Promise<void> {
  await control.accounts.session(async (session) => {
    await session.query('BEGIN');
    await session.query('SELECT pg_advisory_xact_lock(hashtext($1))', [gid]);
    await session.query(`PREPARE TRANSACTION '${gid}'`);
  });
}

/** Makes commits on the accounts server wait for the named synchronous replica. An empty name disables the wait. */
async function replica(name: string): Promise<void> {
  await control.accounts.query(`ALTER SYSTEM SET synchronous_standby_names = ${name}`);
  await control.accounts.query('SELECT pg_reload_conf()');
  const wanted = name.slice(1, -1);
  for (;;) {
    const { rows } = await control.accounts.query<{ now: string }>(
      "SELECT current_setting('synchronous_standby_names') AS now",
    );
    if (rows[0]?.now === wanted) return;
    await pause(2);
  }
}

async function waitingForReplica(): Promise<number> {
  return (await control.accounts.query("SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'")).rowCount;
}

/**
 * Waits until the application's sessions have ended on every server. After that, none of the application's statements
 * can execute.
 */
async function gone(application: string, sever: () => void): Promise<void> {
  for (const name of names) {
    const sessions = 'SELECT FROM pg_stat_activity WHERE application_name = $1';
    while ((await control[name].query(sessions, [application])).rowCount > 0) {
      // Drop the connections again, in case a connection was still being opened when the process crashed.
      sever();
      await pause(1);
    }
  }
}

/** Waits until no coordinator session is running a statement. */
async function idle(): Promise<void> {
  for (const name of names) {
    const running =
      "SELECT FROM pg_stat_activity WHERE state = 'active' AND backend_type = 'client backend' AND pid <> pg_backend_pid()";
    while ((await control[name].query(running)).rowCount > 0) await pause(1);
  }
}

async function reopen(): Promise<void> {
  control = {
    orders: new TestDatabase(nodes.orders.endpoint),
    inventory: new TestDatabase(nodes.inventory.endpoint),
    accounts: new TestDatabase(nodes.accounts.endpoint),
  };
  opened.push(...Object.values(control));
}

describe('two-phase commit', function () {
  this.timeout(60_000);

  before(async () => {
    const [orders, inventory, accounts] = await Promise.all([
      place.runtime.start(uniqueId('orders'), 'postgres', startOptions()),
      place.runtime.start(uniqueId('inventory'), 'postgres', startOptions()),
      place.runtime.start(uniqueId('accounts'), 'postgres', startOptions()),
    ]);
    nodes = { orders, inventory, accounts };
  });
  after(() => place.close());
  beforeEach(async () => {
    const { decisionLog } = await import('../../../src/patterns/two-phase-commit.ts');
    await Promise.all(names.map((name) => adminOf('postgres').fill?.(nodes[name].endpoint, content[name])));
    await adminOf('postgres').fill?.(nodes.orders.endpoint, decisionLog);
    await reopen();
  });
  afterEach(async () => {
    await Promise.all(opened.map((database) => database.close()));
    opened = [];
    await Promise.all(names.map((name) => adminOf('postgres').reset(nodes[name].endpoint)));
  });

  for (const { name, bugs, run } of quickSubset(cases, ({ name }) => !name.includes('at any point of'))) {
    it(name, async () => run(await import('../../../src/patterns/two-phase-commit.ts')));
    bugs.forEach((bug, i) => {
      itOnMutant(`${name} (detects ${bugs.length > 1 ? `mutant ${i + 1}` : 'the mutant'})`, async () => {
        const mutant = await mutantOf<Pattern>(file, bug);
        await assert.rejects(run(mutant), assert.AssertionError);
      });
    });
  }
});
