/** Judges a history against a model, and says what the model allowed instead. */
import { isDeepStrictEqual } from 'node:util';
import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { blameOperation } from '../blame.ts';
import { type CheckResult, inconclusive, violated } from '../check-result.ts';
import { linearize, stateAt } from './linearize.ts';
import type { Call, Model, Subject } from './model.ts';

export type Mismatch<State, Request> = WrongResponse<State, Request> | WrongState<State>;

/** The earliest response that no order explains. */
export interface WrongResponse<State, Request> {
  readonly call: Call<Request>;
  /** The results that would have fitted. Empty if the request should not have returned yet. */
  readonly allowed: readonly unknown[];
  /** The state after the other calls that had returned by then. */
  readonly state: State;
}

/** A final state that no order of the responses produces. */
export interface WrongState<State> {
  readonly call?: undefined;
  readonly final: Partial<State>;
  /** The state that the responses produce if no request with an unknown outcome took effect unnecessarily. */
  readonly state: State;
}

/** The number of characters of a value that a sentence shows. */
const maxShown = 160;
/** Longer arguments would bury the result in a headline, so they follow it. */
const maxInline = 40;

export const tooManyOrders: CheckResult = inconclusive(
  'too-many-orders',
  text('There are too many requests to check every order.', '请求太多，无法检查所有顺序。'),
);

/** Returns undefined if the history fits the model. */
export function checkModel<State, Request>(
  model: Model<State, Request>,
  events: readonly HistoryEvent[],
): CheckResult | undefined {
  const run = runModelOf(events);
  let result: CheckResult | undefined;
  for (const subject of model.read(run)) {
    const mismatch = findMismatch(model, subject);
    if (mismatch === 'too-many') result = tooManyOrders;
    else if (mismatch)
      return { ...violationOf(run, mismatch), ...(mismatch.call && model.explain?.(mismatch.call, subject.id)) };
  }
  return result;
}

/** @param name A lab's own name for the violation. */
export function violationOf<State>(run: RunModel, mismatch: Mismatch<State, unknown>, name?: string): CheckResult {
  if (!mismatch.call) return violated(name ?? 'wrong-final-state', describeMismatch(mismatch));
  const { op, args } = mismatch.call.operation;
  const shown = show(args);
  const cause = shown.length > maxInline ? text(`The request was ${shown}.`, `请求是 ${shown}。`) : undefined;
  const sentence = describeMismatch(mismatch, cause && '…');
  return violated(name ?? 'invalid-result', sentence, { ...blameOperation(run, op), ...(cause && { cause }) });
}

/** Returns the first mismatch in any subject. It ignores those with too many orders, which `checkModel` reports. */
export function firstMismatch<State, Request>(
  model: Model<State, Request>,
  run: RunModel,
): Mismatch<State, Request> | undefined {
  const found = model.read(run).map((subject) => findMismatch(model, subject));
  return found.find((one) => typeof one === 'object');
}

export function findMismatch<State, Request>(
  model: Pick<Model<State, Request>, 'outcomes'>,
  subject: Subject<State, Request>,
): Mismatch<State, Request> | 'too-many' | undefined {
  const whole = linearize(model, subject);
  if (whole !== 'none') return whole === 'too-many' ? whole : undefined;
  const { initial, final = {} } = subject;
  const knownAt = (time: number): Call<Request>[] =>
    subject.calls.flatMap((one) =>
      one.from > time ? [] : one.to > time ? { ...one, response: undefined, tookEffect: false } : one,
    );
  const orderOf = (calls: readonly Call<Request>[]) => linearize(model, { initial, calls });
  const answered = subject.calls.filter(({ response }) => response).sort((a, b) => a.to - b.to || 0);
  const call = answered.find(({ to }) => orderOf(knownAt(to)) === 'none');
  if (!call) {
    const order = orderOf(subject.calls);
    // The final state is to blame only if the responses are known to fit.
    return order === 'too-many' ? order : { final, state: stateAt(initial, order) };
  }
  const others = knownAt(call.to).filter((one) => one !== call);
  const offered = new Map<string, unknown>();
  const recording: typeof model = {
    outcomes(state, request) {
      const outcomes = model.outcomes(state, request);
      if (request === call.request) for (const { result } of outcomes) offered.set(JSON.stringify(result), result);
      return outcomes;
    },
  };
  linearize(recording, { initial, calls: [...others, call] });
  const fits = (value: unknown): boolean => typeof orderOf([...others, { ...call, response: { value } }]) !== 'string';
  return { call, allowed: [...offered.values()].filter(fits), state: stateAt(initial, orderOf(others)) };
}

/** @param args The text to show instead of the call's arguments. */
export function describeMismatch<State>(mismatch: Mismatch<State, unknown>, args?: string): Text {
  if (!mismatch.call) {
    const wrong = differences(mismatch.final, mismatch.state);
    const [found, expected] = [0, 1].map((side) => show(Object.fromEntries(wrong.map(([at, all]) => [at, all[side]]))));
    return text(
      `The final state has ${found}, but the responses imply ${expected}.`,
      `最终状态是 ${found}，而按各请求的响应应为 ${expected}。`,
    );
  }
  const { operation, response } = mismatch.call;
  const call = `${operation.name}(${args ?? (operation.args == null ? '' : show(operation.args))})`;
  const [who, returned, allowed] = [operation.process, show(response?.value), mismatch.allowed.slice(0, 3).map(show)];
  const instead =
    allowed.length > 0
      ? text(`allows only ${allowed.join(' or ')}`, `只允许返回 ${allowed.join(' 或 ')}`)
      : text('does not allow it to succeed', '不允许它成功');
  const more = mismatch.allowed.length > allowed.length ? text(', or a similar result', ' 等结果') : text('', '');
  return text(
    `${who}'s ${call} returned ${returned}, but at that point the task ${instead.en}${more.en}.`,
    `${who} 的 ${call} 返回了 ${returned}，但按题目要求，此时${instead['zh-cn']}${more['zh-cn']}。`,
  );
}

/** Returns the observed fields that differ, looking one level into objects. */
function differences(found: object, expected: unknown, prefix = ''): [string, [unknown, unknown]][] {
  const fields = new Set(Object.keys(prefix ? { ...found, ...Object(expected) } : found));
  return [...fields].flatMap((field): [string, [unknown, unknown]][] => {
    const [a = null, b = null] = [Object(found)[field], Object(expected)[field]];
    if (isDeepStrictEqual(a, b)) return [];
    return !prefix && a?.constructor === Object ? differences(a, b, `${field}.`) : [[prefix + field, [a, b]]];
  });
}

function show(value: unknown): string {
  const json = JSON.stringify(value) ?? 'nothing';
  return json.length > maxShown ? `${json.slice(0, maxShown)}…` : json;
}
