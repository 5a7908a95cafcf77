/** Builds the rows for the workload's requests and for calls between services. */

import { asRow, fieldOf } from '../../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../../src/common/run-model/model-types.ts';
import { isCall } from '../../../src/common/run-model/operations.ts';
import { sqlOf, wroteRows } from '../../../src/common/run-model/sql-commands.ts';
import { formatMoney } from '../../../src/common/text/money.ts';
import { type Text, text } from '../../../src/common/text/text.ts';
import { formatAmounts } from '../../model/money.ts';
import { type DraftRow, draftRow, weights } from './draft-row.ts';
import { errorText, responseRows, statusOf, wasInterrupted } from './outcomes.ts';
import { phrase, responseText, scalarText } from './phrases.ts';
import type { RunIndex } from './run-index.ts';

/** Returns whether an operation is a service's main loop rather than a request. */
export const isBackground = (operation: RunOperation | undefined): boolean => operation?.name === 'run';

export const isAcquisition = ({ name, outcome }: RunOperation): boolean => name === 'acquire' && outcome === 'ok';

/** Describes which update a request or message carries, such as '#2 paid'. */
export function versionText(request: unknown): Text {
  const version = scalarText(fieldOf(request, 'version'));
  if (!version) return phrase();
  const [name, value] =
    Object.entries(asRow(request) ?? {}).find(([field]) => field !== 'key' && field !== 'version') ?? [];
  return phrase(
    `#${version}`,
    value === null
      ? text('(delete)', '（删除）')
      : typeof value === 'number'
        ? `(${scalarText(name)} ${value})`
        : scalarText(value),
  );
}

/** Names a request or call, such as 'charge order-1'. */
export function requestLabel(run: RunIndex, { name, op, args }: RunOperation): Text {
  const verb = scalarText(name.replace(/^call /, ''));
  const id = run.requests.of(op);
  return phrase(
    !id.startsWith(`${verb}-`) && (verb || text('call', '调用')),
    id,
    versionText(args),
    scalarText(fieldOf(args, 'address')),
  );
}

function amountOf(run: RunIndex, { args }: RunOperation): string | undefined {
  const request = asRow(args)?.['request'] ?? args;
  const amount = run.model.annotations.money?.map((name) => scalarText(fieldOf(request, name))).find(Boolean);
  return amount && `(${amount})`;
}

export function callRows(run: RunIndex): DraftRow[] {
  // A call's amount matters only if the callee keeps balances.
  const hasMoney = (value: string | null): boolean =>
    (run.model.annotations.money ?? []).some((name) => value?.includes(`"${name}"`));
  const ledgers = new Set(run.initialStates.filter(({ value }) => hasMoney(value)).map(({ service }) => service));
  return run.operations.flatMap((operation) => {
    const { parent, service } = operation;
    if (service === undefined) return parent === undefined ? requestRows(run, operation) : [];
    return isCall(operation)
      ? rowsOfCall(
          run,
          operation,
          run.columns.targetsOf(service).some((to) => ledgers.has(to)),
        )
      : [];
  });
}

function requestRows(run: RunIndex, request: RunOperation): DraftRow[] {
  const { op, process, from } = request;
  const requestId = run.requests.of(op);
  const start = draftRow({
    id: `op-${op}`,
    time: from,
    from: process,
    label: isBackground(request)
      ? text('starts its background loop', '启动后台循环')
      : phrase(
          requestId ? text('receives', '收到') : text('runs', '执行'),
          requestLabel(run, request),
          amountOf(run, request),
        ),
    events: run.startOf(request),
    line: run.model.childrenOf(request)[0]?.line,
    requestId,
    weight: weights.request,
  });
  const rows = [start, ...resultRows(run, request, start)];
  return isBackground(request)
    ? rows.filter(({ events, status }) => status !== 'ok' || events.some((index) => run.cited.has(index)))
    : rows;
}

