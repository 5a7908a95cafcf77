/** Derives harder versions of the cases that have passed. */
import type { AppCase, AppFaultKind } from '../../common/protocol/app/cases.ts';
import { keyFamily } from '../deploy/traffic/statements.ts';
import { cumulativeAck } from '../run/record/steps.ts';
import { type CaseRun, isReached } from '../run/run-case.ts';
import type { Injected } from '../run/stage.ts';
import { pointKey, retryOf } from '../run/trace.ts';

/** The faults that keep a command from taking effect. */
const rejections: readonly AppFaultKind[] = ['unavailable', 'drop-request', 'server-error'];
/** The most times in a row that one command is rejected. */
export const maxRejections = 6;
/** A longer backoff could make a correct request time out. In milliseconds. */
const longestOutage = 2000;
/** An instance that has kept a second request waiting this often, and never let it run, handles one at a time. */
const maxSerialized = 3;

export class FurtherCases {
  /** The faults of each case, with the command at each point. */
  readonly faults = new Map<AppCase, readonly Injected[]>();
  readonly #untried = new Set<AppCase>();
  /** How often one instance has run the requests, or a queue's messages, one at a time. */
  readonly #serialized = new Map<string | undefined, number>();
  readonly #kinds: readonly AppFaultKind[];

  constructor(kinds: readonly AppFaultKind[]) {
    this.#kinds = kinds;
  }

  get untried(): AppCase[] {
    return [...this.#untried].filter((planned) => !this.isSkipped(planned));
  }

  isSkipped({ oneInstance, faults }: AppCase): boolean {
    return oneInstance === true && (this.#serialized.get(faults[0]?.queue) ?? 0) >= maxSerialized;
  }

  record(run: CaseRun): void {
    const { planned, violation } = run;
    this.#untried.delete(planned);
    const {
      oneInstance,
      faults: [first],
    } = planned;
    if (oneInstance)
      this.#serialized.set(first?.queue, wasJoined(run) ? -Infinity : (this.#serialized.get(first?.queue) ?? 0) + 1);
    if (violation || !isReached(run)) return;
    const crash = this.#kinds.includes('crash') ? (oneInstance ? afterEarlyAck : beforeRepair)(run) : undefined;
    const options = oneInstance ? [] : [onOneInstance(run), withNextRetry(run), withNextOvertaker(run)];
    for (const faults of [...options, crash].filter((one) => one !== undefined)) {
      const further: AppCase = { ...planned, faults: faults.map(({ fault }) => fault) };
      if (faults.length === 1) further.oneInstance = true;
      this.faults.set(further, faults);
      this.#untried.add(further);
    }
  }
}

/**
 * Returns whether another request sent a command, even one that had to wait, before the paused request had ended. For a
 * paused handler, another message from its queue counts.
 */
function wasJoined({ stage: { injected, trace } }: CaseRun): boolean {
  const { attempt: paused, handling: own, issuedAt: began = 0 } = injected[0]?.step ?? {};
  if (own) return trace.steps.some(({ handling, overtakes }) => overtakes && handling?.queue === own.queue);
  return trace.steps.some(
    ({ attempt, issuedAt }) => attempt && attempt !== paused && issuedAt > began && issuedAt < (paused?.endedAt ?? 0),
  );
}

/** Work in one process also shares its fields, globals and connections. A handler may have only one command. */
function onOneInstance(run: CaseRun): Injected[] | undefined {
  const { injected } = run.stage;
  const [first, second] = injected;
  const isPause = first?.fault.fault === 'pause' && first.fault.side === (first.fault.queue ? 'before' : 'after');
  return isPause && !second && wasJoined(run) ? injected : undefined;
}

/** An acknowledgment with `multiple` also settles the paused handler's message, which a crash then loses. */
function afterEarlyAck({ stage: { injected, trace } }: CaseRun): Injected[] | undefined {
  const [first, second] = injected;
  const step = cumulativeAck(trace.steps, first?.step);
  return first && !second && step?.after ? [first, { fault: { fault: 'crash', ...step.after }, step }] : undefined;
}

/** A request that repeats a write to a key, to undo what another stored in between, may crash before the repeat. */
function beforeRepair({ stage: { injected, trace, behavior } }: CaseRun): Injected[] | undefined {
  const [first, second] = injected;
  const key = first?.step.isDurable && first.step.command.key;
  if (first?.fault.fault !== 'pause' || second || !key || behavior.leaseKeys.has(keyFamily(key))) return undefined;
  const step = trace.steps.find(({ after }) => after && pointKey(after) === pointKey(retryOf(first.fault)));
  const isRepair = step?.command.key === key && trace.steps.some((one) => one.overtakes && one.isDurable);
  return isRepair && step?.before ? [first, { fault: { fault: 'crash', ...step.before }, step }] : undefined;
}

/** A request that repeats a read after it was overtaken may mishandle being overtaken again. */
function withNextOvertaker({ planned, stage: { injected, trace, behavior } }: CaseRun): Injected[] | undefined {
  const last = injected.at(-1);
  const isPaused = injected.every(({ fault }) => fault.fault === 'pause' && fault.side === 'after');
  if (!last?.step.attempt || !isPaused || injected.length >= planned.order.length - 1) return undefined;
  const fault = retryOf(last.fault);
  const step = trace.steps.find(({ after }) => after && pointKey(after) === pointKey(fault));
  const isRetry = fault.occurrence > (behavior.repetitions.get(fault.statement) ?? 1);
  return step && isRetry ? [...injected, { fault, step }] : undefined;
}

/** A request that has retried after two rejections of one command, or lost responses to one call, may mishandle the end of its retries. */
function withNextRetry({ stage: { injected, trace } }: CaseRun): Injected[] | undefined {
  const [first, last] = [injected[0], injected.at(-1)];
  if (!first?.step.attempt || !last || first === last || injected.length >= maxRejections) return undefined;
  const isSame = ({ fault, step }: Injected): boolean =>
    (rejections.includes(fault.fault) || (fault.fault === 'drop-reply' && step.command.call !== undefined)) &&
    step.attempt === first.step.attempt &&
    fault.statement === first.fault.statement;
  if (!injected.every(isSame)) return undefined;
  const fault = retryOf(last.fault);
  const step = trace.steps.find(({ [fault.side]: point }) => point && pointKey(point) === pointKey(fault));
  const isSoon = step && step.issuedAt - first.step.issuedAt < longestOutage * 1e6;
  return isSoon && isSame({ fault, step }) ? [...injected, { fault, step }] : undefined;
}
