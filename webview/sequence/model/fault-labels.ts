/** Describes the start and the end of a fault. */

import { faultBehavior, faults } from '../../../src/common/faults/faults.ts';
import type { CommandBoundary } from '../../../src/common/protocol/history.ts';
import { asCommand } from '../../../src/common/run-model/sql-commands.ts';
import { analyze, dialectOf, isStatement } from '../../../src/common/sql/analyze.ts';
import { formatDuration } from '../../../src/common/text/duration.ts';
import { type Text, text } from '../../../src/common/text/text.ts';
import { commandName, statementLabel } from '../../model/format.ts';
import type { FaultSpan } from '../../model/run-types.ts';
import { phrase } from './phrases.ts';
import type { RunIndex } from './run-index.ts';

const commandNames = new Map([
  ['redis.xadd', text('publishing', '发布消息')],
  ['redis.xack', text('acknowledging', '确认消息')],
  ['rocketmq.ack', text('acknowledging', '确认消息')],
  ['rocketmq.prepare', text('sending the half message', '发送半消息')],
  ['rocketmq.commit', text('committing the message', '提交消息')],
]);

function atCrashPoint(what: Text, point: CommandBoundary | undefined): Text {
  if (!point || point.words === 'BEGIN') return what;
  const { side, operation, words } = point;
  const name = isStatement(operation)
    ? statementLabel(asCommand(analyze(words, dialectOf(operation))))
    : commandName(operation);
  const command =
    commandNames.get(operation) ?? text(name.replace(/^call /, 'calling '), ` ${name} `.replace(/^ call /, '调用 '));
  return text(
    `${what.en} ${side} ${command.en}`,
    `在${command['zh-cn']}${side === 'before' ? '之前' : '之后'}${what['zh-cn']}`,
  );
}

export interface FaultContext {
  /** The fault, and the faults that only help to inject it. */
  readonly group: readonly FaultSpan[];
  readonly point: CommandBoundary | undefined;
  /** The ID of the request that reached the crash point, or ''. */
  readonly requestId: string;
  /** Whether the fault was healed only by the scene's cleanup. */
  readonly lastsToEnd: boolean;
}

/** Returns the labels for a fault's start and, unless the fault is instantaneous, for its end. */
export function faultLabelsOf(
  { model, columns }: RunIndex,
  fault: FaultSpan,
  { group, point, requestId, lastsToEnd }: FaultContext,
): readonly [Text, Text?] {
  const { kind, target, from, to, error, length } = fault;
  const [source = '', receiver] = target.split('>');
  const targetKind = receiver !== undefined ? 'link' : model.client(target) ? 'client' : 'server';
  const known = kind === 'pause' ? 'stop' : kind;
  const { label, diagram, describe } = faultBehavior(known, targetKind);
  if (kind === 'time-skip') return [describe({ who: '', to: '', many: false, length })];
  if (!diagram) return [phrase(label, error), text('back to normal', '恢复正常')];
  const [start, end] = diagram;
  const about = (subject: Text | false, what: Text): readonly [Text, Text?] =>
    subject ? [withSubject(subject, what), end && withSubject(subject, end)] : [what, end];
  if (receiver !== undefined) {
    const severed = group.some((one) => one.kind === 'sever') && faults[known].severed?.diagram;
    return about(columns.of(receiver, source) === source && text('database', '数据库'), severed || start);
  }
  const elapsed =
    (known === 'stop' || known === 'freeze') && Number.isFinite(to) && !lastsToEnd && formatDuration(to - from);
  const lasting = phrase(start, elapsed && text(`for ${elapsed}`, elapsed));
  if (known !== 'stop')
    return [phrase(atCrashPoint(lasting, point), requestId && text(`(${requestId})`, `（${requestId}）`)), end];
  // Only one request pauses, so the labels name it. The process keeps serving other requests.
  const request = requestId !== '' && text(`${requestId} request`, `${requestId} 的请求`);
  return about(request, atCrashPoint(lastsToEnd ? text('hangs', '卡住') : lasting, point));
}

const withSubject = (subject: Text, event: Text): Text =>
  text(`${subject.en} ${event.en}`, subject['zh-cn'] + event['zh-cn']);
