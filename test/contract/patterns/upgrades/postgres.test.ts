/**
 * Tests upgrades of the Postgres patterns. An earlier release creates the tables and leaves work unfinished. The
 * current code must finish that work without a schema change.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import * as idempotency from '../../../../src/patterns/idempotency-key.ts';
import * as saga from '../../../../src/patterns/saga.ts';
import * as step from '../../../../src/patterns/saga-step.ts';
import * as coordinator from '../../../../src/patterns/tcc-coordinator.ts';
import * as participant from '../../../../src/patterns/tcc-participant.ts';
import type * as twoPhase from '../../../../src/patterns/two-phase-commit.ts';
import * as versioned from '../../../../src/patterns/versioned-write.ts';
import { type Session, TestDatabase } from '../../../support/patterns/databases.ts';
import { releasedPattern, releases } from '../../../support/patterns/released-patterns.ts';
import { effect } from '../control-connections.ts';
import { patternOf } from '../lock-adapters.ts';
import { sharedPostgres } from '../shared-servers.ts';

const schemaExports = {
  'idempotency-key': 'idempotencyKeys',
  saga: 'sagaSchema',
  'saga-step': 'sagaStepSchema',
  'tcc-coordinator': 'tccLog',
  'tcc-participant': 'tccFence',
  'two-phase-commit': 'decisionLog',
  'versioned-write': 'entryTable',
};

const pinnedTables = [
  'decisions(id text, outcome text, decided timestamptz)',
  'entry(key text, version int8, value jsonb, written_at timestamptz)',
  'idempotency_key(key text, fingerprint text, answer json, created timestamptz)',
  'saga(id text, steps jsonb, request jsonb, state text, undo_from int4, reason text, parked text, epoch int4, claimed_until timestamptz)',
  'saga_lock(key text, saga text)',
  'saga_step(saga text, step int4, state text, reason text)',
  'tcc_decisions(id text, outcome text, decided timestamptz)',
  'tcc_fence(branch text, state text, request jsonb, changed timestamptz)',
];

describe('upgrading the Postgres patterns', () => {
  let database: TestDatabase;
  /**
   * Any statement that matches this expression fails without being sent. Tests use the failure to leave work
   * unfinished.
   */
  let failing: RegExp | undefined;
  afterEach(() => database.close());
  const postgres = sharedPostgres();
  beforeEach(async () => {
    failing = undefined;
    database = new TestDatabase({ ...postgres.endpoint }, (statement, send) =>
      failing?.test(statement) ? Promise.reject(new Error('The process stopped.')) : send(),
    );
    await database.query('CREATE TABLE effect (what text)');
  });

  const column = async (query: string): Promise<string[]> =>
    (await database.query<Record<string, string>>(query)).rows.flatMap((row) => Object.values(row));
  const effects = (): Promise<string[]> => column('SELECT what FROM effect ORDER BY what');
  const payment = { amount: 5 };
  const pay = async (session: Session): Promise<idempotency.Answer> => {
    await effect(session, 'charge');
    return { status: 201, body: 'paid' };
  };
  const table: idempotency.KeyedTable<object> = {
    async write(session, _, key, fingerprint) {
      const answer = await pay(session);
      await session.query('INSERT INTO idempotency_key VALUES ($1, $2, $3)', [key, fingerprint, answer]);
      return answer;
    },
    read: async (session, key) =>
      (await session.query<idempotency.Answered>('SELECT * FROM idempotency_key WHERE key = $1', [key])).rows[0],
  };

  for (const version of [...releases, 'current'] as const) {
    it(`${version} creates the pinned tables and columns`, async () => {
      for (const [name, schema] of Object.entries(schemaExports)) {
        await database.query((await patternOf<Record<string, string>>(version, name))[schema] ?? assert.fail(schema));
      }
      const tables = await column(`
        SELECT table_name || '(' || string_agg(column_name || ' ' || udt_name, ', ' ORDER BY ordinal_position) || ')'
        FROM information_schema.columns WHERE table_schema = current_schema AND table_name <> 'effect' GROUP BY table_name`);
      assert.deepEqual(tables.sort(), pinnedTables);
    });
  }

  it('replays the account keys and keyed rows written by a46d6ca0', async () => {
    const old = await releasedPattern<typeof idempotency>('a46d6ca0', 'idempotency-key');
    await database.query(old.idempotencyKeys);
    for (const { IdempotencyKeys, answerByRow } of [old, idempotency]) {
      assert.equal((await new IdempotencyKeys(database, pay).answer('k1', payment, { account: 'ann' })).status, 201);
      assert.equal((await answerByRow(database, table, { key: 'k2', account: 'ann' }, payment)).status, 201);
    }
    assert.deepEqual(await effects(), ['charge', 'charge']);
    assert.deepEqual(await column('SELECT key FROM idempotency_key ORDER BY key'), ['["ann","k1"]', '["ann","k2"]']);
  });

  it('replays what a46d6ca0 stored for a numeric account, and for an empty or null one after the documented update', async () => {
    const old = await releasedPattern<typeof idempotency>('a46d6ca0', 'idempotency-key');
    await database.query(old.idempotencyKeys);
    const accounts = Object.entries({ k1: 42, k2: '', k3: null });
    for (const [key, account] of accounts)
      await new old.IdempotencyKeys(database, pay).answer(key, payment, { account });
    const guide = await readFile(new URL('../../../../docs/reference/pattern-failures.md', import.meta.url), 'utf8');
    await database.query(/UPDATE idempotency_key [^`]+/.exec(guide)[0]);
    const keys = new idempotency.IdempotencyKeys(database, () => assert.fail('The effect ran again.'));
    for (const [key, account] of accounts)
      assert.equal((await keys.answer(key, payment, { account: account || null })).status, 201);
  });

  for (const release of releases) {
    it(`neither repeats nor replays for an account what ${release} stored without one`, async () => {
      const old = await releasedPattern<typeof idempotency>(release, 'idempotency-key');
      await database.query(old.idempotencyKeys);
      const keys = new idempotency.IdempotencyKeys(database, pay);
      for (const key of ['k1', '["order","1"]']) {
        await new old.IdempotencyKeys(database, pay).answer(key, payment);
        const retries = [
          await keys.answer(key, payment, { account: 'ann' }),
          await idempotency.answerByRow(database, table, { key, account: 'ann' }, payment),
        ];
        for (const { status, body } of retries) assert.deepEqual([status, body.code], [409, 'owner-unknown']);
      }
      assert.equal((await keys.answer('["order","1"]', payment, { account: null })).status, 409);
      assert.deepEqual(await effects(), ['charge', 'charge']);
      assert.equal((await keys.answer('k1', { amount: 6 }, { account: 'bob' })).status, 201);
    });

    it(`shares idempotency keys with ${release}`, async () => {
      const old = await releasedPattern<typeof idempotency>(release, 'idempotency-key');
      await database.query(old.idempotencyKeys);
      const [before, after] = [new old.IdempotencyKeys(database, pay), new idempotency.IdempotencyKeys(database, pay)];
      assert.deepEqual(await before.answer('k1', payment), await after.answer('k1', payment, { account: null }));
      assert.deepEqual(await after.answer('k2', payment, { account: null }), await before.answer('k2', payment));
      assert.equal((await after.answer('k1', { amount: 6 }, { account: null })).status, 422);
      assert.deepEqual(await effects(), ['charge', 'charge']);
      assert.deepEqual(await column('SELECT key FROM idempotency_key ORDER BY key'), ['k1', 'k2']);
      assert.equal(await after.forget(0), 2);
    });

    it(`honors the versions and tombstones written by ${release}`, async () => {
      const old = await releasedPattern<typeof versioned>(release, 'versioned-write');
      await database.query(old.entryTable);
      await old.writeNewer(database, { key: 'kept', version: 2, value: 'new' });
      await old.writeNewer(database, { key: 'deleted', version: 2, value: null });
      await old.writeNext(database, { key: 'counter', version: 1 }, () => null);
      for (const key of ['kept', 'deleted']) {
        assert.equal(await versioned.writeNewer(database, { key, version: 1, value: 'stale' }), false);
      }
      assert.equal(await versioned.readEntry(database, 'kept'), 'new');
      // Apply the documented migration. In release 70e1d91, `writeNext` did not mark its tombstones as permanent.
      const migration = "UPDATE entry SET written_at = 'infinity' WHERE value IS NULL AND key = ANY($1)";
      if (release === '70e1d91') await database.query(migration, [['counter']]);
      assert.equal(await versioned.purgeTombstones(database, 0), 1);
      assert.equal(await versioned.writeNext(database, { key: 'counter', version: 2 }, () => 1), 'written');
    });

    it(`finishes running, compensating and parked sagas left by ${release}`, async () => {
      const old = await releasedPattern<typeof saga>(release, 'saga');
      let service = await releasedPattern<typeof step>(release, 'saga-step');
      await database.query(old.sagaSchema + service.sagaStepSchema);
      const call: saga.Call = (_, operation, request) => {
        const id = request as unknown as step.StepId;
        return (operation.startsWith('undo') ? service.compensateStep : service.runStep)(
          database,
          id,
          async (session) => {
            if (operation === 'pay' && id.saga !== 'running') throw new service.StepRefused('No funds.');
            await effect(session, `${id.saga} ${operation}`);
          },
        );
      };
      const orchestrator = { log: database, call, parkAfter: 1 };
      const steps = ['book', 'pay'].map((operation) => ({
        service: 'shop',
        operation,
        compensation: `undo ${operation}`,
      }));
      failing = /UPDATE saga SET (state = \$3|parked)|UPDATE saga_step/;
      for (const id of ['running', 'compensating'])
        await assert.rejects(old.runSaga(orchestrator, id, steps, {}), /stopped/);
      failing = /UPDATE saga_step/;
      await old.runSaga(orchestrator, 'parked', steps, {});
      await service.lockFor(database, 'running', 'seat');

      failing = undefined;
      service = step;
      await assert.rejects(step.lockFor(database, 'other', 'seat'), step.SemanticallyLocked);
      await database.query('UPDATE saga SET claimed_until = now()');
      assert.deepEqual((await saga.resumeSagas(orchestrator)).sort(), ['compensating', 'running']);
      assert.equal(await saga.unparkSaga(database, 'parked'), true);
      assert.deepEqual(await saga.resumeSagas(orchestrator), ['parked']);
      assert.equal((await saga.runSaga(orchestrator, 'running', steps, {})).state, 'done');
      assert.deepEqual(await column('SELECT state FROM saga ORDER BY id'), ['compensated', 'compensated', 'done']);
      assert.deepEqual(await effects(), [
        'compensating book',
        'compensating undo book',
        'parked book',
        'parked undo book',
        'running book',
        'running pay',
      ]);
    });

    it(`recovers decided and undecided TCC branches left by ${release}`, async () => {
      const old = await releasedPattern<typeof coordinator>(release, 'tcc-coordinator');
      const oldParticipant = await releasedPattern<typeof participant>(release, 'tcc-participant');
      await database.query(`${old.tccLog}; ${oldParticipant.tccFence}`);
      const start = (
        { TccCoordinator }: typeof old,
        { TccParticipant }: typeof participant,
      ): coordinator.TccCoordinator => {
        const stock = new TccParticipant<string>(database, {
          confirm: (session, request) => effect(session, `confirm ${request}`),
          cancel: (session, request) => effect(session, `cancel ${request}`),
        });
        const call: coordinator.Call = (_, operation, request) => stock[operation as 'try'](request as never);
        return new TccCoordinator('shop', ['stock'], database, call, { attempts: 1 });
      };
      const [before, after] = [start(old, oldParticipant), start(coordinator, participant)];
      failing = /UPDATE tcc_fence/;
      const { id } = await before.run([{ service: 'stock', request: 'decided' }]);
      failing = /tcc_decisions/;
      await assert.rejects(before.run([{ service: 'stock', request: 'undecided' }]), old.TccInDoubt);

      failing = undefined;
      assert.deepEqual((await after.recover()).confirmed, [id]);
      await after.run([{ service: 'stock', request: 'new' }]);
      assert.deepEqual(await effects(), ['cancel undecided', 'confirm decided', 'confirm new']);
      for (const branch of await column('SELECT branch FROM tcc_fence'))
        assert.match(branch, /^shop:[0-9a-f]+-[0-9a-f]{16}:0$/);
    });

    for (const [from, to] of [
      [release, 'current'],
      ['current', release],
    ] as const) {
      it(`${to} recovers decided and undecided prepared transactions left by ${from}`, async () => {
        const writer = await patternOf<typeof twoPhase>(from, 'two-phase-commit');
        const reader = await patternOf<typeof twoPhase>(to, 'two-phase-commit');
        await database.query(writer.decisionLog);
        const before = new writer.TwoPhaseCommit('shop', { stock: database }, database);
        failing = /COMMIT PREPARED/;
        const { id } = await before.transact({ stock: (session) => effect(session, 'decided') });
        assert.deepEqual(await column('SELECT gid FROM pg_prepared_xacts'), [`${id}:stock`]);
        assert.match(id, /^shop:[0-9a-f]+-[0-9a-f]{16}$/);
        failing = /INTO decisions/;
        await assert.rejects(
          before.transact({ stock: (session) => effect(session, 'undecided') }),
          writer.TransactionInDoubt,
        );

        failing = undefined;
        const { committed, aborted } = await new reader.TwoPhaseCommit('shop', { stock: database }, database).recover();
        assert.deepEqual([committed, aborted.length, await effects()], [[id], 1, ['decided']]);
        assert.deepEqual(await column('SELECT gid FROM pg_prepared_xacts'), []);
      });
    }
  }
});
