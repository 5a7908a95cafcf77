/** Builds histories in the format of Break My Service, for traffic that the sample services do not produce. */
import { migrate } from '../../../src/common/history/migration/migrate.ts';
import { appLabId } from '../../../src/common/protocol/app/evidence.ts';
import type { History, HistoryEvent, Unrecorded, Verdict } from '../../../src/common/protocol/history.ts';
import { text } from '../../../src/common/text/text.ts';

interface Task {
  readonly process: string;
  readonly operation: string;
  readonly op: number;
}
type Untimed<E = Unrecorded> = E extends unknown ? Omit<E, 'time'> : never;

export const sqlResult = (rows: readonly object[], rowCount = rows.length): unknown => ({
  rowCount,
  rows: rows.map((row) => JSON.stringify(row)),
});

/** Events are one millisecond apart. */
export class AppHistory {
  line = { file: '/shop/orders.js', line: 7 };
  readonly #events: HistoryEvent[] = [];

  begin(process: string, operation: string, value?: unknown): Task {
    const task = { process, operation, op: this.#events.length };
    this.#add({ type: 'invoke', ...task, value });
    return task;
  }

  send({ process, op: parent }: Task, operation: string, value: readonly unknown[]): Task {
    const command = { process, operation, op: this.#events.length, parent, service: operation.split('.')[0] };
    this.#add({ type: 'invoke', ...command, value, line: this.line });
    return command;
  }

  end(task: Task, value?: unknown, type: 'ok' | 'info' = 'ok'): number {
    this.#add({ type, ...task, value });
    return task.op;
  }

  reject(command: Task, error: string): void {
    this.#add({ type: 'fail', ...command, error });
  }

  command(task: Task, operation: string, args: readonly unknown[], reply: unknown): number {
    return this.end(this.send(task, operation, args), reply);
  }

  sql(task: Task, args: readonly unknown[], reply: unknown = sqlResult([])): number {
    return this.command(task, 'postgres.query', args, reply);
  }

  pauseBefore({ process, op }: Task, words: string, meanwhile: () => void): void {
    const fault = { type: 'fault', fault: 'stop', target: process, id: this.#events.length, by: 'scene' } as const;
    const at = { side: 'before', operation: 'postgres.query', service: 'postgres', words, parent: op } as const;
    this.#add({ ...fault, phase: 'begin', at });
    meanwhile();
    this.#add({ ...fault, phase: 'end' });
  }

  finish(verdict: Partial<Verdict> = {}): History {
    this.#add({
      type: 'state',
      service: 'postgres',
      key: 'invariant/stock',
      value: '{}',
      owner: null,
      left: null,
      cause: 'seen',
    });
    const sentence = text('The invariant “stock” was violated.', '不变量“stock”被破坏。');
    this.#add({ type: 'verdict', outcome: 'violated', expected: false, operations: [], sentence, ...verdict });
    const header = {
      type: 'run',
      format: 1,
      run: 'two-orders',
      lab: appLabId,
      scene: 'two orders',
      client: 'mine',
      runtime: 'processes',
      startedAt: '2026-11-22T10:00:00.000Z',
    } as const;
    const services = ['postgres', 'redis', 'zookeeper'].map((id) => ({ id, kind: id, version: '1' }));
    return migrate({ header: { ...header, processes: ['A', 'B', 'worker'], services }, events: this.#events });
  }

  #add(event: Untimed): void {
    this.#events.push({ ...event, index: this.#events.length, time: this.#events.length * 1e6 });
  }
}

/** Two requests of 50 commands each release their lock before they commit, while a worker polls. */
export function earlyUnlock(verdict: Partial<Verdict> = {}, customer = 'ann'): History {
  const run = new AppHistory();
  const worker = run.begin('worker', 'background');
  let guilty = 0;
  const order = (process: string, beforeCommit: (request: Task) => void): void => {
    const request = run.begin(process, 'POST /orders', { customer });
    run.sql(request, ['BEGIN']);
    run.command(request, 'redis.set', ['lock:book', `token-${process}`, 'PX', 5000, 'NX'], 'OK');
    run.sql(request, ['SELECT stock FROM product WHERE id = $1', 'book'], sqlResult([{ stock: 10 }]));
    for (let i = 0; i < 44; i++) {
      if (i % 4 === 0) run.sql(request, ['INSERT INTO audit VALUES ($1, $2)', i, customer], sqlResult([], 1));
      else run.sql(request, [`SELECT * FROM lookup_${i}`], sqlResult([{ id: i }]));
      for (const poll of ['BEGIN', `SELECT * FROM job WHERE due < ${i} FOR UPDATE SKIP LOCKED`, 'COMMIT'])
        run.sql(worker, [poll]);
    }
    run.sql(request, ['UPDATE product SET stock = $1 WHERE id = $2', 9, 'book'], sqlResult([], 1));
    const unlock = run.command(request, 'redis.del', ['lock:book'], 1);
    guilty ||= unlock;
    beforeCommit(request);
    run.sql(request, ['COMMIT']);
    run.end(request, { status: 201, body: { customer } });
  };
  order('A', (request) => run.pauseBefore(request, 'COMMIT', () => order('B', () => {})));
  return run.finish({ guilty, line: run.line, ...verdict });
}
