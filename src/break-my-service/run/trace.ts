/** Records one run: its history, and the request that each command belongs to. */

import type { AppPoint } from '../../common/protocol/app/cases.ts';
import { backgroundOperation } from '../../common/protocol/app/evidence.ts';
import type { Fault, HistoryEvent, Invoke, Unrecorded } from '../../common/protocol/history.ts';
import { withoutCredentials } from '../../common/redaction/http-credentials.ts';
import { redact } from '../../common/redaction/process-secrets.ts';
import { ConnectionLog, type SentCommand } from '../../common/run-model/connection-log.ts';
import { callSiteOf } from '../../common/verdicts/call-stack.ts';
import { toHistoryValue } from '../../servers/instrumentation/recorded-values.ts';
import type { DecodedReply } from '../../servers/instrumentation/wire/decoder.ts';
import { type CallResponse, type Receiver, replayHeader } from '../deploy/traffic/call.ts';
import { type AppCommand, type Gateway, replyOf } from '../deploy/traffic/gateway.ts';
import { type HttpResponse, parsedBody } from '../deploy/traffic/response.ts';
import { isEmptyReply } from '../deploy/traffic/statements.ts';
import type { HttpRequest } from '../setup/service-file/config.ts';
import { type Behavior, isBackground } from './behavior.ts';
import { type Activity, type Attempt, type Delivery, type Execution, type Handling, linkOf } from './execution.ts';
import { deliveriesOf, MessageLog } from './message-log.ts';
import { activityOf, isRequestTask, requestOf } from './record/steps.ts';

/** A driver can write a request's message this long after the response. In nanoseconds. */
const lateWrite = 20e6;

export class Trace {
  readonly events: HistoryEvent[] = [];
  readonly attempts: Attempt[] = [];
  readonly steps: Execution[] = [];
  readonly deliveries: Delivery[] = [];
  readonly messages: MessageLog;
  /** When background work last did more than poll, in nanoseconds. */
  backgroundAt = 0;
  /** The milliseconds that have passed only on the run's clock. */
  skipped = 0;
  readonly #epoch = performance.now();
  readonly #byCommand = new Map<AppCommand, Execution>();
  readonly #behavior: Behavior;
  readonly #ignored: readonly string[];
  readonly #occurrences = new Map<string, number>();
  readonly #backgroundOps = new Map<Gateway, number>();
  /** The first statement of each transaction after BEGIN. It determines the transaction's request. */
  readonly #openers = new Map<unknown, Execution>();
  /** The transactions that have read or written a row. */
  readonly #productive = new Set<unknown>();
  readonly #connections = new ConnectionLog();
  readonly #sent = new Map<Invoke, SentCommand>();
  /** The transaction that each reply left open. A fault can delay or drop that reply. */
  readonly #leftOpen = new Map<Invoke, Pick<Invoke, 'transaction'>>();
  /** The step of each fault event. A fault can precede the invocation of its command. */
  readonly #hits = new Map<Fault, Execution | undefined>();

  constructor(behavior: Behavior, ignored: readonly string[] = []) {
    this.#behavior = behavior;
    this.#ignored = ignored;
    this.messages = new MessageLog(this.steps, behavior);
  }

  get activities(): Activity[] {
    return [...this.attempts, ...this.messages.handlings];
  }

  /** Returns the time since the run began, in nanoseconds. */
  now(): number {
    return Math.round((performance.now() + this.skipped - this.#epoch) * 1e6);
  }

  record<E extends Unrecorded>(event: E): E & { index: number } {
    const numbered = Object.assign(event, { index: this.events.length });
    this.events.push(numbered);
    return numbered;
  }

  /** Records the start of a fault that is injected at a step, and returns a function that records its end. */
  fault(
    fault: Fault['fault'],
    target: string,
    step: Execution | undefined,
    details?: Pick<Fault, 'at' | 'error'>,
  ): (length?: number) => void {
    const fields = { type: 'fault', fault, target, id: this.events.length, by: 'scene' } as const;
    const command = step?.invoke?.op;
    this.#hits.set(this.record({ ...fields, phase: 'begin', time: this.now(), command, ...details }), step);
    return (length) => void this.record({ ...fields, phase: 'end', time: this.now(), length });
  }

  /** Records that a step's command ('cut') or its reply ('hold') was lost with the connection. */
  lose(fault: 'cut' | 'hold', step: Execution): void {
    const end = this.fault(fault, linkOf(step), step);
    this.fault('sever', linkOf(step), step)();
    this.completed(step, undefined);
    end();
  }

  /** Headers are not recorded, because they often contain credentials. */
  beginAttempt(request: number, { name, send, json, form, body }: HttpRequest, gateway: Gateway): Attempt {
    const invoke = this.#invoke({
      process: gateway.client.id,
      operation: name ?? redact(withoutCredentials(send)),
      value: toHistoryValue(withoutCredentials(json ?? form ?? body)),
    });
    const attempt = { request, gateway, invoke, progressAt: invoke.time, isSpinning: false };
    this.attempts.push(attempt);
    return attempt;
  }

