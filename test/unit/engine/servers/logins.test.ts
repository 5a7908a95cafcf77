/** Tests the logins that a run creates for its processes. */
import assert from 'node:assert/strict';
import { Logins } from '../../../../src/engine/servers/logins.ts';

const services = [
  { id: 'postgres', kind: 'postgres', logins: ['orders', 'stock'] },
  { id: 'redis', kind: 'redis' },
] as const;

describe("a run's logins", () => {
  it('match those that the service declares, each with its own stable password', () => {
    const logins = new Logins(services);
    const [orders, stock] = logins.of('postgres');
    assert.deepEqual([orders?.user, stock?.user], ['orders', 'stock']);
    assert.notEqual(orders?.password, stock?.password);
    assert.deepEqual(logins.for('postgres', 'orders'), orders);
    assert.deepEqual(logins.of('redis'), []);
  });

  it('get new passwords in the next run', () => {
    const [one, other] = [new Logins(services), new Logins(services)];
    assert.notEqual(one.of('postgres')[0]?.password, other.of('postgres')[0]?.password);
  });

  it("leave the lab's default credentials in place for a process without a login", () => {
    assert.deepEqual(new Logins(services).for('postgres', undefined), {});
  });

  it('are rejected if the service does not declare them', () => {
    assert.throws(() => new Logins(services).for('postgres', 'nobody'), /postgres has no login nobody/);
    assert.throws(() => new Logins(services).for('redis', 'orders'), /redis has no login orders/);
  });
});
