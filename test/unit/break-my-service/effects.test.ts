import assert from 'node:assert/strict';
import { Effects } from '../../../src/break-my-service/search/effects.ts';
import { resolved } from '../../support/app/fixture-service.ts';
import { ServiceTrace } from '../../support/app/service-trace.ts';

describe("the effects of a service's runs", () => {
  it('do not include a table that a write only reads', () => {
    const noRows = { jobs: 'SELECT * FROM job', accounts: 'SELECT * FROM account' };
    const effects = new Effects(
      { config: resolved({ scenarios: { one: { together: [], noRows } } }, '.', ['postgres']) },
      'one',
    );
    const service = new ServiceTrace();
    service.request()('postgres')('INSERT INTO job SELECT id FROM account');
    effects.record({
      stage: { matchedCalls: [], trace: Object.assign(service.trace, { attempts: [] }) },
      tableChanges: { tables: ['job', 'account'], derived: [], changed: [] },
    });
    const notes = effects.requireTested([]);
    assert.equal(notes.length, 1);
    assert.match(notes[0].en, /"accounts"/);
  });
});
