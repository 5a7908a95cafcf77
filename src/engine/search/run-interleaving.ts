/** Runs one interleaving of a race by pausing each command before it is sent and releasing the commands in order. */
import { setTimeout as delay } from 'node:timers/promises';
import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { CrashPoint } from '../stage/crash-point.ts';
import { isCompletion } from '../stage/operation.ts';
import type { Stage } from '../stage/stage.ts';
import { type Contender, extendedFor, type Interleaving, type Race, type Turn } from './interleavings.ts';
import type { Requests } from './workload/script.ts';

/**
 * How long to wait for a contender's next command or response, in milliseconds. No event indicates that a contender is
 * blocked, so a contender that times out is assumed to be waiting for the other contender.
 */
const turnTimeout = 200;
/**
 * The number of commands to pause in addition to `Race.commands`. Pausing extra commands prevents pipelined commands
 * from overtaking the commands that are being interleaved.
 */
const extraCommands = 4;
/** The maximum time, in milliseconds, that a contender waits for the other contender to be ready to send a command. */
const joinTimeout = 1000;

interface LineUp {
  /** Each contender's remaining crash points. */
  readonly left: readonly [CrashPoint[], CrashPoint[]];
  readonly running: Promise<void>;
}

async function lineUp(stage: Stage, race: Race, requests: Requests): Promise<LineUp> {
  const { contenders, commands, start } = race;
  const run = async (started: Promise<void>): Promise<void> => void (await race.run(stage, started, requests));
  const pointsOf = ({ process, ...where }: Contender): Promise<CrashPoint[]> =>
    Promise.all(
      Array.from({ length: commands + extraCommands }, (_, i) =>
        stage.crashPoint(process, { ...where, side: 'before', nth: i + 1 }),
      ),
    );
  const points = (): Promise<LineUp['left']> => Promise.all([pointsOf(contenders[0]), pointsOf(contenders[1])]);
  if (!start) return { left: await points(), running: run(Promise.resolve()) };
  const line = await stage.crashPoint(contenders[0].process, start);
  const started = Promise.withResolvers<void>();
  const running = run(started.promise);
  await Promise.race([running, line.hit]);
  const left = await points();
  line.release();
  started.resolve();
  return { left, running };
}

export async function runInterleaving(
  stage: Stage,
  race: Race,
  order: Interleaving,
  requests: Requests,
): Promise<void> {
  const { left, running } = await lineUp(stage, extendedFor(race, order), requests);
  const there = left.map(([first]) => first?.hit);
  await Promise.race([running, ...there]);
  await Promise.race([running, Promise.all(there), delay(joinTimeout)]);
  const turns = [...order];
  const isReady = (contender: 0 | 1): Promise<unknown> =>
    Promise.race([running, left[contender][0]?.hit, delay(turnTimeout)]);
  for (let [wanted] = turns; wanted !== undefined; [wanted] = turns) {
    // If the next contender is blocked, leave it at the front of the queue and let the other contender send a command.
    const contender = (await isReady(wanted)) ? wanted : turns.find((other) => other !== wanted);
    if (contender === undefined || !(await isReady(contender))) break;
    turns.splice(turns.indexOf(contender), 1);
    const answered = nextReply(stage, race.contenders[contender].process);
    left[contender].shift()?.release();
    await answered;
  }
  for (const point of left.flat()) point.release();
  await running;
}

async function nextReply(stage: Stage, process: string): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let sent: number | undefined;
  const unlisten = stage.listen((event) => {
    if (event.type === 'invoke' && event.process === process && event.service !== undefined) sent ??= event.op;
    if (isCompletion(event) && event.op === sent) resolve();
  });
  await Promise.race([promise, delay(turnTimeout)]);
  unlisten();
}

/**
 * Returns the contenders' commands in the order they were sent. The result includes at most `commands` entries per
 * contender.
 */
export function stepsOf(events: readonly HistoryEvent[], { contenders, commands }: Race): Turn[] {
  const invokes = events.filter((event) => event.type === 'invoke');
  const names = new Map(invokes.map(({ op, operation }) => [op, operation]));
  const steps: Turn[] = [];
  const start = events.find((event) => event.type === 'fault' && event.fault === 'stop')?.time ?? 0;
  for (const { process, operation, service, value, parent = -1 } of invokes.filter(({ time }) => time >= start)) {
    const asked = names.get(parent);
    const contender = ([0, 1] as const).find(
      (i) =>
        contenders[i].process === process &&
        (contenders[i].during ?? asked) === asked &&
        (contenders[i].service ?? service) === service,
    );
    if (service === undefined || contender === undefined) continue;
    if (steps.filter((step) => step.contender === contender).length < commands)
      steps.push({ contender, operation, service, words: String(value) });
  }
  return steps;
}
