/** Every place between two commands, and what is tried there. */
import assert from 'node:assert/strict';
import { describeFault } from '../../../../src/engine/search/descriptions.ts';
import { type FaultCasePlan, injectionsAt } from '../../../../src/engine/search/fault-case-plan.ts';
import type { PlannedFault, Schedule } from '../../../../src/engine/search/fault-schedule.ts';
import { InjectionCoverage } from '../../../../src/engine/search/injection-coverage.ts';
import { boundaryOf, findPoints, type InjectionPoint } from '../../../../src/engine/search/injection-points.ts';
import type { HistoryEvent, Verdict } from '../../../../src/protocol/history.ts';
import { text } from '../../../../src/protocol/text.ts';

let ops = 0;

/** What a process does when it is asked for an operation: commands, each with its line. */
function does(process: string, operation: string, ...commands: [command: string, line: number, value?: unknown][]) {
  const op = ops++;
  const common = { index: 0, time: 0, process };
  const asked: HistoryEvent = { type: 'invoke', ...common, operation, op };
  const sent = commands.map(([command, line, value]): HistoryEvent => {
    const where = { service: 'store', line: { file: '/own.ts', line } };
    return { type: 'invoke', ...common, operation: command, op: ops++, parent: op, ...where, value };
  });
  return [asked, ...sent];
}

