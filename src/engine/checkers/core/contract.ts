/** Checks that the code serves the requests that an exercise requires it to serve. */
import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { type Completed, endOf, type Operation } from '../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import { indexOperations } from '../../../common/run-model/run-queries.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { blameOperation } from './blame.ts';
import { type CheckResult, violated } from './check-result.ts';

export interface Contract {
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

export function isLatestServed(events: readonly HistoryEvent[], contract: Contract): boolean {
  return requestsOf(runModelOf(events), contract).at(-1)?.served ?? true;
}

type Request = Completed & { readonly served: boolean };

function requestsOf(run: RunModel, contract: Contract): Request[] {
  return run.requests.flatMap(({ invoke, completion }) => {
    const served = completion && contract.served?.({ invoke, completion }, run.received);
    return completion && served !== undefined ? [{ invoke, completion, served }] : [];
  });
}

/** Finds requests that a healthy system did not serve. A request that overlaps another may lose a conflict with it. */
export function checkContract(events: readonly HistoryEvent[], contract: Contract): CheckResult | undefined {
  const run = runModelOf(events);
  const requests = requestsOf(run, contract);
  const calls = indexOperations(run.requests.filter(({ name }) => name !== 'run'));
  const isAlone = ({ invoke, completion }: Request): boolean =>
    !calls.find(
      { from: invoke.time, to: completion.time },
      (other) => other.invoke !== invoke && other.from < completion.time && endOf(other) > invoke.time,
    );
  const faults = run.received.filter((event) => event.type === 'fault');
  // A command can time out without any fault if the machine is busy.
  const timeout = run.received.find((event) => event.type === 'info' && event.service !== undefined);
  const disturbed = Math.min(...[faults[0], timeout].map((event) => event?.time ?? Number.POSITIVE_INFINITY));
  const refused = requests.find((one) => !one.served && one.completion.time < disturbed && isAlone(one));
  if (refused) {
    const what = describeOutcome(refused);
    const sentence = text(
      `A valid request was not served, although no fault had occurred: ${what.en}.`,
      `没有发生任何故障，一个合法的请求却没有完成：${what['zh-cn']}。`,
    );
    return violated('needless-refusal', sentence, blameOperation(run, refused.invoke.op));
  }
  const since = Math.max(faults.at(-1)?.time ?? 0, requests.findLast(({ served }) => served)?.invoke.time ?? 0);
  const failed = requests.filter((one) => one.invoke.time > since && isAlone(one));
  const [first, last] = [failed[0], failed.at(-1)];
  const probeTime = probeDelays.reduce<number>((sum, ms) => sum + ms * 1e6, 0);
  if (!first || !last || failed.length < probeDelays.length || last.invoke.time - first.invoke.time < probeTime)
    return undefined;
  const what = describeOutcome(last);
  const sentence = text(
    `The system did not recover: ${failed.length} valid requests in a row failed while no fault was active. In the last one, ${what.en}.`,
    `系统没有恢复：故障已经全部结束，却连续有 ${failed.length} 个合法的请求失败。最后一次，${what['zh-cn']}。`,
  );
  return violated('never-recovered', sentence, blameOperation(run, last.invoke.op));
}

function describeOutcome({ invoke: { operation }, completion: { type, value, error } }: Completed): Text {
  return type === 'ok'
    ? text(`${operation}() returned ${JSON.stringify(value)}`, `${operation}() 返回了 ${JSON.stringify(value)}`)
    : text(`${operation}() failed with '${error}'`, `${operation}() 报错“${error}”`);
}
