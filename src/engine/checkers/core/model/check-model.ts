/** Judges a history against a model, and says what the model allowed instead. */
import { isDeepStrictEqual } from 'node:util';
import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { counted, joinTexts, type Text, text } from '../../../../common/text/text.ts';
import { blameOperation } from '../blame.ts';
import { type CheckResult, inconclusive, violated } from '../check-result.ts';
import { linearize, stateAt } from './linearize.ts';
import type { Call, Model, Subject } from './model.ts';

export type Mismatch<State, Request> = (WrongResponse<Request> | WrongState<State>) & {
  readonly model: Model<State, Request>;
  /** The subject's ID. */
  readonly id: string | undefined;
  /** The state after the other responses until then, if no request with an unknown outcome took effect unnecessarily. */
  readonly state: State;
};

/** The earliest response that no order explains. */
interface WrongResponse<Request> {
  readonly call: Call<Request>;
  /** The results that would have fitted. Empty if the request should not have returned yet. */
  readonly allowed: readonly unknown[];
}

/** A final state that no order of the responses produces. */
interface WrongState<State> {
  readonly call?: undefined;
  readonly final: Partial<State>;
}

/** The length of the longest JSON that a sentence shows. */
const maxShown = 160;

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
export function violationOf<State, Request>(
  run: RunModel,
  mismatch: Mismatch<State, Request>,
  name?: string,
): CheckResult {
  const blamed = mismatch.call && blameOperation(run, mismatch.call.operation.op);
  return violated(name ?? (blamed ? 'invalid-result' : 'wrong-final-state'), describeMismatch(mismatch), blamed);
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
  model: Model<State, Request>,
  subject: Subject<State, Request>,
): Mismatch<State, Request> | 'too-many' | undefined {
  const whole = linearize(model, subject);
  if (whole !== 'none') return whole === 'too-many' ? whole : undefined;
  const { id, initial, final = {} } = subject;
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
    return order === 'too-many' ? order : { model, id, final, state: stateAt(initial, order) };
  }
  const others = knownAt(call.to).filter((one) => one !== call);
  const offered = new Map<string, unknown>();
  const recording: Pick<typeof model, 'outcomes'> = {
    outcomes(state, request) {
      const outcomes = model.outcomes(state, request);
      if (request === call.request) for (const { result } of outcomes) offered.set(JSON.stringify(result), result);
      return outcomes;
    },
  };
  linearize(recording, { initial, calls: [...others, call] });
  const fits = (value: unknown): boolean => typeof orderOf([...others, { ...call, response: { value } }]) !== 'string';
  return { model, id, call, allowed: [...offered.values()].filter(fits), state: stateAt(initial, orderOf(others)) };
}

export function describeMismatch<State, Request>(mismatch: Mismatch<State, Request>): Text {
  const { model, id, state } = mismatch;
  if (!mismatch.call) {
    const { describeState = describeValue } = model;
    const [found, due] = [describeState({ ...state, ...mismatch.final }), describeState(state)];
    return text(
      `The run ended with ${found.en}${id ? ` for ${id}` : ''}, but the responses imply ${due.en}.`,
      `${id ? `${id} 的` : ''}最终状态是“${found['zh-cn']}”，而按各请求的响应应为“${due['zh-cn']}”。`,
    );
  }
  const { operation, request, response } = mismatch.call;
  const { path, values } = narrow([response?.value, ...mismatch.allowed.slice(0, 3)]);
  const [call, got] = [model.describeOperation(request, id), describeValue(values[0])];
  const ending =
    operation.outcome === 'ok'
      ? text(`returned ${got.en}${path && ` in result${path}`}`, `返回了${got['zh-cn']}${path && `（result${path}）`}`)
      : text('failed', '失败了');
  const more = mismatch.allowed.length > 3 && text('a similar result', '类似的结果');
  const allowed = joinTexts([...values.slice(1).map(describeValue), more], ' or ', ' 或');
  const instead =
    values.length > 1
      ? text(`allows only ${allowed.en}`, `只允许返回${allowed['zh-cn']}`)
      : text('does not allow it to succeed', '不允许它成功');
  return text(
    `${operation.process}'s ${call.en} ${ending.en}, but at that point the task ${instead.en}.`,
    `${operation.process} 的“${call['zh-cn']}”${ending['zh-cn']}，但按题目要求，此时${instead['zh-cn']}。`,
  );
}

const isShort = (value: unknown): boolean => (JSON.stringify(value) ?? '').length <= maxShown;

/** Reduces a response and the allowed results, if one is too long to show, to the first field in which they differ. */
function narrow(values: readonly unknown[], path = ''): { path: string; values: readonly unknown[] } {
  if (values.length < 2 || values.every(isShort) || !values.every((one) => one instanceof Object))
    return { path, values };
  const [actual, expected] = values.map(Object);
  const isList = Array.isArray(expected);
  const fields = Object.keys(isList ? { ...actual, ...expected } : expected);
  const field = fields.find((one) => !isDeepStrictEqual(actual[one], expected[one]));
  if (field === undefined) return { path, values };
  return narrow(
    values.map((one) => Object(one)[field]),
    path + (isList ? `[${field}]` : `.${field}`),
  );
}

function describeValue(value: unknown): Text {
  const json = JSON.stringify(value);
  if (json === undefined) return text('nothing', '空值');
  if (isShort(value)) return text(json, ` ${json}`);
  return text(`a value of ${counted(json.length, 'character')}`, `一个长 ${json.length} 个字符的值`);
}
