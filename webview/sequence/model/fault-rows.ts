/** Builds the rows for faults and recoveries. */
import { isStatement } from '../../../src/protocol/command-classification.ts';
import { formatDuration } from '../../../src/protocol/duration.ts';
import { faultBehavior } from '../../../src/protocol/faults.ts';
import type { CommandBoundary } from '../../../src/protocol/history.ts';
import { type Text, text } from '../../../src/protocol/text.ts';
import { commandName } from '../../model/format.ts';
import type { FaultSpan } from '../../model/run-types.ts';
import { lastIndex } from '../../model/sorted-lists.ts';
import { type DraftRow, draftRow, weights } from './draft-row.ts';
import { phrase } from './phrases.ts';
import type { RunIndex } from './run-index.ts';
import { parseSql } from './sql-transactions.ts';

/** A pause at a crash point that is shorter than this many nanoseconds may only serve to time another fault. */
const briefStop = 50e6;
/** A pause shorter than this many nanoseconds only lets the scene observe that a crash point was reached. */
const negligibleStop = 2e6;

/** Returns the fault that `fault` only helps to inject, if any. */
function mainFault(
  { kind, target, from, to = Infinity }: FaultSpan,
  nearby: readonly FaultSpan[],
): FaultSpan | undefined {
  if (kind === 'sever') {
    return nearby.find(
      (other) =>
        ['cut', 'hold'].includes(other.kind) &&
        other.target === target &&
        other.from <= from &&
        (other.to ?? from) >= from,
    );
  }
  if (kind !== 'stop') return undefined;
  return nearby.find((other) => {
    if (other.kind === 'stop' || other.from < from || other.from > Math.min(to, from + briefStop)) return false;
    return other.target === target
      ? ['kill', 'freeze'].includes(other.kind)
      : to - from < briefStop && other.target.split('>').includes(target);
  });
}

export function faultRows(run: RunIndex): DraftRow[] {
  const { faults, events } = run.model;
  const faultEvents = Map.groupBy(
    events.filter((event) => event.type === 'fault'),
    ({ id }) => id,
  );
  const indexesOf = ({ id }: FaultSpan, phase?: string): number[] =>
    (faultEvents.get(id) ?? []).filter((event) => event.phase === (phase ?? event.phase)).map(({ index }) => index);
  const groups = Map.groupBy(faults, (fault) => {
    const main = mainFault(fault, faults);
    return main ? (mainFault(main, faults) ?? main) : fault;
  });
  return [...groups].flatMap(([fault, group]) => {
    const { id, kind, target, to } = fault;
    const [source = '', receiver] = target === '*' ? [run.columns.participants[0]?.id] : target.split('>');
    const point = group.find(({ at }) => at)?.at;
    const [label, recovery] = labelsOf(run, fault, group, receiver === undefined ? point : undefined);
    const request = run.model.operations.get(point?.parent ?? -1);
    const commands = request ? run.childrenOf(request) : [];
    const previous = commands.findLast(({ from }) => from <= fault.from);
    const next = commands.find(({ from }) => from > fault.from);
    const isUnnoticed = kind === 'stop' && to !== undefined && to - fault.from < negligibleStop;
    if (isUnnoticed && !indexesOf(fault).some((index) => run.cited.has(index))) return [];
    const row = draftRow({
      id: `fault-${id}`,
      kind: 'fault',
      time: fault.from,
      from: source,
      to: receiver === undefined ? [] : [receiver],
      label,
      events: group.flatMap((one) => indexesOf(one, one === fault && recovery ? 'begin' : undefined)),
      line: ((point?.side === 'before' && next) || previous)?.line,
      requestId: run.requestIdOf((previous ?? request)?.op),
      weight: weights.fault,
    });
    const restart = kind === 'kill' && run.model.client(target) ? addExit(run, row) : undefined;
    // The end of a pause can be recorded after the process has already sent its next command.
    const resumed =
      to !== undefined && receiver === undefined && next && to - next.from < briefStop
        ? Math.min(to, next.from - 1)
        : to;
    const time = kind === 'kill' ? (restart?.time ?? to) : resumed;
    if (!recovery || time === undefined) return [row];
    const ends = [...indexesOf(fault, 'end'), ...(restart ? [restart.index] : [])];
    // A pause also ends when the process is killed.
    if (
      kind !== 'kill' &&
      faults.some(
        (other) => other.kind === 'kill' && other.target === target && other.from >= fault.from && other.from <= time,
      )
    ) {
      return [{ ...row, events: [...row.events, ...ends] }];
    }
    const weight = kind === 'kill' ? weights.fault - 1 : weights.recovery;
    return [
      row,
      draftRow({
        ...row,
        id: `recovery-${id}`,
        kind: 'recovery',
        time,
        to: [...row.to],
        label: recovery,
        events: ends,
        line: undefined,
        weight,
        origin: row,
      }),
    ];
  });
}

/**
 * Adds a process's exit and its interrupted requests to the row of a kill. A signal takes time to arrive, so the row
 * moves behind the process's last activity. Returns the event that reports the restart, if any.
 */
function addExit(
  { model: { events } }: RunIndex,
  row: DraftRow,
): { readonly time: number; readonly index: number } | undefined {
  let hasExited = false;
  for (let i = lastIndex(events, row.time - 1, ({ time }) => time) + 1; i < events.length; i++) {
    const event = events[i];
    if (event?.type === 'life' && event.of === row.from) {
      if (event.phase === 'ready') return event;
      hasExited ||= event.phase === 'exit';
      row.events.push(event.index);
    } else if (event && 'op' in event && event.process === row.from) {
      if (!hasExited) row.time = event.time + 1;
      else if (event.type === 'info') row.events.push(event.index);
    }
  }
  return undefined;
}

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

/** Returns the labels for a fault's start and, unless the fault is instantaneous, for its end. */
function labelsOf(
  { model, columns }: RunIndex,
  fault: FaultSpan,
  group: readonly FaultSpan[],
  point: CommandBoundary | undefined,
): readonly [Text, Text?] {
  const { kind, target, from, to, error, length } = fault;
  const [source = '', receiver] = target.split('>');
  const duration = to !== undefined && formatDuration(to - from);
  const resumes = text('resumes', '恢复运行');
  const link =
    receiver !== undefined && columns.of(receiver, source) === source
      ? text('database link', '数据库链路')
      : text('link', '链路');
  const onLink = (en: string, zh: string): Text => text(`${link.en} ${en}`, `${link['zh-cn']}${zh}`);
  const restored = onLink('restored', '恢复');
  switch (kind) {
    case 'kill':
      return [atCrashPoint(text('killed', '被杀掉'), point), text('restarts', '重启')];
    case 'stop':
    case 'pause':
      return [atCrashPoint(phrase(text('paused', '暂停'), duration), point), resumes];
    case 'freeze':
      return [atCrashPoint(phrase(text('frozen', '冻结'), duration), point), resumes];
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
