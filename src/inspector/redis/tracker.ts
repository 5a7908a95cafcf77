/** Derives the locks of a Redis server from its traffic and samples. */
import { hasTrait, isWritingScript, usesFirstKey } from '../../common/commands/traits.ts';
import type { KeyPatterns } from '../../common/protocol/inspector/controls.ts';
import type { LockRecord } from '../../common/protocol/inspector/records.ts';
import type { Sample, SampleScope } from '../../servers/core/sample-types.ts';
import { hasLockWord, overrideFor } from '../key-patterns.ts';
import { actorOf, Coverage, type GapReason, lockLimits, second } from '../locks/actors.ts';
import { BoundedMap } from '../locks/bounded-map.ts';
import { areDifferentTasks, type Contender } from '../locks/contenders.ts';
import type { SampleTime, Tracker, TrackerContext } from '../tracker.ts';
import type { Command, Connection, Reply } from '../traffic.ts';
import { applyEffect, park } from './apply-effect.ts';
import { applySample } from './apply-sample.ts';
import { type Effect, translations } from './command-effects.ts';
import { argsOf, databaseOf, isNx, nameOf } from './command-fields.ts';
import { FailedUnlocks } from './failed-unlocks.ts';
import type { RedisLock } from './lock.ts';
import { classifyName, isCacheFill, isLockContent, isRedissonField } from './lock-detection.ts';
import { LockTable } from './lock-table.ts';
import { PendingCommands } from './pending-commands.ts';
import { ScriptCalls } from './script-calls.ts';
import { keysOfCall, Scripts } from './scripts.ts';
import { Subscriptions } from './subscriptions.ts';
import { type Transaction, Transactions } from './transactions.ts';

/** How long to wait for a sample to confirm that a lease has expired. After this delay, the lock is removed anyway. */
const unconfirmedExpiry = 2 * second;
/** Maximum time to ignore a lock's samples while waiting for a command's reply. */
const maxPendingAge = 10 * second;

