/** Tests how the fault search finds injection points and selects fault cases for them. */
import assert from 'node:assert/strict';
import type { HistoryEvent, Invoke, Verdict } from '../../../../src/common/protocol/history.ts';
import { isFullyTested } from '../../../../src/common/protocol/injection-results.ts';
import { text } from '../../../../src/common/text/text.ts';
import { describeFault } from '../../../../src/engine/search/descriptions.ts';
import { type FaultCasePlan, injectionsAt, laterVisits } from '../../../../src/engine/search/fault-case-plan.ts';
import type { PlannedFault, Schedule } from '../../../../src/engine/search/fault-schedule.ts';
import { InjectionCoverage } from '../../../../src/engine/search/injection-coverage.ts';
import {
  boundaryOf,
  findPoints,
  type InjectionPoint,
  isCommandOf,
} from '../../../../src/engine/search/injection-points.ts';
import { CrashPoints } from '../../../../src/servers/instrumentation/crash-points.ts';

let ops = 0;

/** Returns the `invoke` events for an operation and its commands. Each command's event includes a source line. */
function invocation(
  process: string,
  operation: string,
  ...commands: [command: string, line: number, value?: unknown][]
) {
  const op = ops++;
  const common = { index: 0, time: 0, process };
  const invoked: HistoryEvent = { type: 'invoke', ...common, operation, op };
  const sent = commands.map(([command, line, value]): HistoryEvent => {
    const where = { service: 'store', line: { file: '/own.ts', line } };
    return { type: 'invoke', ...common, operation: command, op: ops++, parent: op, ...where, value };
  });
  return [invoked, ...sent];
}

const run = [
  ...invocation('A', 'acquire', ['redis.set', 9], ['redis.set', 9]),
  ...invocation('B', 'acquire', ['redis.set', 9]),
  ...invocation('A', 'release', ['redis.get', 14], ['redis.del', 15]),
  ...invocation('A', 'acquire', ['redis.set', 9]),
  ...invocation('B', 'release', ['redis.get', 14]),
];
const casePlan: FaultCasePlan = {
  visited: [{ process: 'A' }, { process: 'B', during: ['acquire'] }],
  each: [
    { id: 'hold:discard-once', targets: ['A>store'], until: { replies: 1, most: 100 } },
    { id: 'kill' },
    { id: 'clock-ahead', targets: ['A'] },
    { id: 'freeze:long', until: { moment: { when: 'other-succeeds', operation: 'acquire', nth: 1 }, most: 900 } },
  ],
};
const label = ({
  process,
  during,
  side,
  command,
}: Pick<InjectionPoint, 'process' | 'during' | 'side' | 'command'>): string =>
  `${process} ${during} ${side} ${command}`;

function verdict(outcome: Verdict['outcome']): Verdict {
  const sentence = text('B and C both held it.', 'B 和 C 同时持有它。');
  return { type: 'verdict', index: 0, time: 0, outcome, expected: false, sentence, operations: [] };
}

const crashEvent: HistoryEvent = {
  type: 'fault',
  index: 0,
  time: 0,
  id: 0,
  fault: 'kill',
  phase: 'begin',
  target: 'A',
  by: 'scene',
};

const followUp = (map: InjectionCoverage, round: number): readonly Schedule[] => map.followUps(1)[round]?.() ?? [];

