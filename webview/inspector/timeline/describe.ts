/** Text descriptions of the timeline's lanes and spans. */

import { faults } from '../../../src/common/faults/faults.ts';
import { changeCauses, labels, lockKindText, warningTitle } from '../../../src/common/inspector/labels.ts';
import type { ChangeCause } from '../../../src/common/protocol/inspector/state.ts';
import { serverName } from '../../../src/common/servers/server-kinds.ts';
import { formatDuration } from '../../../src/common/text/duration.ts';
import type { SessionView } from '../context.ts';
import type { Span } from '../model/spans.ts';
import { strings } from '../strings.ts';
import type { Lane } from './lanes.ts';

export function laneText({ localize }: SessionView, { group, members, spans, crowd }: Lane): string {
  if (crowd) return localize(strings.waiters(members));
  if (members > 1) return localize(group === 'lock' ? strings.otherLocks(members) : strings.otherSessions(members));
  const subject = spans.at(-1)?.subject;
  if (subject?.group === 'lock') {
    const { kind, name } = subject.record;
    return kind === 'advisory' ? `${localize(lockKindText(subject.record))} ${name}` : name;
  }
  if (subject?.group !== 'transaction') return localize(group === 'fault' ? strings.faults : labels.warnings);
  const { gid, server, session = '' } = subject.record;
  return gid ?? `${serverName(server)} ${session}`;
}

export function barText({ localize }: SessionView, { subject, client }: Span): string {
  if (subject.group !== 'fault') return client ?? '';
  const { fault, target } = subject.record;
  // When a lock is forced to expire, the fault's target is the lock ID. Strip the ID's server and database prefix.
  const name = fault === 'kill' ? target.split('/').slice(2).join('/') : target;
  return `${localize(faults[fault].inspector?.label ?? strings.fault)} · ${name}`;
}

export function spanText(view: SessionView, span: Span): string {
  const { localize, playback } = view;
  const { kind, subject, cause } = span;
  if (subject.group === 'warning') return `${localize(warningTitle(subject.record))} · ${subject.record.subject}`;
  const length = formatDuration(Math.min(span.to, playback.end) - span.from);
  if (subject.group === 'fault')
    return span.to > span.from ? `${barText(view, span)} · ${length}` : barText(view, span);
  const client = span.client ?? localize(labels.unknownClient);
  const name =
    subject.group === 'lock'
      ? subject.record.name
      : subject.record.waitingFor?.name || serverName(subject.record.server);
  if (kind === 'renewal') return localize(strings.renewedBy(client, name));
  if (kind === 'wait') return localize(strings.waitedBy(client, name, length));
  const summary = localize(
    kind === 'hold' ? strings.heldBy(client, name, length) : strings.transactionOf(client, length),
  );
  // Omit the cause if it is 'acquired'. That value only means that another client acquired the lock, and does not
  // explain how the previous holder lost it.
  const isKnown = Object.hasOwn(changeCauses, cause) && cause !== 'seen' && cause !== 'acquired';
  return isKnown ? `${summary} · ${localize(changeCauses[cause as ChangeCause])}` : summary;
}
