/** Builds the rows for a run of the user's service: its requests, calls, messages, commands and faults. */
import { backgroundOperation } from '../../../../src/common/protocol/app/evidence.ts';
import { argumentsOf, fieldOf } from '../../../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../../../src/common/run-model/model-types.ts';
import { lastIndex, timeOf } from '../../../../src/common/run-model/sorted-lists.ts';
import { sqlOf } from '../../../../src/common/run-model/sql-commands.ts';
import { text } from '../../../../src/common/text/text.ts';
import { withMissingCalls } from '../cited-rows.ts';
import { absorb, type DraftRow, draftRow } from '../draft-row.ts';
import { faultRows } from '../fault-rows.ts';
import { phrase, verbatim, withColon } from '../phrases.ts';
import type { RunIndex } from '../run-index.ts';
import { essential } from '../sequence-types.ts';
import { callerLabel, httpCallRows } from './calls.ts';
import { faultAt } from './command-faults.ts';
import { describeCommand, updatedColumns } from './commands.ts';
import { describeMessageCommand, handlerLabel, messageRow } from './messages.ts';
import { type CommandRow, rankCommands } from './ranking.ts';
import { httpResponseText, valueText } from './values.ts';

const statuses = { ok: 'ok', fail: 'failed', info: 'unanswered', pending: 'pending' } as const;

/** A failure, such as a deadlock, releases its locks when the error is returned. */
const effectTime = ({ operation: { outcome, from, to = from } }: CommandRow): number =>
  outcome === 'fail' ? to : from;

const byTime = (a: DraftRow, b: DraftRow): number => a.time - b.time;

/** Returns the rows in order. Each row's `weight` is its priority. */
export function appRows(run: RunIndex): DraftRow[] {
  const commands = withoutRepeats(run, commandRows(run));
  rankCommands(run, commands);
  const effects = commands
    .filter(
      ({ isIdle, kind, isBackground, row }) => !isIdle || row.status === 'failed' || (kind === 'lock' && !isBackground),
    )
    .sort((a, b) => effectTime(a) - effectTime(b));
  const requests = run.model.requests.filter(
    ({ service, name }) => service === undefined && name !== backgroundOperation,
  );
  const others = [...requests.flatMap((request) => requestRows(run, request)), ...separateFaults(run)];
  const shown = [...others, ...commands.map(({ row }) => row)].filter(({ weight }) => weight > 0).sort(byTime);
  const isQuiet = (from: number, to: number): boolean =>
    lastIndex(shown, from, timeOf) === lastIndex(shown, to, timeOf);
  const sent = commands.flatMap((one) => {
    if (one.kind === 'message') return messageRow(run.model, one.operation, one.row);
    return one.kind === 'call' ? httpCallRows(run, one.operation, one.row, isQuiet) : withLateResponse(one, effects);
  });
  return withMissingCalls(run, [...sent, ...others].sort(byTime)).map((row) =>
    row.kind === 'missing' ? { ...row, weight: essential } : row,
  );
}

/** Returns the rows of the faults that are not part of the rows of a call or a message. */
function separateFaults(run: RunIndex): DraftRow[] {
  const atCalls = run.model.commands.flatMap((one) => faultAt(run.model, one)?.begin.index ?? []);
  // A link recovers as soon as its reply has been dropped.
  return faultRows(run)
    .filter(
      ({ kind, to, events }) => (kind === 'fault' || to.length === 0) && !events.some((one) => atCalls.includes(one)),
    )
    .map((row) => ({ ...row, weight: essential }));
}

function requestRows(run: RunIndex, request: RunOperation): DraftRow[] {
  const { op, name, process, args, reply, from, to, outcome } = request;
  const common = { from: process, weight: essential };
  const label = phrase(valueText(name, 60), valueText(args ?? ''));
  const received = draftRow({ ...common, id: `request-${op}`, time: from, label, events: run.startOf(request) });
  if (to === undefined) return [received];
  const status = fieldOf(reply, 'status');
  const response = draftRow({
    ...common,
    id: `response-${op}`,
    time: to,
    label: verbatim(valueText(name, 60)),
    reply: status ? verbatim(httpResponseText(reply)) : text('no response', '无响应'),
    status: Number(fieldOf(reply, 'countsAs') ?? status) >= 400 ? 'refused' : statuses[outcome],
    events: run.endOf(request),
  });
  return [received, response];
}

