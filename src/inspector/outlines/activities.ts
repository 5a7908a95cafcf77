/** Assigns commands, locks and the steps that hooks report to requests, jobs and deliveries. */

import { commandRole } from '../../common/commands/traits.ts';
import type { Completion, Invoke } from '../../common/protocol/history.ts';
import type { Holder, LockRecord } from '../../common/protocol/inspector/records.ts';
import { redact } from '../../common/redaction/process-secrets.ts';
import { routeOf } from '../../common/redaction/routes.ts';
import { ConnectionLog, type SentCommand } from '../../common/run-model/connection-log.ts';
import { isolationOf } from '../../common/run-model/isolation.ts';
import { analyzeShape, dialectOf, isStatement } from '../../common/sql/analyze.ts';
import { sqlRole } from '../../common/sql/roles.ts';
import { callSiteOf } from '../../common/verdicts/call-stack.ts';
import type { ActivityRecord } from '../../servers/driver-hooks/activity-logs.ts';
import type { CommandOrigin } from '../../servers/driver-hooks/record-reader.ts';
import { abbreviateText } from '../abbreviate.ts';
import { BoundedMap } from '../locks/bounded-map.ts';
import type { ClientIdentity, Command, Connection, Reply } from '../traffic.ts';
import { Activity, type Work } from './activity.ts';

const capacity = 300;

export interface ActivityObserver {
  changed(activity: Activity): void;
  replied(activity: Activity, work: Work): void;
}

export class Activities {
  readonly #observer: ActivityObserver;
  readonly #byKey = new BoundedMap<string, Activity>(capacity);
  readonly #clients = new BoundedMap<number, ClientIdentity>(capacity);
  readonly #calls = new BoundedMap<string, { readonly activity: Activity; readonly work: Work }>(capacity);
  readonly #holds = new BoundedMap<string, Activity>(capacity);
  readonly #sent = new WeakMap<Command, { sent: SentCommand; work: Work; activity: Activity | undefined }>();
  /** The owner of each connection's open transaction, and the connection's latest command. */
  readonly #open = new WeakMap<Connection, Activity>();
  readonly #latest = new Map<Connection, Command>();
  readonly #log = new ConnectionLog();
  #count = 0;

  constructor(observer: ActivityObserver) {
    this.#observer = observer;
  }

  opened({ client }: Connection): void {
    if (client.pid) this.#clients.set(client.pid, client);
  }

  /** @param op the command's ID in the history */
  command(command: Command, op: number): void {
    const { connection, operation, args, origin, time } = command;
    const { client, server: service } = connection;
    const sent = this.#log.sent(connection, { op, operation, value: args });
    const target = { process: client.id, service, operation, value: args };
    const invoke: Invoke = { type: 'invoke', index: op, op, time, ...target, ...sent.fields, ...callSiteOf(origin) };
    const work = { invoke, origin, command, isolation: isolationOf(connection, command) };
    // A program can leave a transaction open from one request to the next, so the hook's activity comes first.
    const opener = this.#open.get(connection);
    const isIgnored = !opener && isSetup(command);
    const activity = isIgnored ? undefined : (origin?.activity === undefined && opener) || this.#ownerOf(command, work);
    this.#latest.set(connection, command);
    this.#sent.set(command, { sent, work, activity });
    if (!activity) return;
    if (activity.add(work)) this.#observer.changed(activity);
    activity.lastAt = time;
    this.#setOpen(connection, invoke.transaction === undefined ? undefined : activity);
  }

