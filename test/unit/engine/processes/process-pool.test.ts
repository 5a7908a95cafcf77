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

describe('kept clients', () => {
  beforeEach(() => mock.timers.enable({ apis: ['setTimeout'] }));
  afterEach(() => mock.timers.reset());

  it('hand one out once, when it has come to rest, and leave it alone from then on', async () => {
    const [kept, client] = [new ProcessPool<Client>(), new Client()];
    const keeping = kept.keep(client);
    assert.equal(kept.take(), undefined);
    client.rest();
    await keeping;
    assert.deepEqual([kept.take() === client, kept.take()], [true, undefined]);
    mock.timers.tick(60_000);
    await kept.close();
    assert.equal(client.isKilled, false);
  });

  it('end one that does not come to rest, and one that nobody needs', async () => {
    const [kept, restless, idle] = [new ProcessPool<Client>(), new Client(), new Client().rest()];
    void kept.keep(restless);
    await kept.keep(idle);
    mock.timers.tick(5000);
    assert.deepEqual([restless.isKilled, idle.isKilled], [true, false]);
    mock.timers.tick(5000);
    assert.deepEqual([idle.isKilled, kept.take()], [true, undefined]);
  });

  it('hand out none that has ended meanwhile', async () => {
    const [kept, client] = [new ProcessPool<Client>(), new Client().rest()];
    await kept.keep(client);
    await client.kill();
    assert.equal(kept.take(), undefined);
  });
});
