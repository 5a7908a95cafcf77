/**
 * Raises `unlock-failed` when a process unlocks an advisory or named lock on the wrong connection or in an aborted
 * transaction. Correct programs also fail to unlock, after a failed attempt or a previous unlock, so those failures need
 * more evidence.
 */

import { isSameTask } from '../../common/inspector/wait-graph.ts';
import { text } from '../../common/text/text.ts';
import { callSiteOf } from '../../common/verdicts/call-stack.ts';
import { lockLimits, second } from '../locks/actors.ts';
import { BoundedMap } from '../locks/bounded-map.ts';
import type { Finding } from '../tracker.ts';
import type { Command } from '../traffic.ts';
import { type AdvisoryCall, statementText } from './statements.ts';

/** How long a holder has to release its lock after a doubtful failure. */
const grace = 2 * second;
const abortedTransaction = '25P02';

/** What one session last did with one lock. Keys are compared as written, so computed keys need no sample. */
interface Use {
  readonly command: Command;
  /** A lock is 'lost' if its session ended without an unlock. */
  state: 'held' | 'lost' | 'refused' | 'released';
  count: number;
  /** Whether an unlock followed the refusal. */
  isCleanedUp?: boolean;
}

/** A failed unlock that is reported only if the holder keeps its lock until `due` or until it disconnects. */
interface Suspicion {
  readonly unlock: Command;
  readonly finding: Finding;
  readonly due: number;
  isHarmless(): boolean;
}

export const sameTask = (a: Command, b: Command): boolean | undefined => isSameTask(a.origin ?? {}, b.origin ?? {});
const isSameSite = (a: Command, b: Command): boolean =>
  JSON.stringify(callSiteOf(a.origin)) === JSON.stringify(callSiteOf(b.origin));

export class FailedUnlocks {
  readonly #warn: (finding: Finding) => void;
  /** Keyed by process and lock, and then by session. */
  readonly #uses = new BoundedMap<string, Map<string | undefined, Use>>(lockLimits.locks);
  readonly #suspicions = new BoundedMap<Use, Suspicion>(lockLimits.locks);

  constructor(warn: (finding: Finding) => void) {
    this.#warn = warn;
  }

  #usesOf(
    { key, shared }: AdvisoryCall,
    { connection: { client, database, kind } }: Command,
  ): Map<string | undefined, Use> {
    const id = `${client.id} ${client.pid} ${kind === 'postgres' && database} ${shared} ${key}`;
    const uses = this.#uses.get(id) ?? new BoundedMap(lockLimits.partiesPerLock);
    this.#uses.set(id, uses);
    return uses;
  }

  requested(call: AdvisoryCall, command: Command, isGranted: boolean): void {
    if (call.scope !== 'session') return;
    const uses = this.#usesOf(call, command);
    const own = uses.get(command.connection.session);
    for (const use of uses.values()) {
      const isReplaced = use.state === 'held' && use !== own && !call.shared;
      if (isGranted && (isReplaced || use.state === 'lost')) use.state = 'released';
    }
    if (own?.state === 'held') own.count += Number(isGranted);
    else uses.set(command.connection.session, { command, state: isGranted ? 'held' : 'refused', count: 1 });
  }

  /** A task that unlocks just before it locks is only clearing its connection. */
  requesting(call: AdvisoryCall, command: Command): void {
    for (const use of this.#suspicions.size > 0 ? this.#usesOf(call, command).values() : []) {
      const { unlock } = this.#suspicions.get(use) ?? {};
      if (unlock && sameTask(unlock, command) && !sameTask(unlock, use.command)) this.#suspicions.delete(use);
    }
  }

  unlocked(call: AdvisoryCall, command: Command): void {
    const uses = this.#usesOf(call, command);
    const { session } = command.connection;
    const own = uses.get(session);
    if (own?.state === 'held' || call.result) {
      if (own?.state === 'held' && --own.count > 0) return;
      if (own) own.state = 'released';
      return void uses.set(session, { command, state: 'released', count: 0 });
    }
    if (own) own.isCleanedUp = true;
    const holders = [...uses.values()].filter(({ state }) => state === 'held' || state === 'lost');
    const holder = holders.find((one) => sameTask(one.command, command)) ?? holders.at(-1);
    if (!holder) return;
    // RELEASE_LOCK returns NULL if no session holds the lock.
    if (call.result === null) holder.state = 'lost';
    const finding = findingOf(call.key, holder, command);
    const isHolderTask = sameTask(holder.command, command);
    const excuse = own && sameTask(own.command, command) !== false ? own : undefined;
    if (!excuse && isHolderTask !== false) {
      const inferred = holder.state === 'lost' || call.result === undefined;
      if (holder.state === 'lost') holder.state = 'released';
      return this.#warn({ ...finding, ...(inferred && { inferred }) });
    }
    if ((excuse && isHolderTask === false) || this.#suspicions.has(holder)) return;
    // The same code has released an earlier acquisition, so this call is probably meant for the current one.
    const isNextRound =
      excuse?.state === 'released' &&
      command.origin?.line &&
      isSameSite(excuse.command, command) &&
      excuse.command.time < holder.command.time;
    const skipsUnlock = (use: Use): boolean =>
      use.state === 'refused' && !use.isCleanedUp && isSameSite(use.command, excuse?.command ?? command);
    this.#suspicions.set(holder, {
      unlock: command,
      finding: { ...finding, inferred: true },
      due: !own || isNextRound ? command.time + grace : Number.POSITIVE_INFINITY,
      isHarmless: () => excuse?.state === 'refused' && ![...uses.values()].some(skipsUnlock),
    });
  }

  /** After Postgres rejects an unlock in an aborted transaction, the program can still retry or disconnect. */
  rejected(call: AdvisoryCall, command: Command, code: string): void {
    const own = this.#usesOf(call, command).get(command.connection.session);
    if (code !== abortedTransaction || own?.state !== 'held') return;
    const { count } = own;
    const finding = abortedFinding(call.key, own, command);
    this.#suspicions.set(own, {
      unlock: command,
      finding,
      due: command.time + grace,
      isHarmless: () => own.count < count,
    });
  }

  /** Handles the end of all of a session's locks. */
  ended(session: string | undefined, state: 'lost' | 'released'): void {
    for (const uses of this.#uses.values()) {
      const use = uses.get(session);
      if (use?.state !== 'held') continue;
      if (state === 'lost' && this.#suspicions.get(use)?.unlock.connection.session !== session) this.#decide(use);
      use.state = state;
    }
  }

  /** Forgets everything, because the skipped traffic could explain a failure. */
  gap(): void {
    this.#uses.clear();
    this.#suspicions.clear();
  }

  tick(now: number): void {
    for (const [holder, { due }] of this.#suspicions) if (due <= now || holder.state !== 'held') this.#decide(holder);
  }

  #decide(holder: Use): void {
    const suspicion = this.#suspicions.get(holder);
    this.#suspicions.delete(holder);
    if (suspicion && holder.state === 'held' && !suspicion.isHarmless()) this.#warn(suspicion.finding);
  }
}

