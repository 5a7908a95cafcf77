import assert from 'node:assert/strict';
import { clients, connectionsOf, part } from '../../../../src/engine/processes/process-spec.ts';

describe('the connections of a scene', () => {
  it('lead clients to every service', () => {
    const names = connectionsOf(clients('lock', 'A', 'B'), ['redis', 'postgres']).map(({ name }) => name);
    assert.deepEqual(names, ['A>redis', 'A>postgres', 'B>redis', 'B>postgres']);
  });

  it('lead a part to what it reaches and calls, and to nothing else', () => {
    const orders = part('orders', { operations: ['place'], reaches: ['orders-db'], calls: ['accounts'] });
    const accounts = part('accounts', { operations: ['pay'], reaches: ['accounts-db'] });
    const connections = connectionsOf([orders, accounts], ['orders-db', 'accounts-db']);
    assert.deepEqual(
      connections.map(({ name, kind }) => `${kind} ${name}`),
      ['service orders>orders-db', 'process orders>accounts', 'service accounts>accounts-db'],
    );
  });

  it('are not there for a name that two have: a fault could not tell them apart', () => {
    assert.throws(() => connectionsOf([part('orders', { operations: [] })], ['orders']), /two.*orders/i);
  });

  it('are not there to what is not there', () => {
    const orders = part('orders', { operations: [], reaches: ['accounts-db'] });
    assert.throws(() => connectionsOf([orders], ['orders-db']), /accounts-db: there is no such service/);
    const caller = part('orders', { operations: [], calls: ['accounts'] });
    assert.throws(() => connectionsOf([caller], []), /accounts: there is no such process/);
  });
});