function commandRows(run: RunIndex): CommandRow[] {
  const commands = run.operations.filter(({ service }) => service !== undefined);
  const updated = new Set(commands.flatMap(updatedColumns));
  /** The tasks whose current transaction has written or locked something. */
  const active = new Set<string>();
  return commands.map((operation) => {
    const { op, parent, process, service = '', from, outcome, line } = operation;
    const described = describeMessageCommand(run.model, operation) ?? describeCommand(operation, updated);
    const isBackground = (run.model.parentOf(operation)?.name ?? backgroundOperation) === backgroundOperation;
    const task = isBackground ? process : `${process} ${parent}`;
    if (!described.isIdle) active.add(task);
    const isIdle = described.kind === 'end' ? !active.delete(task) && isBackground : described.isIdle;
    const row = draftRow({
      id: `command-${op}`,
      kind: 'message',
      time: from,
      from: process,
      to: [service],
      label: withColon(
        isBackground &&
          !process.startsWith('worker') &&
          operation.name !== 'rabbitmq.deliver' &&
          text('background', '后台'),
        callerLabel(run.model, operation) ?? handlerLabel(run.model, operation),
        described.label,
      ),
      reply: described.reply,
      status: statuses[outcome],
      events: [...run.startOf(operation), ...run.endOf(operation)],
      line,
      weight: 0,
    });
    return { ...described, operation, row, task, isBackground, isIdle };
  });
}

/** Counts retries and idle polls in their first row, until the task changes something or meets a fault. */
function withoutRepeats(run: RunIndex, commands: readonly CommandRow[]): CommandRow[] {
  const seen = new Map<string, Map<string, DraftRow>>();
  return commands.filter(({ operation, row, task, subjects, isBackground, isIdle }) => {
    // A poll's arguments often include the current time.
    const poll = sqlOf(operation) ? String(argumentsOf(operation)[0]).replace(/\d+/g, '') : operation.name;
    const faults = run.model.faults.filter(({ target, from }) => target === row.from && from < row.time).length;
    const key = [
      isBackground && isIdle ? poll : row.label.en,
      subjects,
      row.reply?.en,
      row.status,
      isIdle,
      faults,
    ].join('\n');
    const first = seen.get(task)?.get(key);
    if (first && isIdle && !run.isCited(operation)) {
      absorb(first, row);
      first.count++;
      return false;
    }
    seen.set(task, ((isBackground && isIdle && seen.get(task)) || new Map<string, DraftRow>()).set(key, row));
    return true;
  });
}

/** Gives a response its own row if another task changed the server meanwhile, as when a command waits for a lock. */
function withLateResponse({ operation, row, task, kind }: CommandRow, effects: readonly CommandRow[]): DraftRow[] {
  if (row.count > 1 || (row.status === 'ok' && (kind === 'begin' || kind === 'end'))) return [row];
  const { op, from, to = from, service } = operation;
  const after = (time: number): number => lastIndex(effects, time, effectTime) + 1;
  const meanwhile = effects.slice(after(from), after(to));
  if (!meanwhile.some((one) => one.task !== task && one.operation.service === service)) return [row];
  const label = row.reply ?? (row.status === 'ok' ? text('OK', '成功') : text('no response', '无响应'));
  const route = { from: row.to[0] ?? '', to: [row.from] };
  return [
    { ...row, reply: undefined, status: 'pending', events: row.events.slice(0, 1) },
    {
      ...row,
      ...route,
      id: `reply-${op}`,
      kind: 'response',
      time: to,
      label,
      reply: undefined,
      events: row.events.slice(1),
    },
  ];
}
