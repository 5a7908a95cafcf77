/** Builds the rows for commands sent to servers, with the changes that they caused. */
import { text } from '../../../src/common/protocol/text.ts';
import type { ObservedChange } from '../../model/cause-matching.ts';
import { argumentsOf } from '../../model/json-rows.ts';
import { sqlOf } from '../../model/parsed-sql.ts';
import type { Operation } from '../../model/run-types.ts';
import { isBackground, requestLabel } from './call-rows.ts';
import { weightOfChange } from './change-text.ts';
import { commandLabel } from './command-labels.ts';
import { type DraftRow, draftRow, weights } from './draft-row.ts';
import { responseRows, statusOf, wasInterrupted } from './outcomes.ts';
import { phrase } from './phrases.ts';
import { isCall, type RunIndex } from './run-index.ts';
import { sqlLabel } from './sql-labels.ts';

/** @param calls the rows of requests and calls, by ID */
export function commandRows(run: RunIndex, calls: ReadonlyMap<string, DraftRow>): DraftRow[] {
  return run.operations.flatMap((command) => {
    const { op, process, service, from, to, line, outcome } = command;
    if (service === undefined || isCall(command)) return [];
    const sql = sqlOf(command);
    const causes = run.model.causes.get(service);
    const changes = causes?.changesBy(command) ?? [];
    const described = sql
      ? sqlLabel(run, command, sql, causes?.transactions?.of(command), changes.length > 0)
      : commandLabel(run, command);
    const hasFailed =
      (outcome === 'fail' || outcome === 'info') && !described.ignoresErrors && !wasInterrupted(run, command);
    const wait = run.wasBlocked(command);
    if (described.weight === undefined && changes.length === 0 && !hasFailed && !wait && !run.isCited(command))
      return [];

    const {
      label,
      reply,
      requestId = run.requests.of(op),
      weight = wait ? weights.message : weights.detail,
    } = described;
    const row = draftRow({
      id: `op-${op}`,
      kind: 'message',
      time: from,
      from: process,
      to: [service],
      label,
      status: statusOf(run, command),
      events: run.startOf(command),
      line,
      requestId,
      weight,
    });
    if (described.isDelivery)
      return [
        { ...row, time: to ?? from, from: service, to: [process], events: [...row.events, ...run.endOf(command)] },
      ];

    // A background loop can commit its work on several requests at once.
    if (sql?.label === 'COMMIT' && isBackground(run.parentOf(command))) {
      const ids = [...new Set(changes.map(({ event }) => run.requests.mentionedIn(event.value ?? '')))].filter(Boolean);
      if (ids[0]) [row.label, row.requestId] = [phrase(sql.label, ids.length === 1 && ids[0]), ids[0]];
    }

    // A commit to the callee's own storage is part of the call that it handles.
    const handler = run.parentOf(command);
    const isPrivate =
      run.columns.of(service, process) === process || argumentsOf(command).some((one) => run.isHalfMessage(one));
    if (handler?.parent !== undefined) {
      row.origin = calls.get(`op-${handler.op}`);
      const isCommit = sql?.ends === 'commit' || changes.length > 0;
      if (isPrivate && outcome === 'ok' && !sql?.isTwoPhase && isCommit && !(sql?.ends && reply)) {
        row.adds = 'effect';
        if (sql) row.label = phrase(requestLabel(run, handler), text('takes effect', '生效'));
      }
    }
    const effects = changes.length === 0 ? [] : [effectRow(run, command, row, changes)];
    return [row, ...effects, ...responseRows(run, command, row, changes.length > 0 ? undefined : reply)];
  });
}

/** Commands whose label already describes their effect. */
const selfExplanatory = /^(redis\.(xadd|set|del)|rocketmq\.(prepare|ack))$/;

function effectRow(run: RunIndex, command: Operation, origin: DraftRow, changes: readonly ObservedChange[]): DraftRow {
  const { op, process, service = '', from, outcome } = command;
  const { time: observed = from, since = from } = changes[0]?.event ?? {};
  const latest = Math.min(observed, outcome === 'ok' ? (command.to ?? observed) : observed);
  // A command takes effect when it is sent, unless it waits for a lock, a blocked link or a frozen server.
  let time = sqlOf(command)?.ends ? from : since;
  for (const fault of run.model.faults) {
    const blocks =
      fault.kind === 'cut'
        ? fault.target === `${process}>${service}`
        : fault.kind === 'freeze' && fault.target === service;
    if (blocks && fault.from <= from) time = Math.max(time, fault.to ?? from);
  }
  const isObvious = ({ event, before }: ObservedChange): boolean =>
    outcome === 'ok' &&
    !origin.adds &&
    !event.by &&
    (selfExplanatory.test(command.name) || (before === null && origin.label.en.endsWith(` ${event.value}`)));
  const shown = changes.filter((change) => !isObvious(change));
  return draftRow({
    id: `effect-${op}`,
    time: Math.max(from, Math.min(time, latest)),
    from: run.columns.of(service, process) === process ? process : service,
    label: origin.adds ? origin.label : phrase(origin.label, text('takes effect', '生效')),
    changes: shown,
    events: changes.map(({ event }) => event.index),
    line: origin.line,
    weight: shown.reduce((weight, change) => Math.max(weight, weightOfChange(run, change)), 0),
    origin,
    adds: 'effect',
  });
}
