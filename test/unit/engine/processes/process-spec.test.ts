import assert from 'node:assert/strict';
import { clients, connectionsOf, part } from '../../../../src/engine/processes/process-spec.ts';

describe('scene connections', () => {
  it('link each client to every service', () => {
    const names = connectionsOf(clients('lock', 'A', 'B'), ['redis', 'postgres']).map(({ name }) => name);
    assert.deepEqual(names, ['A>redis', 'A>postgres', 'B>redis', 'B>postgres']);
  });

  it('link a part only to the services and processes that it declares', () => {
    const orders = part('orders', { operations: ['place'], reaches: ['orders-db'], calls: ['accounts'] });
    const accounts = part('accounts', { operations: ['pay'], reaches: ['accounts-db'] });
    const connections = connectionsOf([orders, accounts], ['orders-db', 'accounts-db']);
    assert.deepEqual(
      connections.map(({ name, kind }) => `${kind} ${name}`),
      ['service orders>orders-db', 'process orders>accounts', 'service accounts>accounts-db'],
    );
  });

  it('reject a duplicate name, which would make fault targets ambiguous', () => {
    assert.throws(
      () => connectionsOf([part('orders', { operations: [] })], ['orders']),
      /more than one process or server named orders/,
    );
  });

  it('reject an unknown service or process', () => {
    const orders = part('orders', { operations: [], reaches: ['accounts-db'] });
    assert.throws(() => connectionsOf([orders], ['orders-db']), /accounts-db: there is no such service/);
    const caller = part('orders', { operations: [], calls: ['accounts'] });
    assert.throws(() => connectionsOf([caller], []), /accounts: there is no such process/);
  });
});
