/** Builds the challenge `found` from a lab's fault search and the requests of a failing run. */
import { solutionClient } from '../../common/protocol/client-ids.ts';
import type { HistoryEvent } from '../../common/protocol/history.ts';
import { type FoundFailure, foundChallengeText } from '../../common/protocol/step/found-failure.ts';
import { foundChallengeId } from '../../common/protocol/step/moves.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { kindOf } from '../../common/verdicts/failure-kinds.ts';
import { type CheckResult, inconclusive } from '../../engine/checkers/core/check-result.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import type { Actor } from '../../engine/step/step-workload.ts';
import type { Challenge } from '../challenge.ts';
import type { Lab } from '../lab.ts';
import { scheduledScene } from '../lab-plan.ts';
import type { LabSearch } from '../lab-search.ts';
import { noSearch } from '../lookup.ts';
import { LockRequests, type RequestSender, ServiceRequests, usesLocks } from './request-senders.ts';

const lockOperations = ['acquire', 'write', 'release'];

/** @throws HumanError 'no-search', or 'bad-schedule' if the requests do not fit the lab */
export function foundChallenge(lab: Lab, found: FoundFailure): Challenge {
  const { search, clients } = lab;
  if (!search) throw noSearch(lab.id);
  requireKnownNames(search, found);
  const { processes, watch, content } = search;
  const tested = processes.flatMap(({ name, file }) => (file === undefined ? name : []));
  const check = (events: readonly HistoryEvent[]): CheckResult => checkWithoutTiming(search, events);
  const kind = kindOf({ name: found.violation });
  // Stepped runs never overlap, so each one can replace the sender.
  let sender: RequestSender;
  const actorOf = (process: string): Actor => {
    const script: Actor['script'] = (controls) => sender.script(process, controls);
    if (usesLocks(search)) return { process, script, faults: ['drop', 'lose', 'crash', 'expire-session'] };
    const endless = search.workload.background?.includes(process);
    // A polling loop would never come to rest if its commands needed no move.
    if (!tested.includes(process) && !endless)
      return { process, script, faults: ['drop', 'lose'], isAutomatic: ({ service }) => !tested.includes(service) };
    const isCalledOnly = !endless && !found.requests.some((request) => request.process === process);
    const faults = ['drop', 'lose', 'crash'] as const;
    return { process, ...(!isCalledOnly && { script }), restarted: script, faults, ...(endless && { endless }) };
  };
  return {
    id: foundChallengeId,
    ...foundChallengeText,
    found,
    client: found.client,
    fixed: (clients.find(({ id }) => id === solutionClient) ?? clients.at(-1))?.id,
    solution: found.solution,
    processes,
    watch,
    content,
    actors: found.processes.map(actorOf),
    expiring: watch,
    async before(stage: Stage) {
      sender = usesLocks(search)
        ? new LockRequests(stage, found.requests)
        : await ServiceRequests.start(stage, found.requests, {
            workload: search.workload,
            check,
            tested,
            supervised: [],
          });
    },
    after: () => sender.finish(),
    check,
    goal: [found.violation],
    isDecided: () => kind === 'safety' || kind === 'exclusion',
  };
}

/**
 * Returns whether a violation may only reflect how long a command was held. A client that is still stuck long after the
 * last move has no such excuse, unless it could be waiting for a lease.
 */
export function dependsOnTiming(name: string, events: readonly HistoryEvent[]): boolean {
  if (name === 'waited-in-vain') return events.some((event) => event.type === 'state' && event.left !== null);
  return kindOf({ name }) === 'timing';
}

/** A violation about timing can hide another one, so it makes the result inconclusive rather than a pass. */
export function checkWithoutTiming(search: LabSearch, events: readonly HistoryEvent[]): CheckResult {
  const result = scheduledScene(search).check(events);
  const isPastHorizon = (events.at(-1)?.time ?? 0) > search.workload.horizon * 1e6;
  if (result.outcome !== 'violated' || !(isPastHorizon || dependsOnTiming(result.name, events))) return result;
  const sentence = text(
    'The result depends on timing, which step mode does not check. Run Break My Code for a verdict.',
    '结果取决于时间，而单步模式不检查时间。要得到结论，请运行“攻破我的代码”。',
  );
  return inconclusive('depends-on-timing', sentence);
}

function requireKnownNames({ processes }: LabSearch, found: FoundFailure): void {
  const known = new Map(processes.map(({ name, runs }) => [name, 'part' in runs ? runs.operations : lockOperations]));
  const request = found.requests.find(
    ({ process, operation }) => !found.processes.includes(process) || !known.get(process)?.includes(operation),
  );
  const wrong = request
    ? `${request.process}.${request.operation}`
    : found.processes.find((name, i, all) => !known.has(name) || all.indexOf(name) < i);
  if (wrong === undefined) return;
  throw new HumanError(
    'bad-schedule',
    text(
      `'${wrong}' in the schedule's "found" does not fit this lab.`,
      `调度的 "found" 中的 '${wrong}' 与这个实验不符。`,
    ),
    text('Open the failure in step mode and save it again.', '请在单步模式中打开该错误，然后重新保存。'),
  );
}
