/** Three services for the saga tests, each with its own database. The saga orders one item that costs 30. */
import type { Call, Orchestrator, SagaStep } from '../../../src/patterns/saga.ts';
import type { StepId } from '../../../src/patterns/saga-step.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { type Around, type Session, TestDatabase } from '../../support/patterns/databases.ts';

export interface Modules {
  readonly saga: typeof import('../../../src/patterns/saga.ts');
  readonly step: typeof import('../../../src/patterns/saga-step.ts');
}

/** One process's connections to the services' databases. */
export type Databases = Readonly<Record<'orders' | 'inventory' | 'accounts', TestDatabase>>;

export type Services = Readonly<Record<string, Readonly<Record<string, (id: StepId) => Promise<unknown>>>>>;

/** An order saga whose pivot step charges the account. */
export const order: readonly SagaStep[] = [
  { service: 'orders', operation: 'open', compensation: 'reject' },
  { service: 'inventory', operation: 'reserve', compensation: 'release' },
  { service: 'accounts', operation: 'charge', compensation: 'prevent' },
  { service: 'orders', operation: 'approve' },
];

/** A saga without a pivot. Every step can be compensated, and the last step is always refused. */
export const refused: readonly SagaStep[] = [
  ...order.slice(0, 2),
  { service: 'accounts', operation: 'charge', compensation: 'refund' },
  { service: 'inventory', operation: 'dispatch', compensation: 'recall' },
];

/** The expected states before a saga, after compensation and after success. */
export const untouched = 'orders: none; items: 10; money: 100';
export const compensated = 'orders: rejected; items: 10; money: 100';
export const done = 'orders: approved; items: 9; money: 70';

export class World {
  readonly #endpoint: Endpoint;
  #opened: TestDatabase[] = [];
  /** The test's own sessions. */
  databases: Databases;

  private constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
    this.databases = this.open();
  }

  static async make(endpoint: Endpoint, { saga, step }: Modules): Promise<World> {
    const server = new TestDatabase(endpoint);
    for (const name of ['orders', 'inventory', 'accounts']) await server.query(`CREATE DATABASE ${name}`);
    await server.close();
    const world = new World(endpoint);
    const { orders, inventory, accounts } = world.databases;
    await orders.query(`${saga.sagaSchema}${step.sagaStepSchema}CREATE TABLE orders (id text, status text)`);
    await inventory.query(`${step.sagaStepSchema}CREATE TABLE stock (quantity int)`);
    await accounts.query(`${step.sagaStepSchema}CREATE TABLE account (balance int)`);
    return world;
  }

  /** Opens connections for another simulated process. */
  open(around?: Around): Databases {
    const open = (database: string): TestDatabase => {
      const opened = new TestDatabase({ ...this.#endpoint, database }, around);
      this.#opened.push(opened);
      return opened;
    };
    return { orders: open('orders'), inventory: open('inventory'), accounts: open('accounts') };
  }

  /**
   * Closes all connections, including connections left open by crashed processes. New connections are then opened for
   * the test itself.
   */
  async reopen(): Promise<void> {
    await this.close();
    this.databases = this.open();
  }

  /** Resets the data to 10 items in stock and an account balance of 100. */
  async fill(): Promise<void> {
    const { orders, inventory, accounts } = this.databases;
    const steps = 'DELETE FROM saga_step; DELETE FROM saga_lock';
    await Promise.all([
      orders.query(`${steps}; DELETE FROM saga; DELETE FROM orders`),
      inventory.query(`${steps}; DELETE FROM stock; INSERT INTO stock VALUES (10)`),
      accounts.query(`${steps}; DELETE FROM account; INSERT INTO account VALUES (100)`),
    ]);
  }

  /** Reads the order statuses, the stock and the balance, and returns a one-line summary. */
  async found(): Promise<string> {
    const { orders, inventory, accounts } = this.databases;
    const [statuses, quantity, balance] = await Promise.all([
      orders.query<{ status: string }>('SELECT status FROM orders ORDER BY id'),
      inventory.query<{ quantity: number }>('SELECT quantity FROM stock'),
      accounts.query<{ balance: number }>('SELECT balance FROM account'),
    ]);
    const summary = statuses.rows.map(({ status }) => status).join() || 'none';
    return `orders: ${summary}; items: ${quantity.rows[0]?.quantity}; money: ${balance.rows[0]?.balance}`;
  }

  async close(): Promise<void> {
    await Promise.all(this.#opened.map((database) => database.close()));
    this.#opened = [];
  }
}

/** Creates the saga's services, using the given process's database connections. */
export function servicesOf({ step }: Modules, { orders, inventory, accounts }: Databases) {
  const { runStep, compensateStep, StepRefused } = step;
  const become =
    (status: string, { saga }: StepId) =>
    async (session: Session): Promise<void> => {
      await session.query('UPDATE orders SET status = $2 WHERE id = $1', [saga, status]);
    };
  return {
    orders: {
      open: (id: StepId) =>
        runStep(orders, id, async (session) => {
          await session.query(`INSERT INTO orders (id, status) VALUES ($1, 'pending')`, [id.saga]);
        }),
      reject: (id: StepId) => compensateStep(orders, id, become('rejected', id)),
      approve: (id: StepId) => runStep(orders, id, become('approved', id)),
    },
    inventory: {
      reserve: (id: StepId) =>
        runStep(inventory, id, async (session) => {
          const { rowCount } = await session.query('UPDATE stock SET quantity = quantity - 1 WHERE quantity > 0');
          if (rowCount === 0) throw new StepRefused('sold out');
        }),
      release: (id: StepId) =>
        compensateStep(inventory, id, async (session) => {
          await session.query('UPDATE stock SET quantity = quantity + 1');
        }),
      dispatch: (id: StepId) =>
        runStep(inventory, id, async () => {
          throw new StepRefused('no lorry');
        }),
      recall: (id: StepId) => compensateStep(inventory, id, async () => {}),
    },
    accounts: {
      charge: (id: StepId) =>
        runStep(accounts, id, async (session) => {
          const { rowCount } = await session.query('UPDATE account SET balance = balance - 30 WHERE balance >= 30');
          if (rowCount === 0) throw new StepRefused('not enough money');
        }),
      prevent: (id: StepId) => compensateStep(accounts, id),
      refund: (id: StepId) =>
        compensateStep(accounts, id, async (session) => {
          await session.query('UPDATE account SET balance = balance + 30');
        }),
    },
  } satisfies Services;
}

/** Returns a `Call` that serializes each request and response as JSON. */
export function callOf(services: Services, around: Around = (_, send) => send()): Call {
  return (service, operation, request) =>
    around(`${service} ${operation}`, async () => {
      const handler = services[service]?.[operation];
      if (!handler) throw new Error(`${service} has no operation named ${operation}`);
      return JSON.parse(JSON.stringify(await handler(JSON.parse(JSON.stringify(request)) as StepId)));
    });
}

/** Creates an orchestrator that retries quickly. Other orchestrators can take over its sagas after 30 ms. */
export function orchestratorOf({ orders }: Databases, call: Call): Orchestrator {
  return { log: orders, call, lease: 30, backoff: 1, tries: 2 };
}