export const step = (command: Command, en: string, zh: string): Finding['evidence'][number] => ({
  time: command.time,
  text: text(en, zh),
  detail: statementText(command),
  ...callSiteOf(command.origin),
});

function abortedFinding(name: string, holder: Use, unlock: Command): Finding {
  const base = findingOf(name, holder, unlock);
  const { client, session } = unlock.connection;
  return {
    ...base,
    message: text(
      `${client.id} failed to release the lock ${name} because an earlier error had aborted its transaction; session ${session} still held the lock.`,
      `${client.id} 未能释放锁 ${name}，因为此前的错误已使事务中止；会话 ${session} 仍持有该锁。`,
    ),
    advice: text(
      'A rollback does not release a session-level lock. Roll back before you unlock, or use pg_advisory_xact_lock.',
      '回滚不会释放会话级锁。请先回滚再解锁，或改用 pg_advisory_xact_lock。',
    ),
    evidence: base.evidence.with(-1, step(unlock, 'The server rejected the unlock.', '服务器拒绝了解锁语句。')),
  };
}

function findingOf(name: string, { command: lock, state }: Use, unlock: Command): Finding {
  const { server, session, kind } = unlock.connection;
  const client = unlock.connection.client.id;
  const owner = lock.connection.session;
  const [fate, effect] =
    state === 'lost'
      ? [
          text('had already been closed or reset', '此前已关闭或被重置'),
          text(
            'The lock ended with that session, so the work after that was unprotected.',
            '锁已随该会话一同释放，此后的操作不再受保护。',
          ),
        ]
      : [
          text('still held it', '仍持有该锁'),
          text(
            'The lock stays held until its own connection unlocks it or closes.',
            '在加锁的连接解锁或关闭之前，锁一直不会释放。',
          ),
        ];
  const alternative =
    kind === 'postgres'
      ? text(', or use pg_advisory_xact_lock in a transaction', '，或在事务中使用 pg_advisory_xact_lock')
      : text('', '');
  return {
    name: 'unlock-failed',
    server,
    client,
    subject: name,
    time: unlock.time,
    ...callSiteOf(unlock.origin),
    message: text(
      `${client} failed to release the lock ${name} because the unlock ran on another connection; session ${owner}, which acquired the lock, ${fate.en}.`,
      `${client} 未能释放锁 ${name}，因为解锁语句在另一个连接上执行；加锁的会话 ${owner} ${fate['zh-cn']}。`,
    ),
    advice: text(
      `${effect.en} A pool can run each statement on a different connection. Keep one connection from the lock to the unlock${alternative.en}.`,
      `${effect['zh-cn']}连接池可能用不同的连接执行每条语句。请从加锁到解锁始终使用同一个连接${alternative['zh-cn']}。`,
    ),
    evidence: [
      step(lock, `Session ${owner} acquired the lock.`, `会话 ${owner} 获取了锁。`),
      step(
        unlock,
        `Session ${session} tried to release the lock, which it did not hold.`,
        `会话 ${session} 尝试释放锁，但它并不持有该锁。`,
      ),
    ],
  };
}
