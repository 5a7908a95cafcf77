/** Derives harder versions of the cases that have passed. */
import type { AppCase, AppFaultKind } from '../../common/protocol/app/cases.ts';
import { type CaseRun, isReached } from '../run/run-case.ts';
import type { Injected } from '../run/stage.ts';
import { pointKey } from '../run/trace.ts';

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
  #serialized = 0;

  get untried(): AppCase[] {
    return [...this.#untried].filter((planned) => !this.isSkipped(planned));
  }

  isSkipped({ oneInstance }: AppCase): boolean {
    return oneInstance === true && this.#serialized >= maxSerialized;
  }

  record(run: CaseRun): void {
    const { planned, violation } = run;
    this.#untried.delete(planned);
    if (planned.oneInstance) this.#serialized += wasJoined(run) ? -Infinity : 1;
    if (violation || planned.oneInstance || !isReached(run)) return;
    const faults = onOneInstance(run) ?? withNextRetry(run);
    if (!faults) return;
    const further: AppCase = { ...planned, faults: faults.map(({ fault }) => fault) };
    if (faults.length === 1) further.oneInstance = true;
    this.faults.set(further, faults);
    this.#untried.add(further);
  }
}

/** Returns whether another request sent a command, even one that had to wait, before the paused request had ended. */
function wasJoined({ stage: { injected, trace } }: CaseRun): boolean {
  const { attempt: paused, issuedAt: began = 0 } = injected[0]?.step ?? {};
  return trace.steps.some(
    ({ attempt, issuedAt }) => attempt && attempt !== paused && issuedAt > began && issuedAt < (paused?.endedAt ?? 0),
  );
}

/** Requests on one instance also share its fields, globals and connections. */
function onOneInstance(run: CaseRun): Injected[] | undefined {
  const { injected } = run.stage;
  const [first, second] = injected;
  const isPause = first?.fault.fault === 'pause' && first.fault.side === 'after' && !second;
  return isPause && wasJoined(run) ? injected : undefined;
}

/** A request that has retried after two rejections of one command may mishandle the end of its retries. */
function withNextRetry({ stage: { injected, trace } }: CaseRun): Injected[] | undefined {
  const [first, last] = [injected[0], injected.at(-1)];
  if (!first?.step.attempt || !last || first === last || injected.length >= maxRejections) return undefined;
  const isSame = ({ fault, step }: Injected): boolean =>
    rejections.includes(fault.fault) &&
    step.attempt === first.step.attempt &&
    fault.statement === first.fault.statement;
  if (!injected.every(isSame)) return undefined;
  const fault = { ...last.fault, occurrence: last.fault.occurrence + 1 };
  const step = trace.steps.find(({ before }) => before && pointKey(before) === pointKey(fault));
  const isSoon = step && step.issuedAt - first.step.issuedAt < longestOutage * 1e6;
  return isSoon && isSame({ fault, step }) ? [...injected, { fault, step }] : undefined;
}
