/** Describes the start and the end of a fault. */
import { isStatement } from '../../../src/common/protocol/command-classification.ts';
import { formatDuration } from '../../../src/common/protocol/duration.ts';
import { faultBehavior } from '../../../src/common/protocol/faults.ts';
import type { CommandBoundary } from '../../../src/common/protocol/history.ts';
import { type Text, text } from '../../../src/common/protocol/text.ts';
import { commandName } from '../../model/format.ts';
import { parseSql } from '../../model/parsed-sql.ts';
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
  const name = isStatement(operation) ? parseSql(words, operation).label : commandName(operation);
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
  const elapsed = to !== undefined && !lastsToEnd && formatDuration(to - from);
  const duration = elapsed && text(`for ${elapsed}`, elapsed);
  const request = requestId && text(`(${requestId})`, `（${requestId}）`);
  const resumes = text('resumes', '恢复运行');
  const link =
    receiver !== undefined && columns.of(receiver, source) === source
      ? text('database link', '数据库链路')
      : text('link', '链路');
  const onLink = (en: string, zh: string): Text => text(`${link.en} ${en}`, `${link['zh-cn']}${zh}`);
  const restored = onLink('restored', '恢复');
  switch (kind) {
    case 'kill':
      return [phrase(atCrashPoint(text('killed', '被杀掉'), point), request), text('restarts', '重启')];
    case 'stop':
    case 'pause': {
      // Only one request pauses, so the labels name it. The process keeps serving other requests.
      const what = lastsToEnd ? text('hangs', '卡住') : phrase(text('paused', '暂停'), duration);
      const subject = requestId && text(`${requestId} request`, `${requestId} 的请求`);
      const say = (event: Text): Text =>
        subject ? text(`${subject.en} ${event.en}`, subject['zh-cn'] + event['zh-cn']) : event;
      return [say(atCrashPoint(what, point)), say(resumes)];
    }
    case 'freeze':
      return [phrase(atCrashPoint(phrase(text('frozen', '冻结'), duration), point), request), resumes];
    case 'cut':
      return receiver === undefined
        ? [text('partitioned from its cluster', '与集群断开'), text('rejoins its cluster', '重新连上集群')]
        : [onLink('cut', '断开'), restored];
    case 'hold':
      return [
        group.some((one) => one.kind === 'sever')
          ? onLink('drops responses', '丢弃响应')
          : onLink('holds back responses', '拦截响应'),
        restored,
      ];
    case 'sever':
      return [onLink('reset', '被重置')];
    case 'restart':
      return [text('crashes and restarts', '崩溃并重启')];
    case 'restart-empty':
      return [text('restarts and loses its data', '重启，数据全部丢失')];
    case 'time-skip':
      return [faultBehavior(kind, 'client').describe({ who: '', to: '', many: false, length })];
    default: {
      const { label } = faultBehavior(
        kind,
        receiver !== undefined ? 'link' : model.client(target) ? 'client' : 'server',
      );
      return [phrase(label, error), text('back to normal', '恢复正常')];
    }
  }
}
