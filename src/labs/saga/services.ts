/** The saga's participants. Each has its own database and runs its steps through `patterns/saga-step.ts`. */
import type { PartTools, ServiceTools, Session } from 'distributed-lab';
import { compensateStep, runStep, StepRefused } from '../../patterns/saga-step.ts';

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  /** Amount in cents. */
  readonly amount: number;
}

/** Identifies a service's only compensable step. The order ID doubles as the saga ID. */
const first = ({ id }: Order) => ({ saga: id, step: 0 });
const last = ({ id }: Order) => ({ saga: id, step: 1 });

export const orderService = ({ database }: ServiceTools) => ({
  async open(order: Order) {
    return runStep(database, first(order), async ({ query }) => {
      const { id, customer, item, quantity, amount } = order;
      await query(`INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'pending')`, [id, customer, item, quantity, amount]);
    });
  },

  async reject(order: Order) {
    return compensateStep(database, first(order), async ({ query }) => {
      await query(`UPDATE orders SET status = 'rejected' WHERE id = $1`, [order.id]);
    });
  },

  /** Approves an order only if it is still 'pending'. That status acts as a semantic lock. */
  async approve(order: Order) {
    return runStep(database, last(order), async ({ query }) => {
      const approve = `UPDATE orders SET status = 'approved' WHERE id = $1 AND status = 'pending'`;
      const { rowCount } = await query(approve, [order.id]);
      if (rowCount === 0) throw new StepRefused('the order is not pending');
    });
  },
});

export const stockService = ({ database }: ServiceTools) => ({
  async reserve(order: Order) {
    return runStep(database, first(order), async ({ query }) => {
      const take = 'UPDATE stock SET quantity = quantity - $2 WHERE item = $1 AND quantity >= $2';
      const { rowCount } = await query(take, [order.item, order.quantity]);
      if (rowCount === 0) throw new StepRefused('sold out');
    });
  },

  async unreserve(order: Order) {
    return compensateStep(database, first(order), async ({ query }) => {
      await query('UPDATE stock SET quantity = quantity + $2 WHERE item = $1', [order.item, order.quantity]);
    });
  },
});

/** Transfers money. Updates the two accounts in name order, so that opposite transfers cannot deadlock. */
async function move({ query }: Session, from: string, to: string, amount: number): Promise<void> {
  const change = { [from]: -amount, [to]: amount };
  for (const owner of Object.keys(change).sort()) {
    const pay = 'UPDATE account SET balance = balance + $2 WHERE owner = $1 AND balance + $2 >= 0';
    const { rowCount } = await query(pay, [owner, change[owner]]);
    if (rowCount === 0) throw new StepRefused(`${owner} has insufficient funds`);
  }
}

export const accountService = ({ database }: ServiceTools) => ({
  async charge(order: Order) {
    return runStep(database, first(order), (session) => move(session, order.customer, 'shop', order.amount));
  },

  async refund(order: Order) {
    return compensateStep(database, first(order), (session) => move(session, 'shop', order.customer, order.amount));
  },

  /** Compensates the pivot step. A late charge is blocked, but a completed charge is not refunded. */
  async prevent(order: Order) {
    return compensateStep(database, first(order));
  },

  async balance({ owner }: { owner: string }) {
    const { rows } = await database.query<{ balance: number }>('SELECT balance::int FROM account WHERE owner = $1', [
      owner,
    ]);
    return { owner, balance: rows[0]?.balance };
  },
});

/** Reads the shop's balance from outside any saga. */
export const bookkeeper = ({ call }: PartTools) => ({
  async look() {
    return call('account-service', 'balance', { owner: 'shop' });
  },
});
