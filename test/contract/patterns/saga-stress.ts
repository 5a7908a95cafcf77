/** Many sagas at once, while requests, replies and statements are lost or late at random, and others take sagas over. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Call, Log } from '../../../src/patterns/saga.ts';
import { type Modules, order, refused, type Services, servicesOf, type World } from './saga-fixture.ts';

/** Numbers from 0 to 1, the same for the same seed (mulberry32). */
function random(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/**
 * Runs so many sagas through a storm, and after it to their ends. Faults are drawn from the seed; which request they meet
 * is up to the machine.
 * @returns what is wrong with whom: a saga between its two ends, one whose caller was told otherwise, money that is gone
 */
export async function storm(modules: Modules, world: World, seed: number, sagas: number): Promise<string[]> {
  const { orders, inventory, accounts } = world.databases;
  // Enough for two of three.
  const money = 30 * Math.floor(sagas / 3);
  await inventory.query('UPDATE stock SET quantity = $1', [sagas]);
  await accounts.query('UPDATE account SET balance = $1', [money]);
  const services: Services = servicesOf(modules, world.databases);
  const draw = random(seed);
  const late: Promise<unknown>[] = [];
  let blows = true;

  const call: Call = async (service, operation, request) => {
    const arrive = async (): Promise<unknown> => services[service]?.[operation]?.(request as never);
    const fate = blows ? draw() : 1;
    if (fate < 0.12) throw new Error('the request was lost');
    if (fate < 0.24) return arrive().then(() => Promise.reject(new Error('the reply was lost')));
    if (fate < 0.36) {
      late.push(pause(60 * draw()).then(arrive));
      throw new Error('the request is late');
    }
    if (fate < 0.42) await pause(60 * draw());
    return arrive();
  };
  const log: Log = {
    async query(statement, values) {
      if (blows && draw() < 0.08) throw new Error('the log was not reached');
      const result = await orders.query<never>(statement, values);
      if (blows && draw() < 0.06) throw new Error('the log’s reply was lost');
      return result;
    },
  };
  const by = { log, call, lease: 15, backoff: 1, longestPause: 4, tries: 2, parkAfter: 6 };

  const told = new Map<string, string>();
  const ids = Array.from({ length: sagas }, (_, i) => `order-${i}`);
  const plan = (id: string) => (Number(id.slice('order-'.length)) % 2 ? order : refused);
  const left = ids.values();
  const run = async (): Promise<void> => {
    for (const id of left) {
      const state = await modules.saga.runSaga(by, id, plan(id), {}).catch(() => undefined);
      if (state) told.set(id, state.state);
    }
  };
  const resume = async (): Promise<void> => {
    while (blows) await Promise.all([modules.saga.resumeSagas(by).catch(() => {}), pause(5)]);
  };
  const resuming = [resume(), resume()];
  await Promise.all(Array.from({ length: 8 }, run));
  blows = false;
  await Promise.all([...resuming, ...late]);
  await orders.query('UPDATE saga SET parked = NULL, claimed_until = now()');
  await modules.saga.resumeSagas(by);

  const wrong: string[] = [];
  const ended = await orders.query<{ id: string; state: string }>('SELECT id, state FROM saga');
  const rows = await Promise.all(
    [orders, inventory, accounts].map((database) =>
      database.query<{ saga: string; state: string }>('SELECT saga, state FROM saga_step'),
    ),
  );
  const steps = rows.flatMap((result) => result.rows);
  for (const { id, state } of ended.rows) {
    const done = steps.filter((step) => step.saga === id && step.state === 'done').length;
    if (done !== (state === 'done' ? plan(id).length : 0)) wrong.push(`${id} is ${state}, and ${done} steps are done`);
    const word = told.get(id);
    if (word?.match(/done|compensated/) && word !== state) wrong.push(`${id} is ${state}, and was told to be ${word}`);
  }
  const bought = ended.rows.filter(({ state }) => state === 'done').length;
  const [stock, account] = [
    await inventory.query<{ quantity: number }>('SELECT quantity FROM stock'),
    await accounts.query<{ balance: number }>('SELECT balance FROM account'),
  ];
  const [items, cents] = [sagas - (stock.rows[0]?.quantity ?? 0), money - (account.rows[0]?.balance ?? 0)];
  if (items !== bought || cents !== 30 * bought) wrong.push(`${bought} orders, ${items} items, ${cents} in money`);
  return wrong;
}
