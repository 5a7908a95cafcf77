/** Checks what an exercise promises about each result, in addition to the lab's invariants. */
import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { type Text, text } from '../../../common/protocol/text.ts';
import { IntervalIndex } from '../../../common/run-model/interval-index.ts';
import {
  type Completed,
  childrenOf,
  lastCommandOf,
  type Operation,
  type Operations,
  operationsOf,
} from '../../../common/run-model/operations.ts';
import { blame } from './blame.ts';
import type { CheckResult } from './check-result.ts';

export interface Contract {
  /** For each operation of the code under test, the values that one field of its result may have. */
  readonly results?: Readonly<Record<string, { readonly field: string; readonly values: readonly unknown[] }>>;
  /**
   * Returns whether a request from the workload was served, or undefined if the code was allowed to refuse it or the
   * operation is not a request. This is called for every request, so use `cachedByHistory` instead of scanning `events`.
   */
  served?(request: Completed, events: readonly HistoryEvent[]): boolean | undefined;
}

/**
 * The delays before successive requests to a healed system, in milliseconds. One of the requests must be served. The
 * earlier ones may fail while drivers reconnect and discard broken connections.
 */
export const probeDelays = [0, 100, 500, 1500] as const;

/** Returns the value of a field in an operation's result. */
export function resultField({ completion }: Operation, field: string): unknown {
  return completion?.type === 'ok' ? (completion.value as Record<string, unknown> | null)?.[field] : undefined;
}

/** @param tested The processes that run the code under test. */
export function checkContract(
  events: readonly HistoryEvent[],
  contract: Contract,
  tested: readonly string[],
): CheckResult | undefined {
  const operations = operationsOf(events);
  return findInvalidResult(operations, contract, tested) ?? findRefusal(events, operations, contract);
}

export function isLatestServed(events: readonly HistoryEvent[], contract: Contract): boolean {
  return requestsOf(events, operationsOf(events), contract).at(-1)?.served ?? true;
}

function findInvalidResult(
  operations: Operations,
  { results = {} }: Contract,
  tested: readonly string[],
): CheckResult | undefined {
  for (const one of operations.values()) {
    const { process, operation } = one.invoke;
    const rule = tested.includes(process) ? results[operation] : undefined;
    if (!rule || one.completion?.type !== 'ok' || rule.values.includes(resultField(one, rule.field))) continue;
    const [result, allowed] = [JSON.stringify(one.completion.value), rule.values.map((value) => JSON.stringify(value))];
    const sentence = text(
      `${process}'s ${operation}() returned ${result}, but '${rule.field}' must be ${allowed.join(' or ')}.`,
      `${process} 的 ${operation}() 返回了 ${result}，但 ${rule.field} 只能是 ${allowed.join(' 或 ')}。`,
    );
    return violation('invalid-result', sentence, operations, one);
  }
  return undefined;
}

type Request = Completed & { readonly served: boolean };

function requestsOf(events: readonly HistoryEvent[], operations: Operations, contract: Contract): Request[] {
  return [...operations.values()].flatMap(({ invoke, completion }) => {
    const served =
      completion && invoke.parent === undefined ? contract.served?.({ invoke, completion }, events) : undefined;
    return completion && served !== undefined ? [{ invoke, completion, served }] : [];
  });
}

/** Finds requests that a healthy system did not serve. A request that overlaps another may lose a conflict with it. */
function findRefusal(
  events: readonly HistoryEvent[],
  operations: Operations,
  contract: Contract,
): CheckResult | undefined {
  const requests = requestsOf(events, operations, contract);
  const calls = new IntervalIndex(
    childrenOf(operations, undefined).filter(({ invoke }) => invoke.operation !== 'run'),
    ({ invoke }) => invoke.time,
    ({ completion }) => completion?.time ?? Number.POSITIVE_INFINITY,
  );
  const isAlone = ({ invoke, completion }: Request): boolean =>
    !calls.find(
      { from: invoke.time, to: completion.time },
      (other) =>
        other.invoke !== invoke &&
        other.invoke.time < completion.time &&
        (other.completion?.time ?? Number.POSITIVE_INFINITY) > invoke.time,
    );
  const faults = events.filter((event) => event.type === 'fault');
  // A command can time out without any fault if the machine is busy.
  const timeout = events.find((event) => event.type === 'info' && event.service !== undefined);
  const disturbed = Math.min(...[faults[0], timeout].map((event) => event?.time ?? Number.POSITIVE_INFINITY));
  const refused = requests.find((one) => !one.served && one.completion.time < disturbed && isAlone(one));
  if (refused) {
    const what = describeOutcome(refused);
    const sentence = text(
      `A valid request was not served, although no fault had occurred: ${what.en}.`,
      `没有发生任何故障，一个合法的请求却没有完成：${what['zh-cn']}。`,
    );
    return violation('needless-refusal', sentence, operations, refused);
  }
  const since = Math.max(faults.at(-1)?.time ?? 0, requests.findLast(({ served }) => served)?.invoke.time ?? 0);
  const failed = requests.filter((one) => one.invoke.time > since && isAlone(one));
  const [first, last] = [failed[0], failed.at(-1)];
  const patience = probeDelays.reduce<number>((sum, ms) => sum + ms * 1e6, 0);
  if (!first || !last || failed.length < probeDelays.length || last.invoke.time - first.invoke.time < patience)
    return undefined;
  const what = describeOutcome(last);
  const sentence = text(
    `The system did not recover: ${failed.length} valid requests in a row failed while no fault was active. In the last one, ${what.en}.`,
    `系统没有恢复：故障已经全部结束，却连续有 ${failed.length} 个合法的请求失败。最后一次，${what['zh-cn']}。`,
  );
  return violation('never-recovered', sentence, operations, last);
}

function describeOutcome({ invoke: { operation }, completion: { type, value, error } }: Completed): Text {
  return type === 'ok'
    ? text(`${operation}() returned ${JSON.stringify(value)}`, `${operation}() 返回了 ${JSON.stringify(value)}`)
    : text(`${operation}() failed with '${error}'`, `${operation}() 报错“${error}”`);
}

function violation(name: string, sentence: Text, operations: Operations, { invoke }: Operation): CheckResult {
  const { op } = invoke;
  return { outcome: 'violated', name, sentence, operations: [op], ...blame(operations, lastCommandOf(operations, op)) };
}
