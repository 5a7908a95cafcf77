/**
 * Two TCC participants, inventory and accounts, each with its own Postgres server. A third server holds the
 * coordinator's log.
 */
import assert from 'node:assert/strict';
import type { Call, Json } from '../../../src/patterns/tcc-coordinator.ts';
import { tccLog } from '../../../src/patterns/tcc-coordinator.ts';
import type { Resource } from '../../../src/patterns/tcc-participant.ts';
import { TccRefused, tccFence } from '../../../src/patterns/tcc-participant.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Around, TestDatabase } from '../../support/patterns/databases.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';

export type Participants = typeof import('../../../src/patterns/tcc-participant.ts');

type Name = 'orders' | 'inventory' | 'accounts';

const names: readonly Name[] = ['orders', 'inventory', 'accounts'];
/** The initial number of items in stock. The account starts with exactly enough money to buy the entire stock. */
const many = 1000;
export const price = 30;

const content: Readonly<Record<Name, string>> = {
  orders: tccLog,
  inventory: `${tccFence}; CREATE TABLE stock (free int NOT NULL CHECK (free >= 0), reserved int NOT NULL CHECK (reserved >= 0), sold int NOT NULL);
    INSERT INTO stock VALUES (${many}, 0, 0)`,
  accounts: `${tccFence}; CREATE TABLE accounts (free int NOT NULL CHECK (free >= 0), reserved int NOT NULL CHECK (reserved >= 0), paid int NOT NULL);
    INSERT INTO accounts VALUES (${many * price}, 0, 0)`,
};

/** The amounts of a service's resource that are available, reserved and consumed. */
export interface Holdings {
  readonly free: number;
  readonly reserved: number;
  readonly gone: number;
}

export class World {
  readonly #place = processesRuntime();
  #nodes: Readonly<Record<Name, ServerNode>> | undefined;
  #opened: TestDatabase[] = [];
  /** The test's own sessions. */
  readonly beside = new Map<Name, TestDatabase>();

  async start(): Promise<void> {
    const start = (name: Name): Promise<ServerNode> =>
      this.#place.runtime.start(uniqueId(name), 'postgres', startOptions());
    const [orders, inventory, accounts] = await Promise.all([start('orders'), start('inventory'), start('accounts')]);
    this.#nodes = { orders, inventory, accounts };
  }

  async fill(): Promise<void> {
    await Promise.all(names.map((name) => adminOf('postgres').fill?.(this.#node(name).endpoint, content[name])));
    for (const name of names) this.beside.set(name, this.database(name));
  }

  async empty(): Promise<void> {
    await Promise.all(this.#opened.map((database) => database.close()));
    this.#opened = [];
    await Promise.all(names.map((name) => adminOf('postgres').reset(this.#node(name).endpoint)));
  }

  /** Kills and restarts a service's Postgres server. Any data that has not been written to disk is lost. */
  async crash(name: Name): Promise<void> {
    await this.#node(name).kill();
    await this.#node(name).restart();
  }

  close(): Promise<void> {
    return this.#place.close();
  }

  /** Opens connections for another simulated process. */
  database(name: Name, around?: Around): TestDatabase {
    const database = new TestDatabase(this.#node(name).endpoint, around);
    this.#opened.push(database);
    return database;
  }

  /** Creates both services from the given participant module. Requests and responses are serialized as JSON. */
  services({ TccParticipant }: Participants): Call {
    const inventory = new TccParticipant(this.database('inventory'), stock);
    const accounts = new TccParticipant(this.database('accounts'), money);
    const services: Readonly<Record<string, Readonly<Record<string, (request: never) => Promise<unknown>>>>> = {
      inventory: {
        open: (request) => inventory.open(request),
        try: (request) => inventory.try(request),
        confirm: (request) => inventory.confirm(request),
        cancel: (request) => inventory.cancel(request),
      },
      accounts: {
        open: (request) => accounts.open(request),
        try: (request) => accounts.try(request),
        confirm: (request) => accounts.confirm(request),
        cancel: (request) => accounts.cancel(request),
      },
    };
    return async (service, operation, request) => {
      const reply = await services[service]?.[operation]?.(JSON.parse(JSON.stringify(request)) as never);
      return JSON.parse(JSON.stringify(reply)) as Json;
    };
  }

  async stock(): Promise<Holdings> {
    return this.#row('inventory', 'SELECT free, reserved, sold AS gone FROM stock');
  }

  async money(): Promise<Holdings> {
    return this.#row('accounts', 'SELECT free, reserved, paid AS gone FROM accounts');
  }

  /** Asserts that exactly `count` items were bought, and that nothing is still reserved. */
  async assertBought(count: number, when = ''): Promise<void> {
    const [goods, coins] = await Promise.all([this.stock(), this.money()]);
    assert.deepEqual(goods, { free: many - count, reserved: 0, gone: count }, when);
    assert.deepEqual(coins, { free: (many - count) * price, reserved: 0, gone: count * price }, when);
  }

  /** Counts the logged decisions by outcome. */
  async decisions(): Promise<{ readonly confirm: number; readonly cancel: number }> {
    const result = await this.beside.get('orders')?.query<{ outcome: string }>('SELECT outcome FROM tcc_decisions');
    const of = (wanted: string): number => result?.rows.filter(({ outcome }) => outcome === wanted).length ?? 0;
    return { confirm: of('confirm'), cancel: of('cancel') };
  }

  /** Counts the branches that have completed Try but are not yet confirmed or canceled. */
  async open(): Promise<number> {
    const tried = "SELECT FROM tcc_fence WHERE state = 'tried'";
    const found = await Promise.all(
      ['inventory', 'accounts'].map((name) => this.beside.get(name as Name)?.query(tried)),
    );
    return found.reduce((sum, result) => sum + (result?.rowCount ?? 0), 0);
  }

  async #row(name: Name, query: string): Promise<Holdings> {
    const result = await this.beside.get(name)?.query<Holdings>(query);
    assert.ok(result?.rows[0]);
    return result.rows[0];
  }

  #node(name: Name): ServerNode {
    assert.ok(this.#nodes);
    return this.#nodes[name];
  }
}

/** The stock of a single product. */
export const stock: Resource<{ readonly count: number }> = {
  async reserve(session, { count }) {
    const { rowCount } = await session.query(
      'UPDATE stock SET free = free - $1, reserved = reserved + $1 WHERE free >= $1',
      [count],
    );
    if (rowCount === 0) throw new TccRefused('sold out');
  },
  confirm: (session, { count }) =>
    session.query('UPDATE stock SET reserved = reserved - $1, sold = sold + $1', [count]),
  cancel: (session, { count }) => session.query('UPDATE stock SET free = free + $1, reserved = reserved - $1', [count]),
};

/** The customer's account. */
export const money: Required<Resource<{ readonly amount: number }>> = {
  async reserve(session, { amount }) {
    const { rowCount } = await session.query(
      'UPDATE accounts SET free = free - $1, reserved = reserved + $1 WHERE free >= $1',
      [amount],
    );
    if (rowCount === 0) throw new TccRefused('no money');
  },
  confirm: (session, { amount }) =>
    session.query('UPDATE accounts SET reserved = reserved - $1, paid = paid + $1', [amount]),
  cancel: (session, { amount }) =>
    session.query('UPDATE accounts SET free = free + $1, reserved = reserved - $1', [amount]),
};
