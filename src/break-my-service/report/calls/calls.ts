/** Determines what each of a run's calls did at its callee, and what its caller saw. */

import { isPause } from '../../../common/protocol/app/cases.ts';
import { lookupBy } from '../../../common/run-model/interval-index.ts';
import { parsedBody } from '../../deploy/traffic/response.ts';
import type { RecordedDelivery, RecordedRun, RecordedStep } from '../../run/record/recorded-run.ts';
import { callVariablesIn } from '../../setup/service-file/call-conditions.ts';
import { usesLaterRead } from '../../setup/service-file/invariant-lists.ts';
import { routesOverlap } from '../../setup/service-file/route-patterns.ts';
import type { Mask } from '../citations.ts';
import { alike, hasSameArguments, isBookkeeping, Writes } from '../writes.ts';
import { fieldsOf, keyOf } from './call-keys.ts';

export const calleeOf = ({ command }: RecordedStep): string => command.connection.server;

/** Returns the status that the caller received. */
export const statusOf = ({ reply, isUnanswered }: RecordedStep): number | undefined =>
  isUnanswered ? undefined : (reply?.value as { status?: number } | undefined)?.status;

/** Returns a step and the calls that led to it, the nearest first. */
export const withCallers = (step: RecordedStep): RecordedStep[] => [
  step,
  ...(step.within ? withCallers(step.within.call) : []),
];

/** Returns whether one service may have sent both steps for one request. Background work can continue any request. */
export const isSameFlow = (one: RecordedStep, other: RecordedStep): boolean =>
  one.command.connection.gateway.service === other.command.connection.gateway.service &&
  (!one.attempt || !other.attempt || one.attempt.request === other.attempt.request);

const ofCall = lookupBy(({ call }: RecordedDelivery) => call);
const sentWithin = lookupBy(({ within, before }: RecordedStep) => before && within);

export class Calls {
  readonly run: RecordedRun;
  readonly mask: Mask;
  readonly writes: Writes;
  /** Includes a call whose caller crashed just before sending it. */
  readonly all: readonly RecordedStep[];
  /** The deliveries that changed something. Unlike `tookEffect`, this excludes a write that matched no row. */
  readonly effective: readonly RecordedDelivery[];
  /** The calls and the writes that changed something, in the order in which they were issued. */
  readonly effects: readonly RecordedStep[];
  /** The same requests without faults. */
  readonly normal: Calls;

