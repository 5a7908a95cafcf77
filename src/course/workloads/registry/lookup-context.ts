/** Relates each lookup to the partition and the address change that preceded it, for use in summaries. */

import type { Fault, ServerState } from '../../../common/protocol/history.ts';
import type { ComparedValue } from '../../../common/protocol/run-summary.ts';
import { activeFaults } from '../../../common/run-model/history-indexes.ts';
import { IntervalIndex } from '../../../common/run-model/interval-index.ts';
import type { Operation } from '../../../common/run-model/operations.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { CheckedRun } from '../../summarize-run.ts';
import { compared, none } from '../summaries/compared-values.ts';
import { addressesOf, type Lookup, lookupsOf } from './lookup-history.ts';
import type { Registry } from './registry.ts';

export const ap: Text = text(
  'AP (available during a partition, but possibly stale)',
  'AP（分区时仍可用，但可能读到旧数据）',
);
export const cp: Text = text('CP (unavailable rather than stale)', 'CP（宁可不可用，也不返回旧数据）');
export const noTradeOff: Text = text(
  `No lookup started on a partitioned server, so none had to choose between ${cp.en} and ${ap.en}.`,
  `没有查询是在被隔离的服务器上发起的，因此无须在 ${cp['zh-cn']}和 ${ap['zh-cn']}之间取舍。`,
);
const unknown = text('unknown', '未知');

export interface LookupContext extends Lookup {
  /** The partition that isolated the lookup's server when the lookup started. */
  readonly partition: Fault | undefined;
  /** The first report of the address that was current when the lookup started. */
  readonly current: ServerState | undefined;
  /** The first report of the address that `current` replaced. */
  readonly replaced: ServerState | undefined;
  /** The last address that the same client returned before this lookup. */
  readonly previous: string | undefined;
  /** The commands that succeeded before the lookup returned. */
  readonly answered: readonly Operation[];
  /** The commands that had failed or were still pending when the lookup returned. */
  readonly unanswered: readonly Operation[];
}

/** @param lookups needed only if the clients are not named after their servers */
export function lookupContexts(
  { events, model }: CheckedRun,
  registry: Omit<Registry, 'hasSessions'>,
  lookups: readonly Lookup[] = lookupsOf(events, registry),
): LookupContext[] {
  const partitionAt = activeFaults(events.filter((event) => event.type === 'fault' && event.fault === 'cut'));
  const addresses = new IntervalIndex(addressesOf(model, registry), ({ time }) => time);
  const returned = new Map<string, string | undefined>();
  return lookups.map((lookup) => {
    const { op, client, server, address, from, to } = lookup;
    const commands = model.childrenOf(op).filter(({ invoke }) => invoke.time <= to);
    const isAnswered = ({ completion }: Operation): boolean => completion?.type === 'ok' && completion.time <= to;
    const current = addresses.findLast({ to: from });
    const previous = returned.get(client);
    returned.set(client, address ?? previous);
    return {
      ...lookup,
      partition: partitionAt(server, from),
      current,
      replaced: addresses.findLast({ to: from }, (state) => state !== current),
      previous,
      answered: commands.filter(isAnswered),
      unanswered: commands.filter((command) => !isAnswered(command)),
    };
  });
}

/** Finds the command in which the lookup's server returned an address. */
export function readOf({ answered, server }: LookupContext, address: string | null | undefined): Operation | undefined {
  // Match only the host, because Consul returns the port in a separate field.
  const host = address?.split(':')[0];
  return answered.findLast(
    ({ invoke, completion }) =>
      host && invoke.service === server && JSON.stringify(completion?.value ?? '').includes(host),
  );
}

export function addressRow({ current, replaced }: LookupContext): ComparedValue {
  const address = current?.value ?? none;
  return compared(text('Latest address', '最新地址'), replaced?.value ?? none, address, address);
}

/** @param isRefusalWrong whether the checker required this lookup to return an address */
export function lookupRow(label: Text, lookup: LookupContext, isRefusalWrong = false): ComparedValue {
  const { address, outdated, partition, previous, current } = lookup;
  const wrong = address === undefined ? isRefusalWrong : outdated !== undefined;
  // A lookup that overlaps a move may return either address.
  const correct = (wrong ? undefined : address) ?? current?.value;
  const mayRefuse = address === undefined ? !wrong : partition !== undefined;
  const expected = mayRefuse ? text('latest or unknown', '最新地址或未知') : correct;
  return compared(label, previous ?? none, address ?? unknown, expected ?? none, wrong);
}