describe('injection points', () => {
  it("lie before an operation's first command and after every command, without duplicates", () => {
    assert.deepEqual(findPoints(run, casePlan.visited).map(label), [
      ...['A acquire before SET', 'A acquire after SET', 'B acquire before SET', 'B acquire after SET'],
      ...['A release before GET', 'A release after GET', 'A release after DEL'],
    ]);
  });

  it('are marked as uncommitted inside an open transaction', () => {
    const inside = ['BEGIN', 'UPDATE t', "XA START 'x'", "XA END 'x'"];
    const statements = [
      ...['SELECT 1', 'BEGIN', 'UPDATE t', 'COMMIT', 'DELETE FROM t'],
      ...["XA START 'x'", "XA END 'x'", "XA PREPARE 'x'", 'BEGIN; UPDATE t; COMMIT', 'INSERT INTO t'],
    ];
    const events = invocation(
      'A',
      'order',
      ...statements.map((sql, i): [string, number, unknown] => ['postgres.query', i, [sql]]),
    );
    const open = findPoints(events, casePlan.visited).filter(({ uncommitted }) => uncommitted);
    assert.deepEqual(
      open.map(({ line }) => statements[line?.line ?? -1]),
      inside,
    );
  });

  it('are marked as background when their operation has already finished, as with a renewal', () => {
    const [invoked, set, renewal] = invocation('A', 'acquire', ['redis.set', 9], ['redis.eval', 12]);
    const events = [invoked, set, { ...invoked, type: 'ok' }, renewal] as HistoryEvent[];
    const inBackground = findPoints(events, casePlan.visited).filter(({ background }) => background);
    assert.deepEqual(inBackground.map(label), ['A acquire after EVAL']);
  });

  it('are distinguished by statement when one line sends several', () => {
    const statements = ['BEGIN', 'UPDATE stock SET left = 1', 'commit prepared $1'].map(
      (sql) => ['postgres.query', 7, [sql]] as [string, number, unknown],
    );
    const points = findPoints(invocation('A', 'order', ...statements), [{ process: 'A' }]);
    assert.deepEqual(points.map(label), [
      ...['A order before BEGIN', 'A order after BEGIN', 'A order after UPDATE', 'A order after COMMIT PREPARED'],
    ]);
    assert.equal(boundaryOf(points[3] as InjectionPoint).words, 'COMMIT PREPARED');
  });

  describe('of a program that reports only some source lines', () => {
    const [order, sent] = invocation('A', 'order', ['postgres.query', 7, ['UPDATE stock SET left = 1']]) as [
      Invoke,
      Invoke,
    ];
    const located = { ...sent, line: { file: '/Shop.java', line: 7 } };
    const { line: _, ...unlocated } = { ...sent, op: ops++ };
    const pointsOf = (...commands: Invoke[]): readonly InjectionPoint[] =>
      findPoints([order, ...commands], [{ process: 'A' }]).filter(({ side }) => side === 'after');

    /** Returns whether the point matches the command with a line and the command without one. */
    const matched = (point: InjectionPoint): boolean[] =>
      [located, unlocated].map((command: Invoke) => {
        const points = new CrashPoints(() => {});
        points.arm(0, { ...boundaryOf(point), nth: 1 });
        const { operation, value: args, line } = command;
        const pauses = Boolean(points.at({ ...point, operation, args, line, words: '', parent: order.op }));
        assert.equal(isCommandOf(point, command), pauses);
        return pauses;
      });

    it('have the same name with and without a line', () => {
      assert.deepEqual(pointsOf(located, unlocated).map(label), Array(2).fill('A order after UPDATE stock'));
    });

    it('match every line if the run reported none for the command', () => {
      assert.deepEqual(pointsOf(unlocated).map(matched), [[true, true]]);
    });

    it('keep the commands without a line apart from the others', () => {
      assert.deepEqual(pointsOf(located, unlocated).map(matched), [
        [true, false],
        [false, true],
      ]);
    });

    it('leave the search complete if the line is never missing again', () => {
      const map = new InjectionCoverage({ visited: [{ process: 'A' }], each: [{ id: 'kill' }] });
      map.record({ seed: 0, faults: [] }, { events: [order, located, unlocated], verdict: verdict('holds') });
      for (const schedule of map.schedules(1)) {
        const faults = schedule.faults[0]?.from.at?.line ? [crashEvent] : [];
        map.record(schedule, { events: [order, located, ...faults], verdict: verdict('holds') });
      }
      const places = map.result.places ?? [];
      assert.deepEqual(
        places.map(({ trials }) => trials[0]?.outcome),
        ['holds', 'holds', 'unreached'],
      );
      assert.ok(isFullyTested(places));
    });
  });

  it("leave the search complete if a program's renewal was tested after another operation", () => {
    const withRenewal = (operation: string, line: number): HistoryEvent[] => {
      const [invoked, command, renewal] = invocation('A', operation, ['redis.set', 9], ['redis.eval', line]);
      return [invoked, command, { ...invoked, type: 'ok' }, renewal] as HistoryEvent[];
    };
    /** The renewal follows `acquire` only in the first run. */
    const isComplete = (lineAfterWrite: number): boolean => {
      const map = new InjectionCoverage({ visited: [{ process: 'A' }], each: [{ id: 'kill' }] });
      const [acquire, write] = [withRenewal('acquire', 12), withRenewal('write', lineAfterWrite)];
      map.record({ seed: 0, faults: [] }, { events: [...acquire, ...write], verdict: verdict('holds') });
      for (const schedule of map.schedules(1)) {
        const { during, operation } = schedule.faults[0]?.from.at ?? {};
        const faults = during === 'acquire' && operation === 'redis.eval' ? [] : [crashEvent];
        map.record(schedule, { events: [...acquire.slice(0, 3), ...write, ...faults], verdict: verdict('holds') });
      }
      return isFullyTested(map.result.places ?? []);
    };
    assert.deepEqual([isComplete(12), isComplete(20)], [true, false]);
  });

  it('each get every applicable fault case', () => {
    const attempts = injectionsAt(findPoints(run, casePlan.visited), casePlan);
    const of = (id: string): string[] => attempts.flatMap((one) => (one.caseId === id ? [label(one.point)] : []));
    assert.equal(of('kill').length, 7);
    assert.deepEqual(of('freeze:long'), of('kill'));
    // The first injection point is skipped, because no command has been sent yet and there is no response to drop.
    // Client B is skipped because this fault case does not target B's link.
    assert.deepEqual(of('hold:discard-once'), [
      ...['A acquire after SET', 'A release after GET', 'A release after DEL'],
    ]);
    // Clock skew affects the whole run, so one injection point is enough.
    assert.deepEqual(of('clock-ahead'), ['A acquire before SET']);
    const lost = attempts.find(({ caseId }) => caseId === 'hold:discard-once')?.fault;
    assert.deepEqual([lost?.kind, lost?.target, lost?.from.at?.side], ['hold', 'A>store', 'before']);
    assert.equal(lost?.until?.sever, true);
    const freeze = attempts.find(({ caseId, point }) => caseId === 'freeze:long' && point.process === 'B')?.fault;
    assert.equal(freeze?.until?.moment?.process, 'B');
  });

  it('are visited again when a write has a new kind of argument, but not just a new ID', () => {
    const visits = (command: string): unknown[] => {
      const states = ['running', 'running', 'undoing', 'undoing', 'done', 'archived'];
      const events = states.flatMap((state, i) => invocation('A', 'order', [command, 9, [`order-${i}`, state]]));
      const plan: FaultCasePlan = { ...casePlan, each: [{ id: 'kill', revisits: true }, { id: 'freeze:long' }] };
      return laterVisits(findPoints(events, plan.visited), plan).map((one) => [
        one.caseId,
        one.visit,
        one.fault.from.nth,
      ]);
    };
    assert.deepEqual(visits('redis.set'), [
      ['kill', 3, 3],
      ['kill', 5, 5],
    ]);
    assert.deepEqual(visits('redis.get'), []);
  });

  it('relate the cases at the same point or of the same kind', () => {
    const map = new InjectionCoverage(casePlan);
    map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
    const schedules = map.schedules(1);
    const related = schedules.filter((one) => map.areRelated(schedules[0] as Schedule, one));
    assert.deepEqual(
      related.map(({ faults: [fault] }) => `${fault?.kind} ${fault?.from.at?.command}`),
      ['hold SET', 'hold GET', 'hold DEL', 'kill SET', 'freeze SET'],
    );
  });

  it('can trigger a partition of the server that receives the command', () => {
    const each = [{ id: 'cut:server', targets: ['store'], until: { most: 3000 } }] as const;
    const faults = injectionsAt(findPoints(run, casePlan.visited), { ...casePlan, each }).map(({ fault }) => fault);
    assert.equal(faults.length, 7);
    assert.ok(faults.every(({ kind, target }) => kind === 'cut' && target === 'store'));
    const [, second] = faults.map(describeFault);
    assert.equal(
      second?.en,
      "store is partitioned from the other servers for 3 s, starting after A's SET in acquire().",
    );
    assert.equal(second?.['zh-cn'], '在 A 执行 acquire 的 SET 之后，store 与其他节点断开 3 秒。');
  });

  it('are named in fault descriptions', () => {
    const described = injectionsAt(findPoints(run, casePlan.visited), casePlan).map(({ fault }) =>
      describeFault(fault),
    );
    const all = described.map(({ en, 'zh-cn': zh }) => `${en} ${zh}`);
    assert.ok(all.includes('A crashes after GET in release(). A 在 release 的 GET 之后宕机。'), all.join('\n'));
    assert.ok(all.includes("The response to A's DEL in release() is lost. A 在 release 中发出 DEL，响应丢失。"));
    for (const { en, 'zh-cn': zh } of described) {
      assert.match(en, /^[A-Z].+\.$/);
      assert.match(zh, /^[^ ].+。$/);
      assert.doesNotMatch(en + zh, /undefined| {2}| [，。（]/);
    }
    assert.equal(new Set(described.map(({ en }) => en)).size, described.length);
  });

  it('include points that are reachable only after a fault, which is then injected first', () => {
    const isDel = (event: HistoryEvent): boolean => event.type === 'invoke' && event.operation === 'redis.del';
    const mapped = (outcome: Verdict['outcome']): { map: InjectionCoverage; behind: readonly Schedule[] } => {
      const map = new InjectionCoverage(casePlan);
      map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run.filter((event) => !isDel(event)) });
      const [crash, other] = map.schedules(1).filter(({ faults }) => faults[0]?.kind === 'kill');
      map.record(crash as Schedule, { verdict: verdict('holds'), events: [crashEvent, ...run] });
      map.record(other as Schedule, { verdict: verdict(outcome), events: [crashEvent, ...run] });
      return { map, behind: followUp(map, 0) };
    };
    const { map, behind } = mapped('holds');
    const first = 'A crashes before SET in acquire().';
    assert.deepEqual(behind.map(({ faults }) => faults.map((fault) => describeFault(fault).en)).sort(), [
      [first, 'A crashes after DEL in release().'],
      [first, "A freezes after DEL in release() until another client's acquire() succeeds (at most 0.9 s)."],
      [first, "The response to A's DEL in release() is lost."],
    ]);
    // The first crash must not be mistaken for the second fault.
    for (const schedule of behind) map.record(schedule, { verdict: verdict('holds'), events: [crashEvent] });
    const last = map.result.places?.at(-1);
    assert.deepEqual([last?.command, last?.behind?.en], ['DEL', first]);
    assert.deepEqual(
      last?.trials.map(({ outcome }) => outcome),
      ['unreached', 'unreached', 'unreached'],
    );
    // The search reaches this round after a failure only if it could not reproduce that failure.
    assert.deepEqual(mapped('violated').behind, behind);
  });

  it('include points that the fault-free run happened to miss, which get every fault case', () => {
    const late = invocation('A', 'acquire', ['redis.get', 11]);
    const tried = (events: readonly HistoryEvent[]) => {
      const map = new InjectionCoverage(casePlan);
      map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
      const crash = map.schedules(1).find(({ faults }) => faults[0]?.kind === 'kill');
      map.record(crash as Schedule, { verdict: verdict('holds'), events });
      followUp(map, 0);
      const last = map.result.places?.at(-1);
      return [last?.line?.line, last?.behind?.en, last?.trials.map(({ name }) => name)];
    };
    assert.deepEqual(tried([...run, ...late, crashEvent]), [11, undefined, ['answer-lost', 'dies', 'stands-still']]);
    assert.deepEqual(tried([...run, crashEvent, ...late]), [
      11,
      'A crashes before SET in acquire().',
      ['answer-lost', 'dies', 'stands-still'],
    ]);
  });

  it('are retried once if the code took a different path', () => {
    const map = new InjectionCoverage(casePlan);
    map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
    const [missed, injected] = map.schedules(1).filter(({ faults }) => faults[0]?.kind === 'kill');
    map.record(missed as Schedule, { verdict: verdict('holds'), events: run });
    map.record(injected as Schedule, { verdict: verdict('holds'), events: [crashEvent] });
    const outcome = () => map.result.places?.[0]?.trials.find(({ name }) => name === 'dies')?.outcome;
    const again = followUp(map, 1);
    assert.deepEqual(again, [missed]);
    assert.equal(outcome(), 'unreached');
    map.record(again[0] as Schedule, { verdict: verdict('violated'), events: [crashEvent] });
    assert.equal(outcome(), 'broke');
  });

  it('are retried twice if the run was inconclusive', () => {
    const map = new InjectionCoverage(casePlan);
    map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
    const [late, never] = map.schedules(1).filter(({ faults }) => faults[0]?.kind === 'kill') as [Schedule, Schedule];
    for (const one of [late, never]) map.record(one, { verdict: verdict('unknown'), events: [crashEvent] });
    assert.deepEqual(followUp(map, 1), [late, never]);
    map.record(late, { verdict: verdict('holds'), events: [crashEvent] });
    assert.deepEqual([followUp(map, 2), followUp(map, 3)], [[never], []]);
    const crashes = map.result.places?.map((point) => point.trials.find(({ name }) => name === 'dies')?.outcome);
    assert.deepEqual(crashes?.slice(0, 2), ['holds', 'unknown']);
  });

  it('are retried if the last attempt to reach them was inconclusive', () => {
    const map = new InjectionCoverage(casePlan);
    map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
    let crash = map.schedules(1).find(({ faults }) => faults[0]?.kind === 'kill') as Schedule;
    for (const round of [1, 2]) {
      map.record(crash, { verdict: verdict('holds'), events: [] });
      crash = followUp(map, round)[0] as Schedule;
    }
    map.record(crash, { verdict: verdict('unknown'), events: [crashEvent] });
    assert.deepEqual(map.followUps(1).at(-1)?.(), [crash]);
  });

  it('are retried after another fault if the fault-free run reached them only by chance', () => {
    const map = new InjectionCoverage(casePlan);
    map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
    const crashes = map.schedules(1).filter(({ faults }) => faults[0]?.kind === 'kill');
    const [early, leading, missed] = [crashes[0], crashes[1], crashes.at(-1)] as [Schedule, Schedule, Schedule];
    map.record(early, { verdict: verdict('holds'), events: [...run, crashEvent] });
    map.record(leading, { verdict: verdict('holds'), events: [crashEvent, ...run] });
    map.record(missed, { verdict: verdict('holds'), events: [] });
    assert.deepEqual(followUp(map, 1), [missed]);
    const led = followUp(map, 2);
    const first = 'A crashes after SET in acquire().';
    assert.deepEqual(
      led.map(({ faults }) => faults.map((fault) => describeFault(fault).en)),
      [[first, 'A crashes after DEL in release().']],
    );
    map.record(led[0] as Schedule, { verdict: verdict('holds'), events: [crashEvent, crashEvent] });
    const last = map.result.places?.at(-1);
    assert.equal(last?.behind?.en, first);
    assert.deepEqual(
      last?.trials.filter(({ name }) => name === 'dies'),
      [{ name: 'dies', outcome: 'holds' }],
    );
    assert.equal(map.scheduleOf(6, 'dies'), led[0]);
    const paired = [...map.pairs(1)].flatMap(({ faults }) => faults);
    assert.ok(paired.includes(missed.faults[0] as PlannedFault), 'the fault case is still used in pairs');
  });

  it('are retried after each fault that led to them, until the fault case is injected', () => {
    const map = new InjectionCoverage(casePlan);
    map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
    const schedules = map.schedules(1);
    const leads = schedules.filter(({ faults }) => faults[0]?.kind === 'kill').slice(0, 2);
    for (const lead of leads) map.record(lead, { verdict: verdict('holds'), events: [crashEvent, ...run] });
    for (const missed of schedules.filter(({ faults }) => faults[0]?.from.at?.command === 'DEL'))
      map.record(missed, { verdict: verdict('holds'), events: [] });
    const ways = [1, 2, 3].map((round) => followUp(map, round).map(({ faults }) => faults.slice(0, -1)));
    assert.deepEqual(new Set(ways.flat()), new Set([[], ...leads.map(({ faults }) => faults)]));
  });

  describe('in code that uses EVALSHA', () => {
    const known = invocation('A', 'release', ['redis.evalsha', 14, ['f00d', 1]]);
    const [invoked, call, load] = invocation('A', 'release', ['redis.evalsha', 14, ['f00d', 1]], ['redis.eval', 16]);
    const unknown = [
      invoked,
      call,
      { ...call, type: 'fail', error: 'NOSCRIPT No matching script.' },
      load,
    ] as HistoryEvent[];
    const restart = 'store has just restarted, so its script cache is empty.';
    const describeSchedule = ({ faults }: Schedule): string => faults.map((fault) => describeFault(fault).en).join(' ');
    const begun = (): [InjectionCoverage, readonly Schedule[]] => {
      const map = new InjectionCoverage(casePlan);
      map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: known });
      return [map, map.schedules(1)];
    };

    it('include the NOSCRIPT fallback, which gets every fault case after a server restart', () => {
      const [map, [restartSchedule]] = begun();
      assert.equal(describeSchedule(restartSchedule as Schedule), restart);
      map.record(restartSchedule as Schedule, { verdict: verdict('holds'), events: [...unknown, ...known] });
      const planned = followUp(map, 0).map(describeSchedule);
      assert.equal(planned.length, 3);
      for (const described of planned) assert.match(described, /^store has just restarted, .* EVAL in release/);
      assert.deepEqual(
        map.result.places?.map(({ behind }) => behind?.en),
        [undefined, undefined, restart],
      );
    });

    it('are retried if the script was not cached and therefore did not run', () => {
      const again = (events: readonly HistoryEvent[]): string[] => {
        const [map, schedules] = begun();
        const crash = schedules.findLast(({ faults }) => faults[0]?.kind === 'kill');
        map.record(crash as Schedule, { verdict: verdict('holds'), events: [...events, crashEvent] });
        return followUp(map, 1).map(describeSchedule);
      };
      assert.deepEqual(again(unknown), ['A crashes after EVALSHA in release().']);
      assert.deepEqual(again(known), []);
    });
  });

  it('report an outcome for every fault case, including those skipped for lack of time', () => {
    const map = new InjectionCoverage(casePlan);
    map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
    const schedules = map.schedules(1);
    assert.equal(schedules.length, 18);
    const outcomes = ['holds', 'violated', 'unknown'] as const;
    const crashes = schedules.filter(({ faults }) => faults[0]?.kind === 'kill');
    for (const [i, outcome] of outcomes.entries()) {
      map.record(crashes[i] as Schedule, { verdict: verdict(outcome), events: [crashEvent] });
    }
    map.record(crashes[3] as Schedule, { verdict: verdict('holds'), events: run });
    // Injection points are listed in the order they appear in the code, not the order they were tested.
    const points = map.result.places ?? [];
    assert.deepEqual(points.map(label), findPoints(run, casePlan.visited).map(label));
    const crashResults = points.map((point) => point.trials.find(({ name }) => name === 'dies'));
    assert.deepEqual(
      crashResults.map((trial) => trial?.outcome),
      ['holds', 'broke', 'unknown', 'unreached', 'untried', 'untried', 'untried'],
    );
    assert.equal(crashResults[1]?.sentence?.en, 'B and C both held it.');
    assert.equal(map.scheduleOf(1, 'dies'), crashes[1]);
    assert.equal(map.scheduleOf(0, 'answer-lost'), undefined);

    const pairs = [...map.pairs(1)];
    assert.ok(pairs.length > 50 && pairs.every(({ faults: [a, b] }) => a && b && a.target !== b.target));
    assert.deepEqual([...map.pairs(1)], pairs);
    assert.notDeepEqual([...map.pairs(2)], pairs);
  });
});

