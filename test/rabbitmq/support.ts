/** Runs Break My Service on the services in `test/fixtures/messages`. */
import { join } from 'node:path';
import { readHistory } from '../../src/common/history/read.ts';
import { fixtureOptions, variable } from '../support/app/fixture-service.ts';

export const fixtures = join(import.meta.dirname, '../fixtures/messages');
export const limits = { seconds: 1, extent: 'whole', seed: 1 } as const;

const never = (condition) => ({ noRows: { agree: `SELECT taken FROM stock WHERE ${condition}` } });
export const atMostOnce = never('taken > 1');
export const atLeastOnce = never(`taken < ${variable('count.2xx')}`);
export const exactlyOnce = never('taken <> 1');
export const oncePerOrder = never('taken <> (SELECT count(*) FROM orders)');
export const oncePerSuccess = never(`taken > 1 OR taken < ${variable('count.2xx')}`);

export const scenario = (path, invariant, faults) => ({
  together: [{ send: `POST /${path}` }],
  ...invariant,
  ...(faults && { faults: faults.split(' ') }),
});

export function messageOptions(root, config) {
  return fixtureOptions(root, {
    start: [process.execPath, join(fixtures, 'service.mjs')],
    ready: undefined,
    servers: ['rabbitmq'],
    settle: '200ms',
    prepare: [{ sql: join(fixtures, 'schema.sql') }],
    ...config,
  });
}

export const faultsOf = ({ search }) => search.faults.map(({ kind, side, command }) => `${kind} ${side} ${command}`);

export const historyOf = async ({ history }) => (await readHistory(history)).history;
