/** Builds the rows for commands sent to servers, with the changes that they caused. */

import { argumentsOf } from '../../../src/common/run-model/json-rows.ts';
import type { Change, RunOperation } from '../../../src/common/run-model/model-types.ts';
import { isCall } from '../../../src/common/run-model/operations.ts';
import { sqlOf } from '../../../src/common/run-model/sql-commands.ts';
import { text } from '../../../src/common/text/text.ts';
import { isBackground, requestLabel } from './call-rows.ts';
import { weightOfChange } from './change-text.ts';
import { commandLabel } from './command-labels.ts';
import { type DraftRow, draftRow, weights } from './draft-row.ts';
import { responseRows, statusOf, wasInterrupted } from './outcomes.ts';
import { phrase, valuesOf } from './phrases.ts';
import type { RunIndex } from './run-index.ts';
import { sqlLabel } from './sql-labels.ts';

/** @param calls the rows of requests and calls, by ID */
export function commandRows(run: RunIndex, calls: ReadonlyMap<string, DraftRow>): DraftRow[] {
  return run.operations.flatMap((command) => {
    const { op, process, service, from, to, line, outcome } = command;
    if (service === undefined || isCall(command)) return [];
    const sql = sqlOf(command);
    const changes = run.model.changesBy(command);
    const described = sql ? sqlLabel(run, command, sql) : commandLabel(run, command);
    const hasFailed =
      (outcome === 'fail' || outcome === 'info') && !described.ignoresErrors && !wasInterrupted(run, command);
    const wait = run.wasBlocked(command);
    const isMove = run.sent.includes(command);
    if (
      described.weight === undefined &&
      changes.length === 0 &&
      !hasFailed &&
      !wait &&
      !isMove &&
      !run.isCited(command)
    )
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
    if (sql?.verb === 'COMMIT' && isBackground(run.model.parentOf(command))) {
      const ids = [...new Set(changes.map(({ state }) => run.requests.mentionedIn(state.value ?? '')))].filter(Boolean);
      if (ids[0]) [row.label, row.requestId] = [phrase(sql.verb, ids.length === 1 && ids[0]), ids[0]];
    }

    // A commit to the callee's own storage is part of the call that it handles.
    const handler = run.model.parentOf(command);
    const isPrivate =
      run.columns.of(service, process) === process || argumentsOf(command).some((one) => run.isHalfMessage(one));
    if (handler?.parent !== undefined) {
      row.origin = calls.get(`op-${handler.op}`);
      const isCommit = sql?.ends === 'commit' || changes.length > 0;
      if (isPrivate && !isMove && outcome === 'ok' && !sql?.isTwoPhase && isCommit && !(sql?.ends && reply)) {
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

function effectRow(run: RunIndex, command: RunOperation, origin: DraftRow, changes: readonly Change[]): DraftRow {
  const { op, process, service = '', from, outcome } = command;
  const { time: observed = from, since = from } = changes[0]?.state ?? {};
  const latest = Math.min(observed, outcome === 'ok' ? (command.to ?? observed) : observed);
  // A command takes effect when it is sent, unless it waits for a lock, a blocked link or a frozen server.
  let time = sqlOf(command)?.ends ? from : since;
  for (const fault of run.model.faults) {
    const blocks =
      fault.kind === 'cut'
        ? fault.target === `${process}>${service}`
        : fault.kind === 'freeze' && fault.target === service;
    if (blocks && fault.from <= from && fault.end) time = Math.max(time, fault.to);
  }
  const isObvious = ({ state, before }: Change): boolean =>
    outcome === 'ok' &&
    !origin.adds &&
    !state.by &&
    (selfExplanatory.test(command.name) || (before === null && valuesOf(origin.label).at(-1) === state.value));
  const shown = changes.filter((change) => !isObvious(change));
  return draftRow({
    id: `effect-${op}`,
    time: Math.max(from, Math.min(time, latest)),
    from: run.columns.of(service, process) === process ? process : service,
    label: origin.adds ? origin.label : phrase(origin.label, text('takes effect', '生效')),
    changes: shown,
    events: changes.map(({ state }) => state.index),
    line: origin.line,
    weight: shown.reduce((weight, change) => Math.max(weight, weightOfChange(run, change)), 0),
    origin,
    adds: 'effect',
  });
}
