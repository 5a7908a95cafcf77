/** Generates arbitrary histories that are valid in the file format. */
import fc from 'fast-check';
import type { History, HistoryEvent, RunHeader, Unrecorded } from '../../../../src/common/protocol/history.ts';

const name = fc.string({ unit: 'binary', maxLength: 8 });
const natural = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const bilingual = fc.record({ en: name, 'zh-cn': name });
const line = fc.record({ file: name, line: fc.integer({ min: 1, max: 9999 }) });
/** Generates values that are unchanged by a JSON round trip. For example, -0 is never generated. */
const json = fc.json({ maxDepth: 3 }).map((text): unknown => JSON.parse(text));

const header: fc.Arbitrary<RunHeader> = fc.record({
  type: fc.constant('run'),
  format: fc.constant(1),
  run: name,
  lab: name,
  scene: name,
  client: name,
  runtime: name,
  startedAt: fc.constant('2026-11-22T19:00:00.000Z'),
  processes: fc.array(name, { maxLength: 3 }),
  links: fc.array(name, { maxLength: 3 }),
  services: fc.array(
    fc.record({ id: name, kind: name, version: name, library: name }, { requiredKeys: ['id', 'kind', 'version'] }),
    { maxLength: 2 },
  ),
});

const noOperation: fc.Arbitrary<Timeless<Exclude<HistoryEvent, { op: number }>>> = fc.oneof(
  fc.record({
    type: fc.constant('fault' as const),
    fault: fc.constantFrom('freeze', 'kill', 'cut', 'hold', 'delay', 'restart', 'sever'),
    phase: fc.constantFrom('begin', 'end'),
    target: name,
    id: natural,
    by: fc.constantFrom('scene', 'learner'),
  }),
  fc.record(
    {
      type: fc.constant('watch' as const),
      process: fc.constantFrom('A', 'B'),
      service: name,
      key: name,
      event: name,
      setBy: natural,
      parent: natural,
      line,
    },
    { requiredKeys: ['type', 'process', 'service', 'key', 'event', 'setBy', 'parent'] },
  ),
  fc.record({
    type: fc.constant('state' as const),
    service: name,
    key: name,
    value: fc.option(name),
    owner: fc.option(name),
    left: fc.option(natural),
    cause: name,
  }),
  fc.record(
    {
      type: fc.constant('life' as const),
      of: name,
      phase: fc.constantFrom('start', 'ready', 'paused', 'resumed', 'exit'),
      reason: name,
    },
    { requiredKeys: ['type', 'of', 'phase'] },
  ),
  fc.record({ type: fc.constant('log' as const), of: name, text: name }),
  fc.record(
    {
      type: fc.constant('verdict' as const),
      outcome: fc.constantFrom('holds', 'violated', 'unknown', 'aborted'),
      name,
      reason: name,
      expected: fc.boolean(),
      sentence: bilingual,
      cause: bilingual,
      operations: fc.array(natural, { maxLength: 3 }),
      guilty: natural,
      line,
      interval: fc.record({ from: natural, to: natural }),
    },
    { requiredKeys: ['type', 'outcome', 'expected', 'sentence', 'operations'] },
  ),
);
type Timeless<E> = E extends HistoryEvent ? Omit<E, 'index' | 'time'> : never;

const invoked = fc.record(
  {
    process: fc.constantFrom('A', 'B'),
    operation: fc.constantFrom('acquire', 'release', 'redis.set', '工作'),
    key: name,
    parent: natural,
    request: natural,
    connection: natural,
    transaction: natural,
    value: json,
    line,
  },
  { requiredKeys: ['process', 'operation', 'key', 'request'] },
);
const completed = fc.record(
  {
    type: fc.constantFrom('ok' as const, 'fail' as const, 'info' as const),
    token: name,
    fence: fc.constant('17'),
    lease: fc.record({ from: natural, length: natural }),
    error: name,
    value: json,
  },
  { requiredKeys: ['type'] },
);

/**
 * Generates a delay and the event that follows it. The event may start an operation, complete the oldest or newest
 * pending operation, or be unrelated to any operation.
 */
const step = fc.tuple(
  fc.nat({ max: 3 }),
  fc.oneof(
    fc.record({ begin: invoked }),
    fc.record({ end: completed, oldest: fc.boolean() }),
    fc.record({ other: noOperation }),
  ),
);

export const anyHistory: fc.Arbitrary<History> = fc
  .tuple(header, fc.array(step, { maxLength: 12 }))
  // Cloning gives the objects plain prototypes, like objects parsed from a file.
  .map(([first, steps]) => structuredClone({ header: first, events: run(steps) }));

function run(steps: readonly (typeof step extends fc.Arbitrary<infer S> ? S : never)[]): HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const open: Extract<HistoryEvent, { type: 'invoke' }>[] = [];
  let time = 0;
  let index = 0;
  const add = (event: Unrecorded): HistoryEvent => {
    const numbered: HistoryEvent = { ...event, index };
    index += 1 + (time % 2);
    events.push(numbered);
    return numbered;
  };
  for (const [pause, what] of steps) {
    time += pause;
    if ('begin' in what) {
      const began = add({ type: 'invoke', time, op: index, ...what.begin });
      if (began.type === 'invoke') open.push(began);
    } else if ('end' in what) {
      const began = what.oldest ? open.shift() : open.pop();
      if (began) add({ ...began, ...what.end, time });
    } else {
      add({ ...what.other, time });
    }
  }
  return events;
}

/** Serializes a history as JSON Lines. */
export function fileOf({ header: first, events }: History): string {
  return [first, ...events].map((value) => `${JSON.stringify(value)}\n`).join('');
}
