/** Collects what the history shows about an older and a newer change to the same cart item. */

import type { ServerState } from '../../common/protocol/history.ts';
import { activeFaults } from '../../common/run-model/history-indexes.ts';
import { endOf, type Operation } from '../../common/run-model/operations.ts';
import { writtenAt } from '../../common/run-model/row-changes.ts';
import { type Text, text } from '../../common/text/text.ts';
import { type CheckedRun, type Claim, claim } from '../../course/summarize-run.ts';
import { changeIn, lineIn, sender } from './cart.ts';
import type { Change } from './naive.ts';

export interface TracedChange extends Change {
  /** A phrase such as "change 2 (remove)". */
  readonly name: Text;
  readonly sends: readonly Operation[];
  /** The calls or queue appends that carried the change. */
  readonly deliveries: readonly Operation[];
  /** The commands that the called instances sent. Empty if the change went through a queue. */
  readonly commands: readonly Operation[];
  /** The last row change that stored this change's quantity. */
  readonly write: ServerState | undefined;
}

export interface ChangePair extends CheckedRun {
  readonly older: TracedChange;
  readonly newer: TracedChange;
}

export const sentAt = ({ sends }: Pick<TracedChange, 'sends'>): number => sends[0]?.invoke.time ?? 0;
export const isQueued = ({ invoke }: Operation): boolean => invoke.operation === 'redis.xadd';
export const versionIn = (state: ServerState | undefined): number => JSON.parse(state?.value ?? '{}').version ?? 0;

export function pairOf(run: CheckedRun, older: Change, newer: Change): ChangePair {
  const writes = run.model.statesOf(`entry/${newer.key}`).filter((state) => run.model.changeOf(state));
  const children = (one: Operation): readonly Operation[] => run.model.childrenOf(one);
  const trace = (change: Change): TracedChange => {
    const { key, version, quantity } = change;
    const sends = run.model.requests.filter(
      ({ invoke }) => changeIn(invoke)?.key === key && changeIn(invoke)?.version === version,
    );
    const deliveries = sends.flatMap(children).filter((one) => isQueued(one) || one.invoke.operation === 'call write');
    const action =
      quantity === null
        ? text('remove', '删除')
        : version === 1
          ? text('add', '添加')
          : text(`set to ${quantity}`, `改为 ${quantity} 个`);
    return {
      ...change,
      name: text(`change ${version} (${action.en})`, `第 ${version} 次变更（${action['zh-cn']}）`),
      sends,
      deliveries,
      commands: deliveries.flatMap(children).flatMap(children),
      write: writes.findLast((state) => lineIn(state)?.quantity === quantity && writtenAt(state) >= sentAt({ sends })),
    };
  };
  return { ...run, older: trace(older), newer: trace(newer) };
}

/** Finds a delivery of the older change from a request that was repeated after the newer change. */
export function resendOf({ older, newer }: ChangePair): Operation | undefined {
  const resend = older.sends.slice(1).findLast(({ invoke }) => invoke.time > sentAt(newer));
  return resend && older.deliveries.find(({ invoke }) => invoke.parent === resend.invoke.op);
}

/** Explains why the older change was late. Returns undefined if it was neither resent nor delayed by a fault. */
export function describeDelay(pair: ChangePair): Claim | undefined {
  const { events, older, newer } = pair;
  const { en, 'zh-cn': zh } = older.name;
  const resend = resendOf(pair);
  if (resend) return claim(text(`The shop resent the old ${en}.`, `shop 重发了旧的${zh}。`), resend);
  const at = sentAt(newer);
  const call = older.deliveries.find((one) => !isQueued(one) && one.invoke.time <= at && endOf(one) >= at);
  const pause = events
    .filter((event) => event.type === 'fault')
    .findLast((fault) => fault.time > sentAt(older) && fault.time <= at && fault.at?.words.includes(older.key));
  const instance = call?.invoke.service ?? pause?.target ?? '';
  const faultAt = activeFaults(events);
  const fault = faultAt(instance, at) ?? (call && faultAt(`${sender}>${instance}`, at));
  if (fault?.fault === 'freeze')
    return claim(text(`${instance} froze while handling ${en}.`, `${instance} 处理${zh}时卡住了。`), fault);
  if (fault?.fault === 'stop')
    return claim(text(`${instance} paused while handling ${en}.`, `${instance} 处理${zh}时停顿了。`), fault);
  if (fault?.fault !== 'cut' && fault?.fault !== 'delay') return undefined;
  return claim(
    text(`The network delayed ${en} on its way to ${instance}.`, `${zh}在发往 ${instance} 的途中被网络延迟。`),
    fault,
  );
}