  reply(command: Command, reply: Reply): void {
    const { sent, work, activity } = this.#sent.get(command) ?? {};
    const type = reply.error ? 'fail' : 'ok';
    const transaction = sent?.completed(type, reply.transaction && reply.transaction !== 'idle');
    if (!activity || !work) return;
    work.reply = reply;
    complete(work, { type, time: reply.time, transaction, value: reply.value, error: reply.error?.message });
    activity.lastAt = reply.time;
    if (this.#latest.get(command.connection) === command)
      this.#setOpen(command.connection, transaction === undefined ? undefined : activity);
    this.#observer.replied(activity, work);
    if (activity.work.includes(work)) this.#observer.changed(activity);
  }

  /** Call it if the proxy skips commands of a connection, or when the connection closes. */
  interrupted(connection: Connection, isClosed: boolean): void {
    const { work, activity } = this.#sent.get(this.#latest.get(connection) as Command) ?? {};
    const isUnfinished = this.#open.has(connection) || !work?.completion;
    this.#setOpen(connection, undefined);
    this.#latest.delete(connection);
    if (!activity || !work || !isUnfinished) return;
    if (!work.completion)
      complete(work, { type: 'info', time: work.invoke.time, transaction: work.invoke.transaction });
    if (isClosed) work.isLast = true;
    else activity.isPartial = true;
    this.#observer.changed(activity);
  }

  /** @param replying the command whose reply changed the lock */
  lockChanged(before: LockRecord | undefined, after: LockRecord | undefined, replying: Command | undefined): void {
    const keysOf = (lock: LockRecord | undefined): Map<string, Holder> =>
      new Map(lock?.holders.map((one) => [`${lock.id} ${one.client} ${one.session} ${one.since}`, one]));
    const [held, holds] = [keysOf(before), keysOf(after)];
    for (const key of held.keys()) {
      const activity = holds.has(key) ? undefined : this.#holds.get(key);
      if (!activity || !before) continue;
      this.#holds.delete(key);
      activity.unfinished--;
      const last = activity.work.findLast(({ command }) => command)?.command;
      if (last) last.released = [...(last.released ?? []), before.name];
      this.#observer.changed(activity);
    }
    for (const [key, holder] of holds) {
      const command = after && !held.has(key) && this.#acquirerOf(after, holder, replying);
      const activity = command && this.#sent.get(command)?.activity;
      if (!activity) continue;
      this.#holds.set(key, activity);
      activity.unfinished++;
      command.acquired = [...(command.acquired ?? []), after.name];
      this.#observer.changed(activity);
    }
  }

  reported(pid: number, record: ActivityRecord, origin: CommandOrigin, now: number): void {
    const client = this.#clients.get(pid);
    if (!client) return;
    if ('finished' in record) return this.#finished(`${pid} ${record.finished}`, record.status);
    const name = abbreviateText(redact(record.name).replace(/\p{Cc}/gu, ' '), 200);
    if ('reloaded' in record) {
      client.reloaded = [...(client.reloaded ?? []), name];
      return;
    }
    const activity = this.#numbered(client, 'began' in record ? record.sequence : record.activity);
    if ('began' in record) {
      activity.kind = record.began;
      activity.name = record.began === 'request' ? routeOf(name) : name || undefined;
    } else {
      const { step: kind, sequence } = record;
      // Such a step is not in the history, so it has no `op` there.
      const op = -++this.#count;
      const time = activity.lastAt || now;
      const invoke: Invoke = { type: 'invoke', index: 0, op, time, process: client.id, operation: kind };
      const work = { invoke: { ...invoke, ...callSiteOf(origin) }, origin, kind, text: name };
      if (!activity.includes(work)) return;
      activity.add(work);
      if (kind === 'call') this.#calls.set(`${pid} ${sequence}`, { activity, work });
      else complete(work, { type: 'ok', time: work.invoke.time });
    }
    this.#observer.changed(activity);
  }

  #finished(key: string, status: number | undefined): void {
    const call = this.#calls.get(key);
    const activity = call?.activity ?? this.#byKey.get(key);
    if (!activity) return;
    if (call) {
      const type = status === 0 ? 'info' : (status ?? 0) >= 400 ? 'fail' : 'ok';
      complete(call.work, { type, time: call.work.invoke.time });
    } else [activity.status, activity.isFinished] = [status || undefined, true];
    this.#calls.delete(key);
    this.#observer.changed(activity);
  }

  /** A server can grant a lock while its holder sends nothing, and a sample then shows it. */
  #acquirerOf({ server }: LockRecord, { client, session }: Holder, replying: Command | undefined): Command | undefined {
    return [replying, ...(session === undefined ? [] : this.#latest.values())].find((command) => {
      const connection = command?.connection;
      return connection?.server === server && connection.client.id === client && connection.session === session;
    });
  }

  #setOpen(connection: Connection, activity: Activity | undefined): void {
    const before = this.#open.get(connection);
    if (before) before.unfinished--;
    if (activity) activity.unfinished++;
    if (activity) this.#open.set(connection, activity);
    else this.#open.delete(connection);
  }

  #numbered(client: ClientIdentity, number: number): Activity {
    const key = `${client.pid ?? client.id} ${number}`;
    const activity = this.#byKey.get(key) ?? new Activity(String(++this.#count), client, false);
    this.#byKey.set(key, activity);
    return activity;
  }

  #ownerOf({ connection: { client, server, clientPort }, origin }: Command, work: Work): Activity {
    const reported = origin?.activity === undefined ? undefined : this.#numbered(client, origin.activity);
    if (reported?.includes(work)) return reported;
    const key = `${client.id} ${origin ? (origin.task ?? 'tasks') : `${server}:${clientPort}`}`;
    const job = this.#byKey.get(key);
    const activity = job?.continuesWith(work) ? job : new Activity(String(++this.#count), client, !origin?.task);
    this.#byKey.set(key, activity);
    return activity;
  }
}

function isSetup({ operation, args }: Command): boolean {
  if (!isStatement(operation)) return commandRole(operation) === 'setup';
  return sqlRole(analyzeShape(String(args[0]), dialectOf(operation))) === 'setup';
}

function complete(work: Work, fields: Pick<Completion, 'type' | 'time' | 'transaction' | 'value' | 'error'>): void {
  work.completion = { ...work.invoke, ...fields };
}
