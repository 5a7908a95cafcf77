/**
 * A stress test that runs many sagas concurrently. Requests, responses and log statements are randomly lost or delayed,
 * while other orchestrators take sagas over.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { Call, Log } from '../../../src/patterns/saga.ts';
import { type Modules, order, refused, type Services, servicesOf, type World } from './saga-fixture.ts';

/** Returns a seeded generator of numbers between 0 and 1 (mulberry32). */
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
 * Runs the given number of sagas under random faults, then stops the faults and lets the sagas finish. The seed
 * determines the sequence of faults, but which request each fault affects depends on scheduling.
 * @returns the violations found: partially applied sagas, wrongly reported outcomes, and missing money or stock
 */
export async function storm(modules: Modules, world: World, seed: number, sagas: number): Promise<string[]> {
  const { orders, inventory, accounts } = world.databases;
  // Half of the sagas are designed to fail. The account has enough money for two thirds of the remaining sagas.
  const money = 30 * Math.floor(sagas / 3);
  await inventory.query('UPDATE stock SET quantity = $1', [sagas]);
  await accounts.query('UPDATE account SET balance = $1', [money]);
  const services: Services = servicesOf(modules, world.databases);
  const draw = random(seed);
  const late: Promise<unknown>[] = [];
  let injectingFaults = true;

  const call: Call = async (service, operation, request) => {
    const arrive = async (): Promise<unknown> => services[service]?.[operation]?.(request as never);
    const fate = injectingFaults ? draw() : 1;
    if (fate < 0.12) throw new Error('the request was lost');
    if (fate < 0.24) return arrive().then(() => Promise.reject(new Error('the response was lost')));
    if (fate < 0.36) {
      late.push(pause(60 * draw()).then(arrive));
      throw new Error('the request was delayed');
    }
    if (fate < 0.42) await pause(60 * draw());
    return arrive();
  };
  const log: Log = {
    async query(statement, values) {
      if (injectingFaults && draw() < 0.08) throw new Error('the log was unreachable');
      const result = await orders.query<never>(statement, values);
      if (injectingFaults && draw() < 0.06) throw new Error("the log's response was lost");
      return result;
    },
  };
  const by = { log, call, lease: 15, backoff: 1, longestPause: 4, tries: 2, parkAfter: 6 };

  const reportedStates = new Map<string, string>();
  const ids = Array.from({ length: sagas }, (_, i) => `order-${i}`);
  const plan = (id: string) => (Number(id.slice('order-'.length)) % 2 ? order : refused);
  const left = ids.values();
  const run = async (): Promise<void> => {
    for (const id of left) {
      const state = await modules.saga.runSaga(by, id, plan(id), {}).catch(() => undefined);
      if (state) reportedStates.set(id, state.state);
    }
  };
  const resume = async (): Promise<void> => {
    while (injectingFaults) await Promise.all([modules.saga.resumeSagas(by).catch(() => {}), pause(5)]);
  };
  const resuming = [resume(), resume()];
  await Promise.all(Array.from({ length: 8 }, run));
  injectingFaults = false;
  await Promise.all([...resuming, ...late]);
  await orders.query('UPDATE saga SET parked = NULL, claimed_until = now()');
  await modules.saga.resumeSagas(by);

  const violations: string[] = [];
  const ended = await orders.query<{ id: string; state: string }>('SELECT id, state FROM saga');
  const rows = await Promise.all(
    [orders, inventory, accounts].map((database) =>
      database.query<{ saga: string; state: string }>('SELECT saga, state FROM saga_step'),
    ),
  );
  const steps = rows.flatMap((result) => result.rows);
  for (const { id, state } of ended.rows) {
    const done = steps.filter((step) => step.saga === id && step.state === 'done').length;
    if (done !== (state === 'done' ? plan(id).length : 0))
      violations.push(`${id} is ${state}, but ${done} steps are done`);
    const reported = reportedStates.get(id);
    if (reported?.match(/done|compensated/) && reported !== state)
      violations.push(`${id} is ${state}, but was reported as ${reported}`);
  }
  const bought = ended.rows.filter(({ state }) => state === 'done').length;
  const [stock, account] = [
    await inventory.query<{ quantity: number }>('SELECT quantity FROM stock'),
    await accounts.query<{ balance: number }>('SELECT balance FROM account'),
  ];
  const [items, cents] = [sagas - (stock.rows[0]?.quantity ?? 0), money - (account.rows[0]?.balance ?? 0)];
  if (items !== bought || cents !== 30 * bought)
    violations.push(`${bought} orders completed, but ${items} items were taken and ${cents} was charged`);
  return violations;
}
