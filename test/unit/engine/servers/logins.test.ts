/** The logins that a run makes for its processes. */
import assert from 'node:assert/strict';
import { Logins } from '../../../../src/engine/servers/logins.ts';

const services = [
  { id: 'postgres', kind: 'postgres', logins: ['orders', 'stock'] },
  { id: 'redis', kind: 'redis' },
] as const;

describe('the logins of a run', () => {
  it('are those of the service, each with a password of its own that stays the same', () => {
    const logins = new Logins(services);
    const [orders, stock] = logins.of('postgres');
    assert.deepEqual([orders?.user, stock?.user], ['orders', 'stock']);
    assert.notEqual(orders?.password, stock?.password);
    assert.deepEqual(logins.for('postgres', 'orders'), orders);
    assert.deepEqual(logins.of('redis'), []);
  });

  it('have other passwords in the next run', () => {
    const [one, other] = [new Logins(services), new Logins(services)];
    assert.notEqual(one.of('postgres')[0]?.password, other.of('postgres')[0]?.password);
  });

  it('leave a process that has none with the way in of the lab', () => {
    assert.deepEqual(new Logins(services).for('postgres', undefined), {});
  });

  it('are refused where the service does not know them', () => {
    assert.throws(() => new Logins(services).for('postgres', 'nobody'), /postgres has no login nobody/);
    assert.throws(() => new Logins(services).for('redis', 'orders'), /redis has no login orders/);
  });
});