export class RedisTracker implements Tracker {
  readonly scope: SampleScope = {
    tracked: () => this.#table.tracked(),
    priority: (key) => overrideFor(this.#context.patterns(), key) ?? (hasLockWord(key) ? 'likely' : 'possible'),
  };
  readonly #context: TrackerContext;
  readonly #coverage = new Coverage();
  readonly #table: LockTable;
  readonly #scripts = new Scripts();
  readonly #calls = new ScriptCalls();
  readonly #failedUnlocks = new FailedUnlocks();
  readonly #subscriptions = new Subscriptions();
  readonly #transactions = new Transactions();
  readonly #pending: PendingCommands;
  /** Untracked keys that a recent GET did not find. */
  readonly #cacheMisses = new BoundedMap<string, true>(1000);
  /** Waiters that are blocked on a list, by connection. */
  readonly #blocked = new Map<Connection, Contender>();
  #patterns: KeyPatterns | undefined;
  #firstSample: number | undefined;

  constructor(context: TrackerContext) {
    this.#context = context;
    this.#table = new LockTable(context, this.#coverage, this.#calls);
    this.#pending = new PendingCommands(this.#table);
  }

  isLockKey(key: string): boolean {
    return (
      this.#table.named(key)?.some(({ isLock }) => isLock) ?? overrideFor(this.#context.patterns(), key) === 'declared'
    );
  }

  opened(connection: Connection): void {
    this.#coverage.opened(connection);
  }

  closed(connection: Connection): void {
    this.#coverage.closed(connection, this.#context.now());
    this.#unblock(connection);
    this.#transactions.delete(connection);
    this.#pending.abandon((command) => command.connection === connection);
    this.#unsubscribe(connection, []);
    this.#failedUnlocks.check(this.#context.now());
  }

  forget(client: string): void {
    this.#calls.forget(client);
    for (const lock of this.#table.all()) lock.forget(client);
  }

  gap(connection: Connection, reason: GapReason): void {
    this.#coverage.gap(reason, this.#context.now());
    if (reason === 'detail') return;
    this.#unblock(connection);
    this.#transactions.delete(connection);
    this.#pending.abandon((command) => command.connection === connection);
    this.#unsubscribe(connection, []);
  }

  command(command: Command): void {
    switch (command.operation) {
      case 'redis.get':
        return;
      case 'redis.subscribe':
      case 'redis.ssubscribe':
        return this.#subscribe(command);
      case 'redis.unsubscribe':
      case 'redis.sunsubscribe':
        return this.#unsubscribe(command.connection, argsOf(command));
      case 'redis.blpop':
      case 'redis.brpop':
        return this.#awaitSignal(command);
      case 'redis.script':
        if (/^load$/i.test(String(command.args[0]))) this.#scripts.load(String(command.args[1]));
        return;
      case 'redis.eval':
        this.#scripts.load(String(command.args[0]));
    }
    if (isWritingScript(command.operation)) this.#calls.sent(command);
    this.#pending.add(command);
  }

  reply(command: Command, { value, error, time }: Reply): void {
    const { connection, operation, key = '' } = command;
    if (this.#blocked.size > 0) this.#unblock(connection);
    const transaction = this.#transactions.size > 0 ? this.#transactions.get(connection) : undefined;
    if (transaction?.length !== undefined && value === 'QUEUED')
      return transaction.enqueue(command, this.#isRelevant(command));
    this.#pending.settle(command);
    if (transaction && (hasTrait(operation, 'endsTransaction') || operation === 'redis.unwatch')) {
      this.#transactions.delete(connection);
      for (const [at, queued] of transaction.queued) {
        this.#pending.settle(queued);
        if (Array.isArray(value)) this.#executed(queued, value[at], command.time, time, transaction);
      }
    } else if (error) this.#calls.replied(command, time);
    else if (operation === 'redis.multi') this.#transactions.begin(connection).length = 0;
    else if (operation === 'redis.watch') {
      for (const name of argsOf(command)) this.#transactions.begin(connection).watched.set(name, undefined);
    } else {
      transaction?.read(command, value);
      if (this.#isRelevant(command) && value !== 'QUEUED') this.#executed(command, value, command.time, time);
      else if (value === null && operation === 'redis.get' && !transaction && key.length <= lockLimits.nameLength)
        this.#cacheMisses.set(key, true);
    }
  }

  /** Filters out ordinary cache commands. */
  #isRelevant({ operation, key = '', args }: Command): boolean {
    if (isWritingScript(operation) || hasTrait(operation, 'claims') || operation.startsWith('redis.flush')) return true;
    if (hasTrait(operation, 'sets', 'deletes') && !usesFirstKey(operation))
      return args.some((name) => this.#table.named(String(name)) || hasLockWord(String(name)));
    if (this.#table.named(key) !== undefined) return true;
    return hasTrait(operation, 'sets') && (args.some(isNx) || this.scope.priority(key) !== 'possible');
  }

  #mayBeLock(key: string): boolean {
    return classifyName(key) !== 'data' || this.isLockKey(key);
  }

  #effects(name: string, args: string[], reply: unknown, database: number, sent: number): Effect[] {
    if (!isWritingScript(`redis.${name}`)) {
      const isReadable = reply === null || (reply !== undefined && typeof reply !== 'object');
      return isReadable
        ? (translations.get(name)?.(args, reply, name) ?? [])
        : [{ type: 'unknown', key: args[0] ?? '' }];
    }
    const keys = keysOfCall(args);
    if (keys.length > 0 && !keys.some((key) => this.#mayBeLock(key)) && !args.some(isRedissonField)) return [];
    const [script = ''] = args;
    const digest = name === 'eval' ? this.#scripts.load(script) : script.toLowerCase();
    return this.#scripts.effects(digest, args, reply, (key) => this.#table.get(database, key)?.content(sent));
  }

  #executed(command: Command, reply: unknown, sent: number, time: number, transaction?: Transaction): void {
    const { connection } = command;
    const database = databaseOf(connection);
    const name = nameOf(command);
    if (isWritingScript(command.operation)) this.#calls.replied(command, time);
    if (name.startsWith('flush')) return this.#flush(name === 'flushdb' ? database : undefined, time);
    for (const plain of this.#effects(name, argsOf(command), reply, database, sent)) {
      const effect = transaction?.withConditions(plain) ?? plain;
      const { key } = effect;
      const lock =
        this.#table.get(database, key) ?? (this.#isWorthTracking(effect) && this.#table.create(database, key));
      if (!lock) continue;
      lock.usedAt = time;
      if (effect.type === 'acquire' && this.#cacheMisses.delete(key)) lock.isData ||= isCacheFill(key, effect.owner);
      const call = {
        args: command.args,
        actor: actorOf(command),
        connection,
        sent,
        time,
        subscribed: this.#subscriptions.has(connection, key),
        isRaced: () => this.#pending.hasOthers(lock, connection),
      };
      applyEffect(lock, effect, call);
      this.#failedUnlocks.observe(lock, effect, call);
      this.#table.update(lock);
    }
  }

  #isWorthTracking(effect: Effect): boolean {
    const { key, type } = effect;
    if (key.length > lockLimits.nameLength) return false;
    if (type === 'acquire' || type === 'refuse') return effect.owner.kind === 'redisson' || this.#mayBeLock(key);
    if (type === 'unknown' || type === 'release') return this.#mayBeLock(key);
    return (type === 'write' || type === 'delete') && this.scope.priority(key) !== 'possible' && this.#mayBeLock(key);
  }

  #flush(database: number | undefined, time: number): void {
    this.#table.forgottenAt = time;
    for (const lock of this.#table.all()) {
      if (database !== undefined && lock.database !== database) continue;
      lock.changedAt = time;
      lock.unreleased = [];
      for (const hold of lock.holds) lock.remove(hold, 'removed-by-other', time);
      this.#table.update(lock);
    }
  }

  #subscribe(command: Command): void {
    const { connection, time } = command;
    const keys = argsOf(command).flatMap((channel) => this.#subscriptions.add(connection, channel));
    for (const lock of keys.flatMap((key) => this.#table.named(key) ?? [])) {
      const latest = lock.contenders.filter(({ actor }) => actor.client === connection.client.id).at(-1);
      if (latest) park(lock, latest);
      this.#refresh(lock, time);
    }
  }

  #unsubscribe(connection: Connection, channels: readonly string[]): void {
    for (const lock of this.#subscriptions
      .remove(connection, channels)
      .flatMap((key) => this.#table.named(key) ?? [])) {
      lock.contenders.remove(({ actor, parkedUntil }) => actor.client === connection.client.id && parkedUntil > 0);
      this.#refresh(lock, this.#context.now());
    }
  }

  /** After a refusal, some clients block on a list that is named after the lock, such as 'lock-signal:x' for 'lock:x'. */
  #awaitSignal(command: Command): void {
    const { connection, key = '', time } = command;
    const lock = this.#table.get(databaseOf(connection), key.replace(/[:_.-](signal|notify|wake(up)?)\b/, ''));
    const latest = lock?.contenders
      .filter(({ actor }) => actor.client === connection.client.id && !areDifferentTasks(actor, actorOf(command)))
      .at(-1);
    if (!lock || !latest) return;
    park(lock, latest);
    this.#blocked.set(connection, latest);
    this.#refresh(lock, time);
  }

  #unblock(connection: Connection): void {
    const contender = this.#blocked.get(connection);
    if (contender) contender.parkedUntil = 0;
    this.#blocked.delete(connection);
  }

  #refresh(lock: RedisLock, time: number): void {
    lock.publish('seen', time);
    this.#table.update(lock);
  }

  sample(sample: Sample, time: SampleTime): void {
    if (sample.kind !== 'redis') return;
    this.#firstSample ??= time.to;
    const isAttached = this.#context.mode === 'attach';
    const isInitial = isAttached && time.to - this.#firstSample < second;
    for (const entry of sample.entries) {
      const { database, key } = entry;
      let lock = this.#table.get(database, key);
      if (lock ? lock.pending > 0 || lock.changedAt >= time.from : this.#table.forgottenAt >= time.from) continue;
      // In sandbox mode, the proxy can see whether a write was conditional. It is therefore rarely necessary to detect
      // a lock from its value.
      const looksLikeLock =
        lock?.looksLikeLock || isLockContent(key, entry, isAttached || Boolean(lock?.hasUnknownCalls));
      if (!lock) {
        const hasRoom = this.#table.active.size < lockLimits.locks && key.length <= lockLimits.nameLength;
        if (!hasRoom || entry.type === 'none' || !(looksLikeLock || this.isLockKey(key))) continue;
        lock = this.#table.create(database, key);
      }
      const wasPublished = lock.isPublished;
      lock.looksLikeLock = looksLikeLock;
      applySample(lock, entry, time, isInitial);
      if (isAttached && lock.countSubscribers(entry.subscribers ?? 0, time.to)) lock.publish('seen', time.to);
      if (!wasPublished || !lock.isPublished) this.#table.update(lock);
    }
  }

  tick(now: number): void {
    this.#pending.abandon(({ time }) => now - time > maxPendingAge);
    if (this.#patterns !== this.#context.patterns()) {
      this.#patterns = this.#context.patterns();
      for (const lock of this.#table.all()) this.#refresh(lock, now);
    }
    for (const lock of [...this.#table.active.values()]) {
      if (lock.lease && lock.pending === 0 && now > lock.lease.until + unconfirmedExpiry)
        for (const hold of lock.holds) lock.lose(hold, now);
      if (lock.contenders.size > 0 || lock.hasWaiters) {
        lock.contenders.remove(({ actor }) => !this.#coverage.isConnected(actor.client));
        lock.publish('seen', now);
      }
      if (!lock.isPublished) this.#table.update(lock);
    }
    this.#failedUnlocks.check(now);
    this.#calls.prune(now);
  }

  expiring({ id }: LockRecord): void {
    for (const hold of this.#table.active.get(id)?.holds ?? []) hold.forced = true;
  }

  restarting(): void {
    for (const { holds } of this.#table.all())
      for (const hold of holds) Object.assign(hold, { uncertain: true, isClaim: false, sampledAt: undefined });
  }
}