const run = [
  ...does('A', 'acquire', ['redis.set', 9], ['redis.set', 9]),
  ...does('B', 'acquire', ['redis.set', 9]),
  ...does('A', 'release', ['redis.get', 14], ['redis.del', 15]),
  ...does('A', 'acquire', ['redis.set', 9]),
  ...does('B', 'release', ['redis.get', 14]),
];
const trials: FaultCasePlan = {
  visited: [{ process: 'A' }, { process: 'B', during: ['acquire'] }],
  each: [
    { id: 'hold:discard-once', targets: ['A>store'], until: { replies: 1, most: 100 } },
    { id: 'kill' },
    { id: 'clock-ahead', targets: ['A'] },
    { id: 'freeze:long', until: { moment: { when: 'other-succeeds', operation: 'acquire', nth: 1 }, most: 900 } },
  ],
};
const told = ({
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

const dies: HistoryEvent = {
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

describe('the places of a client’s code', () => {
  it('are before the first command of each operation and after each command, once however often it comes by', () => {
    assert.deepEqual(findPoints(run, trials.visited).map(told), [
      ...['A acquire before SET', 'A acquire after SET', 'B acquire before SET', 'B acquire after SET'],
      ...['A release before GET', 'A release after GET', 'A release after DEL'],
    ]);
  });

  it('are uncommitted from the beginning of a transaction until before its end', () => {
    const inside = ['BEGIN', 'UPDATE t', "XA START 'x'", "XA END 'x'"];
    const statements = [
      ...['SELECT 1', 'BEGIN', 'UPDATE t', 'COMMIT', 'DELETE FROM t'],
      ...["XA START 'x'", "XA END 'x'", "XA PREPARE 'x'", 'BEGIN; UPDATE t; COMMIT', 'INSERT INTO t'],
    ];
    const events = does(
      'A',
      'order',
      ...statements.map((sql, i): [string, number, unknown] => ['postgres.query', i, [sql]]),
    );
    const open = findPoints(events, trials.visited).filter(({ uncommitted }) => uncommitted);
    assert.deepEqual(
      open.map(({ line }) => statements[line?.line ?? -1]),
      inside,
    );
  });

  it('are in the background where their operation was over, as a renewal is', () => {
    const [asked, set, renewal] = does('A', 'acquire', ['redis.set', 9], ['redis.eval', 12]);
    const events = [asked, set, { ...asked, type: 'ok' }, renewal] as HistoryEvent[];
    const inBackground = findPoints(events, trials.visited).filter(({ background }) => background);
    assert.deepEqual(inBackground.map(told), ['A acquire after EVAL']);
  });

  it('are told apart by the statement where one line sends several', () => {
    const statements = ['BEGIN', 'UPDATE stock SET left = 1', 'commit prepared $1'].map(
      (sql) => ['postgres.query', 7, [sql]] as [string, number, unknown],
    );
    const points = findPoints(does('A', 'order', ...statements), [{ process: 'A' }]);
    assert.deepEqual(points.map(told), [
      ...['A order before BEGIN', 'A order after BEGIN', 'A order after UPDATE', 'A order after COMMIT PREPARED'],
    ]);
    assert.equal(boundaryOf(points[3] as InjectionPoint).words, 'COMMIT PREPARED');
  });

  it('are each struck in every way that can strike there', () => {
    const attempts = injectionsAt(findPoints(run, trials.visited), trials);
    const of = (id: string): string[] => attempts.flatMap((one) => (one.caseId === id ? [told(one.point)] : []));
    assert.equal(of('kill').length, 7);
    assert.deepEqual(of('freeze:long'), of('kill'));
    // There is no answer before the first command, and B's link is not among those that may fail.
    assert.deepEqual(of('hold:discard-once'), [
      ...['A acquire after SET', 'A release after GET', 'A release after DEL'],
    ]);
    // A wrong clock is one for the whole run.
    assert.deepEqual(of('clock-ahead'), ['A acquire before SET']);
    const lost = attempts.find(({ caseId }) => caseId === 'hold:discard-once')?.fault;
    assert.deepEqual([lost?.kind, lost?.target, lost?.from.at?.side], ['hold', 'A>store', 'before']);
    assert.equal(lost?.until?.sever, true);
    const still = attempts.find(({ caseId, point }) => caseId === 'freeze:long' && point.process === 'B')?.fault;
    assert.equal(still?.until?.moment?.process, 'B');
  });

  it('find the server that is asked there cut off from the others', () => {
    const each = [{ id: 'cut:server', targets: ['store'], until: { most: 3000 } }] as const;
    const faults = injectionsAt(findPoints(run, trials.visited), { ...trials, each }).map(({ fault }) => fault);
    assert.equal(faults.length, 7);
    assert.ok(faults.every(({ kind, target }) => kind === 'cut' && target === 'store'));
    const [, second] = faults.map(describeFault);
    assert.equal(second?.en, 'store is cut off from the others for 3 s, after SET in acquire.');
    assert.equal(second?.['zh-cn'], 'A 在 acquire 的 SET 之后，store 与其他节点断开 3 秒。');
  });

  it('are named in words', () => {
    const words = injectionsAt(findPoints(run, trials.visited), trials).map(({ fault }) => describeFault(fault));
    const all = words.map(({ en, 'zh-cn': zh }) => `${en} ${zh}`);
    assert.ok(all.includes('A dies after GET in release. A 在 release 的 GET 之后宕机。'), all.join('\n'));
    assert.ok(all.includes("The reply to A's DEL in release is lost. A 在 release 中发出 DEL，回复丢失。"));
    for (const { en, 'zh-cn': zh } of words) {
      assert.match(en, /^[A-Z].+\.$/);
      assert.match(zh, /^[^ ].+。$/);
      assert.doesNotMatch(en + zh, /undefined| {2}| [，。（]/);
    }
    assert.equal(new Set(words.map(({ en }) => en)).size, words.length);
  });

  it('are also those that only a fault leads to, which are struck after that fault', () => {
    const isDel = (event: HistoryEvent): boolean => event.type === 'invoke' && event.operation === 'redis.del';
    const mapped = (outcome: Verdict['outcome']): { map: InjectionCoverage; behind: readonly Schedule[] } => {
      const map = new InjectionCoverage(trials);
      map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run.filter((event) => !isDel(event)) });
      const [death, other] = map.schedules(1).filter(({ faults }) => faults[0]?.kind === 'kill');
      map.record(death as Schedule, { verdict: verdict('holds'), events: [dies, ...run] });
      map.record(other as Schedule, { verdict: verdict(outcome), events: [dies, ...run] });
      return { map, behind: followUp(map, 0) };
    };
    const { map, behind } = mapped('holds');
    const first = 'A dies before SET in acquire.';
    assert.deepEqual(behind.map(({ faults }) => faults.map((fault) => describeFault(fault).en)).sort(), [
      [first, 'A dies after DEL in release.'],
      [first, "The reply to A's DEL in release is lost."],
    ]);
    // The first death is not taken for the second.
    for (const schedule of behind) map.record(schedule, { verdict: verdict('holds'), events: [dies] });
    const last = map.result.places?.at(-1);
    assert.deepEqual([last?.command, last?.behind?.en], ['DEL', first]);
    assert.deepEqual(
      last?.trials.map(({ outcome }) => outcome),
      ['unreached', 'unreached'],
    );
    assert.deepEqual(mapped('violated').behind, []);
  });

  it('are also those that the run without faults happened to miss, which get every trial', () => {
    const late = does('A', 'acquire', ['redis.get', 11]);
    const tried = (events: readonly HistoryEvent[]) => {
      const map = new InjectionCoverage(trials);
      map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
      const death = map.schedules(1).find(({ faults }) => faults[0]?.kind === 'kill');
      map.record(death as Schedule, { verdict: verdict('holds'), events });
      followUp(map, 0);
      const last = map.result.places?.at(-1);
      return [last?.line?.line, last?.behind?.en, last?.trials.map(({ name }) => name)];
    };
    assert.deepEqual(tried([...run, ...late, dies]), [11, undefined, ['answer-lost', 'dies', 'stands-still']]);
    assert.deepEqual(tried([...run, dies, ...late]), [11, 'A dies before SET in acquire.', ['answer-lost', 'dies']]);
  });

  it('are tried once more where the code took another way', () => {
    const map = new InjectionCoverage(trials);
    map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
    const [missed, struck] = map.schedules(1).filter(({ faults }) => faults[0]?.kind === 'kill');
    map.record(missed as Schedule, { verdict: verdict('holds'), events: run });
    map.record(struck as Schedule, { verdict: verdict('holds'), events: [dies] });
    const outcome = () => map.result.places?.[0]?.trials.find(({ name }) => name === 'dies')?.outcome;
    const again = followUp(map, 1);
    assert.deepEqual(again, [missed]);
    assert.equal(outcome(), 'unreached');
    map.record(again[0] as Schedule, { verdict: verdict('violated'), events: [dies] });
    assert.equal(outcome(), 'broke');
  });

  it('are tried twice more where a run has proved nothing', () => {
    const map = new InjectionCoverage(trials);
    map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
    const [late, never] = map.schedules(1).filter(({ faults }) => faults[0]?.kind === 'kill') as [Schedule, Schedule];
    for (const one of [late, never]) map.record(one, { verdict: verdict('unknown'), events: [dies] });
    assert.deepEqual(followUp(map, 1), [late, never]);
    map.record(late, { verdict: verdict('holds'), events: [dies] });
    assert.deepEqual([followUp(map, 2), followUp(map, 3)], [[never], []]);
    const deaths = map.result.places?.map((point) => point.trials.find(({ name }) => name === 'dies')?.outcome);
    assert.deepEqual(deaths?.slice(0, 2), ['holds', 'unknown']);
  });

  it('are struck behind a fault where the run without any came by them only by chance', () => {
    const map = new InjectionCoverage(trials);
    map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
    const deaths = map.schedules(1).filter(({ faults }) => faults[0]?.kind === 'kill');
    const [early, leading, missed] = [deaths[0], deaths[1], deaths.at(-1)] as [Schedule, Schedule, Schedule];
    map.record(early, { verdict: verdict('holds'), events: [...run, dies] });
    map.record(leading, { verdict: verdict('holds'), events: [dies, ...run] });
    map.record(missed, { verdict: verdict('holds'), events: [] });
    const led = followUp(map, 2);
    const first = 'A dies after SET in acquire.';
    assert.deepEqual(
      led.map(({ faults }) => faults.map((fault) => describeFault(fault).en)),
      [[first, 'A dies after DEL in release.']],
    );
    map.record(led[0] as Schedule, { verdict: verdict('holds'), events: [dies, dies] });
    const last = map.result.places?.at(-1);
    assert.equal(last?.behind?.en, first);
    assert.deepEqual(
      last?.trials.filter(({ name }) => name === 'dies'),
      [{ name: 'dies', outcome: 'holds' }],
    );
    assert.equal(map.scheduleOf(6, 'dies'), led[0]);
    const paired = [...map.pairs(1)].flatMap(({ faults }) => faults);
    assert.ok(paired.includes(missed.faults[0] as PlannedFault), 'the trial is still one of the pairs');
  });

  it('are sought behind one fault after the other that led there, until the trial strikes', () => {
    const map = new InjectionCoverage(trials);
    map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
    const schedules = map.schedules(1);
    const leads = schedules.filter(({ faults }) => faults[0]?.kind === 'kill').slice(0, 2);
    for (const lead of leads) map.record(lead, { verdict: verdict('holds'), events: [dies, ...run] });
    map.record(schedules.at(-1) as Schedule, { verdict: verdict('holds'), events: [] });
    const ways = [1, 2, 3].map((round) => followUp(map, round).map(({ faults }) => faults.slice(0, -1)));
    assert.deepEqual(new Set(ways.flat()), new Set([[], ...leads.map(({ faults }) => faults)]));
  });

  describe('where a script is called by its hash', () => {
    const known = does('A', 'release', ['redis.evalsha', 14, ['f00d', 1]]);
    const [asked, call, load] = does('A', 'release', ['redis.evalsha', 14, ['f00d', 1]], ['redis.eval', 16]);
    const unknown = [
      asked,
      call,
      { ...call, type: 'fail', error: 'NOSCRIPT No matching script.' },
      load,
    ] as HistoryEvent[];
    const restart = 'store has just restarted, and knows no script.';
    const wordsOf = ({ faults }: Schedule): string => faults.map((fault) => describeFault(fault).en).join(' ');
    const begun = (): [InjectionCoverage, readonly Schedule[]] => {
      const map = new InjectionCoverage(trials);
      map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: known });
      return [map, map.schedules(1)];
    };

    it('are also those after NOSCRIPT, which get every trial on a server that has just restarted', () => {
      const [map, [forgetting]] = begun();
      assert.equal(wordsOf(forgetting as Schedule), restart);
      map.record(forgetting as Schedule, { verdict: verdict('holds'), events: [...unknown, ...known] });
      const planned = followUp(map, 0).map(wordsOf);
      assert.equal(planned.length, 3);
      for (const words of planned) assert.match(words, /^store has just restarted, .* EVAL in release/);
      assert.deepEqual(
        map.result.places?.map(({ behind }) => behind?.en),
        [undefined, undefined, restart],
      );
    });

    it('are struck again when the server did not know the script, and so has done nothing', () => {
      const again = (events: readonly HistoryEvent[]): string[] => {
        const [map, schedules] = begun();
        const death = schedules.findLast(({ faults }) => faults[0]?.kind === 'kill');
        map.record(death as Schedule, { verdict: verdict('holds'), events: [...events, dies] });
        return followUp(map, 1).map(wordsOf);
      };
      assert.deepEqual(again(unknown), ['A dies after EVALSHA in release.']);
      assert.deepEqual(again(known), []);
    });
  });

  it('have what came of each trial, also of those for which no time was left', () => {
    const map = new InjectionCoverage(trials);
    map.record({ seed: 1, faults: [] }, { verdict: verdict('holds'), events: run });
    const schedules = map.schedules(1);
    assert.equal(schedules.length, 18);
    const outcomes = ['holds', 'violated', 'unknown'] as const;
    const deaths = schedules.filter(({ faults }) => faults[0]?.kind === 'kill');
    for (const [i, outcome] of outcomes.entries()) {
      map.record(deaths[i] as Schedule, { verdict: verdict(outcome), events: [dies] });
    }
    map.record(deaths[3] as Schedule, { verdict: verdict('holds'), events: run });
    // In the order of the code, whatever was tried first.
    const points = map.result.places ?? [];
    assert.deepEqual(points.map(told), findPoints(run, trials.visited).map(told));
    const dying = points.map((point) => point.trials.find(({ name }) => name === 'dies'));
    assert.deepEqual(
      dying.map((trial) => trial?.outcome),
      ['holds', 'broke', 'unknown', 'unreached', 'untried', 'untried', 'untried'],
    );
    assert.equal(dying[1]?.sentence?.en, 'B and C both held it.');
    assert.equal(map.scheduleOf(1, 'dies'), deaths[1]);
    assert.equal(map.scheduleOf(0, 'answer-lost'), undefined);

    const pairs = [...map.pairs(1)];
    assert.ok(pairs.length > 50 && pairs.every(({ faults: [a, b] }) => a && b && a.target !== b.target));
    assert.deepEqual([...map.pairs(1)], pairs);
    assert.notDeepEqual([...map.pairs(2)], pairs);
  });
});