  endAttempt(attempt: Attempt, response: HttpResponse): void {
    const { status, failure, body } = response;
    attempt.response = response;
    attempt.endedAt = this.now();
    if (status === undefined) this.#complete(attempt.invoke, 'info', undefined, body);
    else
      this.#complete(attempt.invoke, 'ok', {
        status: failure?.httpStatus ?? status,
        ...(failure && { countsAs: status }),
        body: parsedBody(response),
      });
  }

  beginDelivery(call: Execution, gateway: Receiver): Delivery {
    const { connection, statement } = call.command;
    const { op: parent, value } = this.sent(call);
    const process = gateway?.client.id ?? connection.server;
    const invoke = this.#invoke({ process, operation: statement.label, parent, value });
    const delivery = { call, gateway, invoke, tookEffect: false };
    this.deliveries.push(delivery);
    return delivery;
  }

  endDelivery(delivery: Delivery, response: CallResponse | undefined): void {
    const { call, gateway, invoke } = delivery;
    const isReplay = response?.headers[replayHeader] === 'true';
    const isAccepted = response !== undefined && response.status < 400 && call.command.statement.role === 'write';
    const own = this.steps.filter(({ within }) => within === delivery);
    delivery.response = response ?? null;
    delivery.endedAt = this.now();
    delivery.tookEffect = gateway && own.length > 0 ? own.some(({ isDurable }) => isDurable) : isAccepted && !isReplay;
    call.isDurable ||= delivery.tookEffect;
    if (response)
      this.#complete(invoke, 'ok', { ...Object(replyOf(response).value), ...(isReplay && { replayed: true }) });
    else this.#complete(invoke, 'info', undefined, 'Connection is closed.');
  }

  /** Returns a command's step. A command that was sent before the run began gets its step when its reply arrives. */
  stepOf(command: AppCommand, isNew: boolean): Execution {
    const known = this.#byCommand.get(command);
    if (known) return known;
    if (command.arrival) return this.#arrived(command, command.arrival);
    const isCalled = this.#isCalled(command);
    const handled = isNew ? this.#handlingOf(command) : undefined;
    const within = isNew && !handled && isCalled ? this.#deliveryOf(command) : undefined;
    const attempt = isNew && !handled && !isCalled ? this.#senderOf(command) : within?.call.attempt;
    const step = this.#add(command, (within ?? attempt ?? handled?.arrival)?.invoke, { within, attempt });
    step.handling = handled ?? within?.call.handling;
    const activity = activityOf(step);
    if (!activity) step.outlives = this.#openers.get(command.transaction)?.attempt;
    if (isNew && (activity || !this.#isPoll(command) || this.#productive.has(command.transaction)))
      step.before = this.#point(step, 'before');
    if (activity) activity.step = step;
    const handler = within ?? activity;
    if (handler && step.before) handler.task ??= command.origin?.task;
    return step;
  }

  #add(command: AppCommand, parent: Invoke | undefined, owners: Pick<Execution, 'within' | 'attempt'>): Execution {
    const issuedAt = this.now();
    const op = parent?.op ?? this.#backgroundOf(command.connection.gateway);
    const step = { command, ...owners, parent: op, issuedAt, time: issuedAt };
    this.steps.push(step);
    this.#byCommand.set(command, step);
    return step;
  }

  #arrived(command: AppCommand, delivery: NonNullable<AppCommand['arrival']>): Execution {
    const handling = this.messages.arrived(delivery, (publish) =>
      this.#add(command, publish?.invoke, { attempt: undefined }),
    );
    const { arrival, isReply } = handling;
    arrival.handling = handling;
    arrival.before = isReply ? undefined : this.#point(arrival, 'before');
    return arrival;
  }

  sent(step: Execution): Invoke {
    if (step.invoke) return step.invoke;
    const { connection, operation, key, args, origin } = step.command;
    const target = { process: connection.client.id, service: connection.server, parent: step.parent };
    step.invoke = this.#invoke({ ...target, operation, key, value: toHistoryValue(args), ...callSiteOf(origin) });
    const sent = this.#connections.sent(connection.socket, { op: step.invoke.op, operation, value: args });
    this.#sent.set(Object.assign(step.invoke, sent.fields), sent);
    for (const [fault, hit] of this.#hits) if (hit === step) fault.command = step.invoke.op;
    return step.invoke;
  }

  /** Notes that the server has replied. The program has not received the reply yet. */
  replied(step: Execution, reply: DecodedReply): void {
    const { command, attempt, handling } = step;
    const activity = activityOf(step);
    const { statement, connection, transaction } = command;
    const { role, shape } = statement;
    const invoke = this.sent(step);
    const open = this.#sent.get(invoke)?.completed(reply.error ? 'fail' : 'ok', connection.transaction !== undefined);
    this.#leftOpen.set(invoke, { transaction: open });
    step.reply = reply;
    step.transaction = transaction ?? connection.transaction;
    step.time = this.now();
    if (handling && handling.delivery.state === 'settled') handling.settledAt ??= step.time;
    if (reply.error?.code === 'NOSCRIPT' || reply.value === 'QUEUED') {
      // The command did not run.
      if (step.before) this.#count(step, 'before', -1);
      step.before = undefined;
      return;
    }
    if (role === 'setup' || role === 'begin') return;
    const isProductive = !command.call && (!isEmptyReply(reply) || this.#productive.has(transaction));
    if (connection.transaction && !this.#openers.has(connection.transaction))
      this.#openers.set(connection.transaction, step);
    if (connection.transaction && isProductive) this.#productive.add(connection.transaction);
    if (command.call && activity && !step.isComplete) activity.step = step;
    if (!command.call)
      step.isDurable =
        !reply.error &&
        !connection.transaction &&
        (role === 'write' || (role === 'commit' && transaction?.has('write')));
    step.overtakes = this.activities.some((other) => other !== activity && other.resumed);
    if (step.isDuringCheck || (!activity && !isProductive && this.#isPoll(command))) return;
    step.after = this.#point(step, 'after');
    if (!attempt || command.origin?.handoff) this.backgroundAt = step.time;
    if (!activity) return;
    const usual = (this.#behavior.repetitions.get(shape) ?? 1) * (handling ? deliveriesOf(handling) : 1);
    activity.isSpinning = (step.after?.occurrence ?? 0) > usual + 1;
    if (!activity.isSpinning) activity.progressAt = step.time;
  }

  /** Records a command's outcome. Without a reply, the outcome is unknown to the program. */
  completed(step: Execution, reply: DecodedReply | undefined): void {
    if (!step.invoke || step.isComplete) return;
    step.isComplete = true;
    step.isUnanswered = !reply;
    if (!reply) this.#complete(step.invoke, 'info', undefined, 'Connection is closed.');
    else if (reply.error) this.#complete(step.invoke, 'fail', undefined, reply.error.message);
    else this.#complete(step.invoke, 'ok', reply.value ?? null);
  }

  #handlingOf(command: AppCommand): Handling | undefined {
    const opener = this.#openers.get(command.transaction);
    if (opener?.handling) return opener.within ? undefined : opener.handling;
    if (opener && opener.attempt?.response === undefined) return undefined;
    const concurrent = [...this.attempts, ...this.deliveries].filter(
      ({ gateway, response }) => gateway === command.connection.gateway && response === undefined,
    );
    return this.messages.handlingOf(command, concurrent);
  }

  /** A message that needs no confirmation can arrive after the response of the request that published it. */
  #latePublisher<T extends Attempt | Delivery>(command: AppCommand, all: readonly T[]): T | undefined {
    const task = command.origin?.task;
    if (!command.amqp || isBackground(this.#behavior, command)) return undefined;
    const own = all.filter(({ gateway }) => gateway === command.connection.gateway);
    const isRecent = ({ endedAt = 0, task: known }: T): boolean =>
      endedAt > 0 && this.now() - endedAt < lateWrite && (known ? !task : isRequestTask(task) || !task);
    return (
      own.findLast((one) => task && one.task === task) ??
      (own.every(({ endedAt }) => endedAt) ? own.findLast(isRecent) : undefined)
    );
  }

  /** Returns whether a command serves a call, unlike one of the scenario's requests. An instance can serve both at once. */
  #isCalled({ connection: { gateway }, origin, transaction }: AppCommand): boolean {
    const isOpen = (one: Attempt | Delivery): boolean => one.gateway === gateway && one.response === undefined;
    const calls = this.deliveries.filter(isOpen);
    if (gateway.service || calls.length === 0) return gateway.service !== undefined;
    const opener = this.#openers.get(transaction);
    if (opener) return opener.within !== undefined;
    const isOwn = ({ task }: Attempt | Delivery): boolean => task !== undefined && task === origin?.task;
    return calls.some(isOwn) || (calls.some(({ task }) => !task) && !this.attempts.filter(isOpen).some(isOwn));
  }

  #senderOf(command: AppCommand): Attempt | undefined {
    const open = this.attempts.filter(({ gateway, response }) => gateway === command.connection.gateway && !response);
    const opener = this.#openers.get(command.transaction);
    // Some programs leave a read-only transaction open from one request to the next.
    if (opener && !opener.attempt?.response) return opener.attempt;
    const sender =
      this.#latePublisher(command, this.attempts) ?? this.#choose(command, open, ({ resumed }) => !resumed);
    // Work that a request has handed to another thread goes on while the request is paused.
    const handoff = command.origin?.handoff;
    return handoff && sender?.resumed && sender.step?.command.origin?.handoff !== handoff ? undefined : sender;
  }

  #deliveryOf(command: AppCommand): Delivery | undefined {
    const open = this.deliveries.filter(
      (one) => one.gateway === command.connection.gateway && one.response === undefined,
    );
    const opener = this.#openers.get(command.transaction);
    if (opener && opener.within?.response === undefined) return opener.within;
    const late = this.#latePublisher(command, this.deliveries);
    if (late) return late;
    const task = command.origin?.task;
    // A task that no call has shown yet belongs to a call that has sent nothing.
    const fresh = open.some((one) => one.task === task) ? [] : open.filter((one) => !one.task).slice(0, 1);
    return this.#choose(command, task && fresh.length > 0 ? fresh : open, ({ call }) => !activityOf(call)?.resumed);
  }

  #choose<T extends Attempt | Delivery>(
    command: AppCommand,
    open: readonly T[],
    isRunning: (one: T) => boolean,
  ): T | undefined {
    const task = command.origin?.task;
    const byTask = task === undefined ? undefined : open.find((one) => one.task === task);
    if (isBackground(this.#behavior, command)) return undefined;
    // A process can also handle requests that the search did not send, such as callbacks.
    const possible = open.filter((one) => !isRequestTask(task) || !isRequestTask(one.task));
    return byTask ?? possible.findLast(isRunning) ?? possible.at(-1);
  }

  #isPoll({ statement }: AppCommand): boolean {
    return statement.blocks || this.#behavior.polls.has(statement.shape);
  }

  #point(step: Execution, side: AppPoint['side']): AppPoint | undefined {
    const {
      statement: { role, shape, subjects },
      connection: { server },
      key,
      call,
      arrival,
    } = step.command;
    const isIgnored = (subject: string): boolean =>
      this.#ignored.some((name) =>
        key === undefined && !call
          ? subject.toLowerCase() === name.toLowerCase().split('.').at(-1)
          : subject.startsWith(name),
      );
    if ((role === 'setup' && !arrival) || role === 'begin' || (subjects.length > 0 && subjects.every(isIgnored)))
      return undefined;
    const service = serviceOf(step);
    const sender = {
      request: requestOf(step),
      ...(service && { service }),
      ...(step.handling && { queue: step.handling.queue, message: step.handling.ordinal }),
    };
    return { ...sender, side, server, statement: shape, occurrence: this.#count(step, side, 1) };
  }

  #count(step: Execution, side: AppPoint['side'], change: number): number {
    const { connection, statement } = step.command;
    const sender = [requestOf(step), serviceOf(step), step.handling?.queue, step.handling?.ordinal];
    const key = [...sender, side, connection.server, statement.shape].join(' ');
    const count = (this.#occurrences.get(key) ?? 0) + change;
    this.#occurrences.set(key, count);
    return count;
  }

  #backgroundOf(gateway: Gateway): number {
    const op =
      this.#backgroundOps.get(gateway) ??
      this.#invoke({ process: gateway.client.id, operation: backgroundOperation }).op;
    this.#backgroundOps.set(gateway, op);
    return op;
  }

  #invoke(fields: Omit<Invoke, 'type' | 'index' | 'time' | 'op'>): Invoke {
    const parent = this.events[fields.parent ?? -1] as Invoke | undefined;
    const request = parent?.request ?? parent?.op;
    return this.record({ type: 'invoke', time: this.now(), op: this.events.length, request, ...fields });
  }

  #complete(invoke: Invoke, type: 'ok' | 'fail' | 'info', value: unknown, error?: string): void {
    const { stack: _stack, ...fields } = invoke;
    this.record({
      ...fields,
      ...this.#leftOpen.get(invoke),
      type,
      time: this.now(),
      value: value === undefined ? undefined : toHistoryValue(value),
      error,
    });
  }
}

/** Returns the name by which a step's process was called, or its entry in `services`. */
const serviceOf = ({ command, within }: Execution): string | undefined =>
  command.connection.gateway.service ?? within?.call.command.connection.server;

/** Returns a key that is equal for the same command boundary in different runs. */
export function pointKey({ request, service, queue, message, side, server, statement, occurrence }: AppPoint): string {
  return `${request} ${service} ${queue} ${message} ${side} ${occurrence} ${server} ${statement}`;
}

/** Returns the same point at the command's next execution. */
export const retryOf = <Point extends AppPoint>(point: Point): Point => ({
  ...point,
  occurrence: point.occurrence + 1,
});
