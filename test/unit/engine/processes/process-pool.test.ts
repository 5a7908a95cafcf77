import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ProcessPool } from '../../../../src/engine/processes/process-pool.ts';

class Client {
  readonly #left = Promise.withResolvers<boolean>();
  readonly #exited = Promise.withResolvers<void>();
  readonly exited = this.#exited.promise;
  isKilled = false;

  leave(): Promise<boolean> {
    return this.#left.promise;
  }

  rest(): this {
    this.#left.resolve(true);
    return this;
  }

  async kill(): Promise<void> {
    this.isKilled = true;
    this.#left.resolve(false);
    this.#exited.resolve();
  }
}

describe('the client process pool', () => {
  beforeEach(() => mock.timers.enable({ apis: ['setTimeout'] }));
  afterEach(() => mock.timers.reset());

  it('hands out a process once it is idle, and then stops managing it', async () => {
    const [pool, client] = [new ProcessPool<Client>(), new Client()];
    const keeping = pool.keep(client);
    assert.equal(pool.take(), undefined);
    client.rest();
    await keeping;
    assert.deepEqual([pool.take() === client, pool.take()], [true, undefined]);
    mock.timers.tick(60_000);
    await pool.close();
    assert.equal(client.isKilled, false);
  });

  it('kills a process that never becomes idle or is not reused in time', async () => {
    const [pool, busy, idle] = [new ProcessPool<Client>(), new Client(), new Client().rest()];
    void pool.keep(busy);
    await pool.keep(idle);
    mock.timers.tick(5000);
    assert.deepEqual([busy.isKilled, idle.isKilled], [true, false]);
    mock.timers.tick(5000);
    assert.deepEqual([idle.isKilled, pool.take()], [true, undefined]);
  });

  it('does not hand out a process that has exited', async () => {
    const [pool, client] = [new ProcessPool<Client>(), new Client().rest()];
    await pool.keep(client);
    await client.kill();
    assert.equal(pool.take(), undefined);
  });
});
