/** Determines how a call or command ended, and builds the row for its response. */

import type { RunOperation } from '../../../src/common/run-model/model-types.ts';
import { isCall } from '../../../src/common/run-model/operations.ts';
import { type Text, text } from '../../../src/common/text/text.ts';
import { covers } from '../../model/state-at-time.ts';
import { wasNotSent } from '../../model/unsent-commands.ts';
import { type DraftRow, draftRow, weights } from './draft-row.ts';
import { isRefusal, reasonText, withColon } from './phrases.ts';
import type { RunIndex } from './run-index.ts';

export function statusOf(run: RunIndex, operation: RunOperation): DraftRow['status'] {
  const { outcome, reply, service } = operation;
  if (outcome === 'ok') return isRefusal(reply) ? 'refused' : 'ok';
  if (outcome === 'pending') return run.model.exitAfter(operation.invoke) === undefined ? 'pending' : 'unanswered';
  if (service === undefined) return 'failed';
  if (isCall(operation))
    return outcome === 'fail' ? 'failed' : run.model.childrenOf(operation).length > 0 ? 'unanswered' : 'undelivered';
  if (wasNotSent(operation) || wasCutOff(run, operation)) return 'undelivered';
  return outcome === 'fail' ? 'failed' : 'unanswered';
}

/** Returns whether a command's link was cut from before it was sent until its sender gave up, and it had no effect. */
function wasCutOff({ model }: RunIndex, command: RunOperation): boolean {
  const { process, service, from, to = Infinity } = command;
  const isCut = model.faults.some(
    (fault) =>
      fault.kind === 'cut' && fault.target === `${process}>${service}` && covers(fault, from) && covers(fault, to),
  );
  return isCut && !model.changesBy(command).length;
}

/** Returns whether an operation ended only because its process exited. */
export function wasInterrupted(run: RunIndex, operation: RunOperation): boolean {
  return (
    operation.outcome === 'info' && (operation.to ?? 0) >= (run.model.exitAfter(operation.invoke)?.time ?? Infinity)
  );
}

/** Describes why an operation did not succeed. */
export function errorText(run: RunIndex, operation: RunOperation): Text {
  const reason = reasonText(operation.error ?? '');
  const status = statusOf(run, operation);
  if (status === 'failed') return operation.service === undefined ? reason : withColon(text('error', '出错'), reason);
  if (status === 'undelivered' && /ECONN|EPIPE|hang up/.test(operation.error ?? ''))
    return text('cannot connect', '无法连接');
  const wasHandled = run.model
    .childrenOf(operation)
    .some(({ outcome, to = Infinity }) => outcome === 'ok' && to < (operation.to ?? 0));
  if (wasHandled) return text('response lost', '响应丢失');
  return reason.en ? reason : text('no response', '没有响应');
}

/**
 * Returns the row for a response, or for the error that the sender received instead. The list is empty while the
 * operation is pending.
 * @param result describes a successful response, if it is informative
 */
export function responseRows(
  run: RunIndex,
  operation: RunOperation,
  request: DraftRow,
  result: Text | undefined,
): DraftRow[] {
  const { op, to, outcome, process, service = '' } = operation;
  if (to === undefined || wasInterrupted(run, operation)) return [];
  const { status, label, line } = request;
  const hasResponse = status !== 'undelivered' && status !== 'unanswered';
  const reply = outcome === 'ok' ? result : errorText(run, operation);
  return [
    draftRow({
      id: `end-${op}`,
      kind: hasResponse ? 'response' : 'note',
      time: to,
      from: hasResponse ? service : process,
      to: hasResponse ? [process] : [],
      label,
      reply: reply?.en ? reply : undefined,
      status,
      events: run.endOf(operation),
      line,
      weight: status === 'ok' ? Math.min(request.weight, weights.result) : weights.problem,
      origin: request,
      adds: 'reply',
    }),
  ];
}