  constructor(run: RecordedRun, model: RecordedRun | undefined, mask: Mask) {
    const { steps, deliveries } = run;
    this.run = run;
    this.mask = mask;
    this.writes = new Writes(run);
    this.normal = model && model !== run ? new Calls(model, undefined, mask) : this;
    this.all = steps.filter(
      ({ command, before, after, isDuringCheck }) => command.call && (before ?? after ?? isDuringCheck),
    );
    this.effective = deliveries.filter((one) => this.all.includes(one.call) && this.#hasChanged(one));
    this.effects = steps.filter((step) => (step.command.call ? this.effectOf(step) : this.#isData(step)));
  }

  deliveryOf(call: RecordedStep): RecordedDelivery | undefined {
    return ofCall(call, this.run.deliveries)[0];
  }

  effectOf(call: RecordedStep): RecordedDelivery | undefined {
    return ofCall(call, this.effective)[0];
  }

  /** Returns the commands and the calls that the callee sent. */
  stepsIn(delivery: RecordedDelivery | undefined): readonly RecordedStep[] {
    return delivery ? sentWithin(delivery, this.run.steps) : [];
  }

  /** Returns the callee's committed writes that are most likely to matter to the invariant. */
  writesIn(delivery: RecordedDelivery | undefined): RecordedStep[] {
    return this.writes.likeliest(this.stepsIn(delivery).filter((step) => this.#isData(step)));
  }

  /** Returns when a delivery's effect became visible, in nanoseconds. */
  visibleAt(delivery: RecordedDelivery): number {
    return Math.max(delivery.invoke.time, ...this.writesIn(delivery).map((one) => this.writes.visibleAt(one)));
  }

  /** A caller can stop waiting without closing its connection. */
  hasTimedOut(call: RecordedStep): boolean {
    const { injected, heldCall } = this.run;
    if (call === heldCall) return true;
    return call.command.call?.isClosed === true && injected.every(({ fault }) => isPause(fault.fault));
  }

  /** Returns whether the caller got an error or no response. */
  hasFailed(call: RecordedStep): boolean {
    if (!call.invoke || !call.command.call) return false;
    if ((statusOf(call) ?? 500) >= 400 || this.hasTimedOut(call)) return true;
    // Some services report an exception in the body of a 200 response.
    const delivery = this.deliveryOf(call);
    const last = this.stepsIn(delivery).findLast(({ command }) => command.statement.role !== 'rollback');
    const isFaulted = this.run.injected.some(({ step }) => step === last);
    if (!isFaulted || !(last?.isUnanswered || last?.reply?.error)) return false;
    return alike(call, this.normal.all).every(
      (one) => this.normal.deliveryOf(one)?.response?.body !== delivery?.response?.body,
    );
  }

  /** Returns whether the violated invariant can depend on a call or a write. A script or a request can check anything. */
  mayBeChecked(step: RecordedStep): boolean {
    const { kind, query, calls } = this.run.violation ?? {};
    const { call } = step.command;
    if (kind === 'commands' || kind === 'after' || (kind === 'serial' && call)) return true;
    if (!call) return this.writes.isSuspect(step);
    if (query && usesLaterRead(this.run.scenario, query)) return true;
    const filters = calls ? [calls] : callVariablesIn(query).map(([, filter]) => filter);
    const isCounted = filters.some(
      ({ service = calleeOf(step), route }) =>
        service === calleeOf(step) && routesOverlap(route, `${call.method} ${call.path}`),
    );
    const caused = [this, this.normal].flatMap((one) =>
      alike(step, one.all).flatMap((same) => one.stepsIn(one.deliveryOf(same))),
    );
    const nested = caused.filter((one) => withCallers(one).length > withCallers(step).length);
    return isCounted || nested.some((one) => this.mayBeChecked(one));
  }

  /** Returns whether a call goes to a built-in test double. */
  isBuiltIn(call: RecordedStep): boolean {
    return this.run.doubles.includes(calleeOf(call));
  }

  #isData(step: RecordedStep): boolean {
    return Number.isFinite(this.writes.visibleAt(step)) && (this.writes.isSuspect(step) || !isBookkeeping(step));
  }

  #hasChanged(delivery: RecordedDelivery): boolean {
    const { deliveries } = this.run;
    const own = this.stepsIn(delivery);
    if (own.length > 0)
      return own.some((step) => this.#isData(step) || ofCall(step, deliveries).some((one) => this.#hasChanged(one)));
    if (this.isBuiltIn(delivery.call)) return delivery.tookEffect;
    const earlier = deliveries.slice(0, deliveries.indexOf(delivery));
    return delivery.tookEffect && !earlier.some((first) => first.tookEffect && seemsReplayed(first, delivery));
  }
}

/** The user's own test double need not mark a replay, so the same response to a repeatable call counts as one. */
function seemsReplayed(first: RecordedDelivery, { call, response }: RecordedDelivery): boolean {
  if (!response || response.body !== first.response?.body || alike(call, [first.call]).length === 0) return false;
  if (keyOf(call) !== undefined) return keyOf(call) === keyOf(first.call);
  const sent = [...fieldsOf(call.command.args).values()];
  const hasOwnId = [...fieldsOf(parsedBody(response))].some(
    ([name, value]) => /(\b|_)(id|no)$|(Id|No)$/.test(name) && !sent.includes(value),
  );
  return hasSameArguments(call, first.call) && (hasOwnId || /^(PUT|DELETE)$/.test(call.command.call?.method ?? ''));
}
