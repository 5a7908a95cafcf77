/** Builds the rows of an HTTP call. An injected fault is drawn on the request or response that it affected. */

import type { SourceLine } from '../../../../src/common/protocol/history.ts';
import { asRow } from '../../../../src/common/run-model/json-rows.ts';
import type { FaultInterval, RunOperation } from '../../../../src/common/run-model/model-types.ts';
import { cachedIndex, endOf, isCall } from '../../../../src/common/run-model/operations.ts';
import { formatDuration } from '../../../../src/common/text/duration.ts';
import { type Text, text } from '../../../../src/common/text/text.ts';
import { framesOf } from '../../../../src/common/verdicts/call-stack.ts';
import { httpCallOf, httpCallsOf } from '../../../model/http-calls.ts';
import type { RunModel } from '../../../model/run-model.ts';
import { type DraftRow, draftRow } from '../draft-row.ts';
import { isRefusal, listOf, phrase, verbatim, withColon } from '../phrases.ts';
import type { RunIndex } from '../run-index.ts';
import { faultAt } from './command-faults.ts';
import { httpResponseText, valueText } from './values.ts';

type Outcome = Pick<DraftRow, 'status' | 'reply'>;

/** The faults that stop a request on its way. */
const stoppedRequests: Partial<Record<FaultInterval['kind'], Outcome>> = {
  cut: { status: 'undelivered', reply: text('request lost', '请求丢失') },
  unavailable: { status: 'undelivered', reply: text('503, not delivered', '503，未送达') },
  late: { status: 'delayed', reply: text('delayed in the network', '滞留在网络中') },
};

const nameOf = (call: RunOperation): string => valueText(httpCallOf(call)?.requestLine ?? call.name, 60);

function contentOf(call: RunOperation): string {
  const { requestLine, body } = httpCallOf(call) ?? {};
  return JSON.stringify([call.service, requestLine, body]);
}

const equalCalls = cachedIndex((model: RunModel) => Map.groupBy(httpCallsOf(model), contentOf));

/** Shows a call's idempotency key, and compares it with the key of the previous call that had the same content. */
function keyRemark(model: RunModel, call: RunOperation): Text | undefined {
  const previous = equalCalls(model)
    .get(contentOf(call))
    ?.findLast(({ from }) => from < call.from);
  const [key, previousKey] = [call, previous].map((one) => one && httpCallOf(one)?.idempotencyKey);
  if (key === undefined) {
    const isRetry = previous?.outcome === 'info' && !/^call (GET|HEAD|OPTIONS) /.test(call.name);
    return isRetry ? text('sent again, no idempotency header', '再次发送，没有幂等键请求头') : undefined;
  }
  if (previousKey === undefined) return withColon(text('idempotency key', '幂等键'), valueText(key));
  return withColon(
    key === previousKey ? text('same idempotency key', '相同的幂等键') : text('new idempotency key', '新的幂等键'),
    valueText(key),
  );
}

/**
 * Returns the rows of a call's request, deliveries and responses.
 * @param row the call as a single row
 * @param isQuiet whether no other row is shown between two times
 */