/** Returns whether a request's guarded writes, such as `INSERT … ON CONFLICT DO NOTHING`, all affected no rows. */
function skippedWrites(run: RunIndex, request: RunOperation): boolean {
  const writes = run.model.childrenOf(request).filter((command) => sqlOf(command)?.writes.length);
  return writes.length > 0 && writes.every((write) => write.outcome === 'ok' && !wroteRows(write));
}

/** Returns the row in which a process finishes a request, unless the process died first. */
function resultRows(run: RunIndex, request: RunOperation, origin: DraftRow): DraftRow[] {
  const { op, process, to, outcome, reply, fence } = request;
  if (to === undefined || wasInterrupted(run, request)) return [];
  // A response may repeat the request's amount under another name.
  const amounts = Object.entries(asRow(reply) ?? {}).flatMap(([name, value]) =>
    typeof value === 'number' && `(${formatMoney(value)})` === amountOf(run, request) ? name : [],
  );
  const result =
    outcome === 'ok'
      ? responseText(amounts.length > 0 ? formatAmounts(reply, amounts) : reply, origin.requestId)
      : errorText(run, request);
  const wasSkipped = request.parent !== undefined && skippedWrites(run, request);
  const returns = wasSkipped ? text('changes nothing, returns', '未做改动，返回') : text('returns', '返回');
  return [
    draftRow({
      id: `end-${op}`,
      time: to,
      from: process,
      label: isAcquisition(request)
        ? phrase(text('acquires the lock', '获得锁'), fence && text(`(token ${fence})`, `（令牌 ${fence}）`))
        : phrase(
            requestLabel(run, request),
            outcome !== 'ok' ? text('fails', '失败') : result.en ? returns : text('completes', '完成'),
          ),
      reply: result.en ? result : undefined,
      status: statusOf(run, request),
      events: run.endOf(request),
      line: run.model.childrenOf(request).findLast(({ from }) => from <= (request.to ?? Infinity))?.line,
      weight: outcome !== 'ok' ? weights.problem : result.en ? weights.result : weights.detail,
      origin,
    }),
  ];
}

/** Responses that only confirm a TCC call. */
const expectedStates = new Map([
  ['call try', 'tried'],
  ['call confirm', 'confirmed'],
  ['call cancel', 'cancelled'],
]);

function rowsOfCall(run: RunIndex, call: RunOperation, showsAmount: boolean): DraftRow[] {
  const { op, process, service = '', from, line, outcome, reply } = call;
  const name = requestLabel(run, call);
  const request = draftRow({
    id: `op-${op}`,
    kind: 'message',
    time: from,
    from: process,
    to: [service],
    label: phrase(name, showsAmount && amountOf(run, call)),
    status: statusOf(run, call),
    events: run.startOf(call),
    line,
    requestId: run.requests.of(op),
    weight: weights.message,
  });
  const isAcknowledgment =
    reply === true || Array.isArray(reply) || ['done', expectedStates.get(call.name)].includes(fieldOf(reply, 'state'));
  const [first] = run.model.childrenOf(call);
  const acknowledgment = first && skippedWrites(run, first) ? text('nothing changed', '未做改动') : undefined;
  const responses = responseRows(
    run,
    call,
    request,
    isAcknowledgment ? acknowledgment : responseText(reply, request.requestId),
  );
  for (const response of responses) response.label = name;
  const handling = run.model.childrenOf(call).flatMap((handler, attempt) => {
    const arrival = draftRow({
      id: `op-${handler.op}`,
      time: Math.max(handler.from, from),
      from: service,
      label: phrase(name, attempt > 0 ? text('arrives again', '再次到达') : text('arrives late', '延迟到达')),
      events: run.startOf(handler),
      line,
      weight: weights.message,
      origin: request,
      adds: attempt > 0 ? undefined : 'arrival',
    });
    if (attempt === 0 && (outcome === 'ok' || outcome === 'fail')) {
      responses[0]?.events.push(...run.endOf(handler));
      return [arrival];
    }
    const results = resultRows(run, handler, arrival);
    for (const result of results) result.adds = 'effect';
    return [arrival, ...results];
  });
  return [request, ...handling, ...responses];
}