describe('a point between a read and a dependent write', () => {
  /** Each command is an operation with a key or a statement. */
  function marked(...commands: [string, string][]): string[] {
    const sent = commands.map(([name, word], line): [string, number, unknown] => [name, line + 1, [word]]);
    const events = invocation('A', 'act', ...sent).map((event, i) => ({ ...event, key: commands[i - 1]?.[1] }));
    return findPoints(events, [{ process: 'A' }]).flatMap((point) => (point.checkThenAct ? label(point) : []));
  }

  it('requires a later write of the same key', () => {
    assert.deepEqual(marked(['redis.get', 'a'], ['redis.del', 'a']), ['A act after GET']);
    assert.deepEqual(marked(['redis.get', 'a'], ['redis.del', 'b']), []);
    assert.deepEqual(marked(['redis.del', 'a'], ['redis.get', 'a']), []);
  });

  it('requires a write of the same table, and a read that takes no lock', () => {
    const after = (read: string): number =>
      marked(['postgres.query', read], ['postgres.query', 'UPDATE stock SET n = 1']).length;
    const reads = ['SELECT n FROM stock', 'SELECT n FROM orders', 'SELECT n FROM stock FOR UPDATE'];
    assert.deepEqual(reads.map(after), [1, 0, 0]);
  });
});