export function httpCallRows(
  run: RunIndex,
  call: RunOperation,
  row: DraftRow,
  isQuiet: (from: number, to: number) => boolean,
): DraftRow[] {
  const { model } = run;
  const fault = faultAt(model, call);
  const stopped = fault && stoppedRequests[fault.kind];
  const deliveries = model.childrenOf(call);
  const [first] = deliveries;
  const request: DraftRow = {
    ...row,
    id: `call-${call.op}`,
    ...(first && { to: [first.process] }),
    line: lineOfCall(model, call),
    reply: undefined,
    status: first || call.outcome === 'pending' ? 'ok' : 'undelivered',
    isHttp: true,
    remark: keyRemark(model, call),
    ...(stopped && { kind: 'fault', ...stopped }),
  };
  if (stopped?.status === 'undelivered') return [request];
  const isDropped = fault?.kind === 'hold';
  const isAnswered =
    !isDropped && call.outcome === 'ok' && first?.outcome === 'ok' && (first.to ?? 0) <= (call.to ?? 0);
  const rows = [request];
  const add = (fields: Pick<DraftRow, 'id' | 'time' | 'label'> & Partial<DraftRow>): void =>
    void rows.push({
      ...draftRow({ from: call.process, line: request.line, weight: row.weight, ...fields }),
      isHttp: true,
    });

  for (const delivery of deliveries) {
    const { op, process, from, to, outcome, reply } = delivery;
    // A call can also be late because it waited for its callee to restart.
    if (delivery !== first || stopped || from > (call.to ?? Infinity)) {
      add({
        id: `call-${op}`,
        kind: delivery === first ? 'message' : 'fault',
        time: from,
        to: [process],
        label: phrase(
          nameOf(call),
          delivery === first ? text('arrives late', '延迟到达') : text('arrives again', '再次到达'),
        ),
        status: 'late',
        events: run.startOf(delivery),
      });
    }
    if (outcome !== 'ok' || to === undefined) continue;
    const isReceived = isAnswered && delivery === first;
    const status = !isReceived ? 'unanswered' : isRefusal(reply) ? 'refused' : 'ok';
    const isReplay = asRow(reply)?.['replayed'] === true;
    const response = phrase(httpResponseText(reply), isReplay && text('(replayed)', '（重放的响应）'));
    if (isReceived && !stopped && model.childrenOf(delivery).length === 0 && isQuiet(call.from, to)) {
      Object.assign(request, { status, reply: response });
      continue;
    }
    add({
      id: `reply-${op}`,
      kind: isDropped ? 'fault' : 'response',
      time: to,
      from: process,
      to: [call.process],
      label: isDropped ? text(`response lost (${response.en})`, `响应丢失（${response['zh-cn']}）`) : response,
      reply: isReceived || isDropped ? undefined : text('not received', '调用方未收到'),
      status,
      events: run.endOf(delivery),
    });
  }
  const ending = isAnswered || (isDropped && call.outcome !== 'ok') ? undefined : endingOf(model, call);
  if (ending)
    add({
      id: `timeout-${call.op}`,
      time: call.to ?? 0,
      label: verbatim(nameOf(call)),
      reply: ending,
      status: 'unanswered',
    });
  return rows;
}

/** Describes how a call ended for a caller that did not get the callee's response. A caller's crash has its own row. */
function endingOf(model: RunModel, call: RunOperation): Text | undefined {
  const { process, service, from, to, outcome, reply } = call;
  if (to === undefined) return undefined;
  const killed = model.faults.filter((one) => one.kind === 'kill' && one.from >= from && one.from <= to);
  if (killed.some(({ target }) => target === process)) return undefined;
  const length = formatDuration(to - from);
  const timeout = text(`timed out after ${length}`, `${length} 后超时`);
  const cause = faultAt(model, call)?.kind === 'hold' ? text('from a gateway', '来自网关') : timeout;
  if (outcome === 'ok') return listOf([valueText(asRow(reply)?.['status']), cause]);
  const [delivery] = model.childrenOf(call);
  if (killed.some(({ target }) => target === service) || (delivery?.outcome === 'info' && (delivery.to ?? 0) <= to))
    return text('connection lost', '连接断开');
  return faultAt(model, call) ? timeout : text(`no response after ${length}`, `${length} 后仍无响应`);
}

/** Names the caller that a command works for, if its service is also handling a call from another process. */
export function callerLabel(model: RunModel, command: RunOperation): Text | undefined {
  const delivery = model.parentOf(command);
  const call = delivery && model.parentOf(delivery);
  if (!call || !isCall(call)) return undefined;
  const overlaps = (other: RunOperation): boolean => other.from < endOf(delivery) && delivery.from < endOf(other);
  const isShared = httpCallsOf(model).some(
    (other) =>
      other.service === call.service && other.process !== call.process && model.childrenOf(other).some(overlaps),
  );
  return isShared ? text(`for ${call.process}`, `处理 ${call.process} 的调用`) : undefined;
}

const lineKey = ({ file, line }: SourceLine): string => `${file}:${line}`;

/** The lines that lead to calls of several routes, as those of an HTTP helper do. */
const sharedLines = cachedIndex((model: RunModel) => {
  const uses = httpCallsOf(model).flatMap(({ name, invoke }) => framesOf(invoke).map((frame) => ({ name, frame })));
  const byLine = [...Map.groupBy(uses, ({ frame }) => lineKey(frame))];
  return new Set(byLine.flatMap(([key, same]) => (same.some(({ name }) => name !== same[0]?.name) ? key : [])));
});

/** Returns the innermost line that is specific to a call's route. */
function lineOfCall(model: RunModel, { invoke, line }: RunOperation): SourceLine | undefined {
  const own = framesOf(invoke).find((frame) => !frame.library && !sharedLines(model).has(lineKey(frame)));
  return own ? { file: own.file, line: own.line } : line;
}
