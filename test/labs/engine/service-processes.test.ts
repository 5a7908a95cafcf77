/** Tests service processes. Each process runs one service and has its own database. */
import assert from 'node:assert/strict';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { part } from '../../../src/engine/processes/process-spec.ts';
import type { Stage } from '../../../src/engine/stage/stage.ts';
import { balance, banks, mover, openTransfers, played, sceneOf } from '../../support/transfer/lab.ts';

const change = { id: 't-1', amount: -500 };

const alone = sceneOf('alone', async (stage: Stage) => {
  const [north, south] = [stage.client('north'), stage.client('south')];
  const invoked = [north.ask('change', change), south.ask('balance', {})];
  const [changed, other] = await Promise.all(invoked.map((operation) => operation.ok()));
  assert.deepEqual(changed?.value, { bank: 'north', balance: balance - 500 });
  assert.deepEqual(other?.value, balance);
});

const tooMuch = sceneOf('too-much', async (stage: Stage) => {
  const end = await stage.client('north').ask('chatter', {}).done;
  assert.equal(end.type, 'info');
  assert.match(end.error ?? '', /The response from chatter\(\) is longer than 65536 bytes/);
});

const transfer = { id: 't-1', from: 'north', to: 'south', amount: 500 };

const moved = sceneOf(
  'moved',
  async (stage: Stage) => {
    const end = await stage.client('mover').ask('transfer', transfer).ok();
    assert.deepEqual(end.value, { id: 't-1', moved: 500 });
  },
  [...banks, mover],
);

const unanswered = sceneOf(
  'unanswered',
  async (stage: Stage) => {
    await stage.fault('hold', 'mover>south');
    const end = await stage.client('mover').ask('transfer', transfer).done;
    assert.equal(end.type, 'info');
    assert.match(end.error ?? '', /south did not respond to 'change' \(no reply within 1000 ms\)/);
  },
  [...banks, { ...mover, callLimit: 1000 }],
);

const mismatches = {
  'no-export': [part('north', { part: 'exchange', operations: ['change'] }), /does not export the part 'exchange'/],
  'no-method': [
    part('north', { part: 'bank', operations: ['change', 'close'], reaches: ['north-db'] }),
    /The part 'bank' has no method close\(\)/,
  ],
} as const;

describe('a process that runs a part', function () {
  this.timeout(60_000);
  let session: LabSession;

  const mismatchScenes = Object.entries(mismatches).map(([id, [process]]) => sceneOf(id, async () => {}, [process]));
  before(async () => {
    session = await openTransfers([alone, tooMuch, moved, unanswered, ...mismatchScenes], 'processes');
  });
  after(() => session.close());

  it('handles a request using only its own database', async () => {
    const { verdict, events, header } = await played(session, alone);
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
    assert.deepEqual(header.links, ['north>north-db', 'south>south-db']);
    const [invoked] = events.filter((event) => event.type === 'invoke' && event.parent === undefined);
    assert.ok(invoked?.type === 'invoke');
    assert.deepEqual([invoked.operation, invoked.value, invoked.key], ['change', change, undefined]);
    const statements = events.flatMap((event) =>
      event.type === 'invoke' && event.parent === invoked.op ? [[event.service, (event.value as string[])[0]]] : [],
    );
    assert.deepEqual(
      statements.map(([service, statement]) => `${service}: ${statement?.split(' ')[0]}`),
      ['north-db: BEGIN', 'north-db: INSERT', 'north-db: UPDATE', 'north-db: COMMIT'],
    );
    // BEGIN is attributed to the line that started the transaction, not to the instrumentation.
    const begin = events.find((event) => event.type === 'invoke' && event.parent === invoked.op);
    assert.ok(begin?.type === 'invoke' && begin.line?.file.endsWith('/transfer/parts.ts'), JSON.stringify(begin));
    const seen = events.filter((event) => event.type === 'state' && event.key === 'change/t-1');
    assert.deepEqual([...new Set(seen.map((event) => event.type === 'state' && event.service))], ['north-db']);
  });

  it('cannot return a response that exceeds the size limit', async () => {
    const { verdict } = await played(session, tooMuch);
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
  });

  it('calls another process through a link, and the history nests the resulting work under the call', async () => {
    const { verdict, events, header } = await played(session, moved);
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
    assert.deepEqual(header.links?.slice(2), ['mover>north', 'mover>south']);
    const begun = events.filter((event) => event.type === 'invoke');
    const calls = begun.filter(({ operation, parent }) => operation === 'call change' && parent === begun[0]?.op);
    assert.deepEqual(
      calls.map(({ process, service, value }) => [process, service, value]),
      [
        ['mover', 'north', { id: 't-1', amount: -500 }],
        ['mover', 'south', { id: 't-1', amount: 500 }],
      ],
    );
    assert.ok(calls.every(({ line }) => line?.file.endsWith('/transfer/parts.ts')));
    for (const { op, service: bank = '' } of calls) {
      const served = begun.find(({ parent }) => parent === op);
      assert.deepEqual([served?.process, served?.operation], [bank, 'change']);
      const statements = begun.filter(({ parent }) => parent === served?.op);
      assert.deepEqual([...new Set(statements.map(({ service }) => service))], [`${bank}-db`]);
      assert.equal(statements.length, 4);
    }
  });

  it('gets an unknown outcome when a call takes effect but its response does not arrive', async () => {
    const { verdict, events } = await played(session, unanswered);
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
    const fault = events.find((event) => event.type === 'fault');
    assert.ok(fault?.type === 'fault' && fault.target === 'mover>south');
    const [lost] = events.filter((event) => event.type === 'info' && event.operation === 'call change');
    assert.ok(lost?.type === 'info' && lost.service === 'south');
    assert.ok(
      events.some((event) => event.type === 'state' && event.service === 'south-db' && event.key === 'change/t-1'),
    );
  });

  for (const scene of mismatchScenes) {
    it(`reports a file that does not match the part's interface: ${scene.id}`, async () => {
      const { verdict } = await played(session, scene);
      assert.equal(verdict.reason, 'does-not-fit');
      assert.match(verdict.sentence.en, mismatches[scene.id as keyof typeof mismatches][1]);
    });
  }
});
