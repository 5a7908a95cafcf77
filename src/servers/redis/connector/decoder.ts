/** Decodes the commands and replies of one Redis connection. */

import { Command } from 'ioredis';
import { hasTrait } from '../../../common/commands/traits.ts';
import {
  type DecodedReply,
  type Decoder,
  type DecoderListener,
  type OnReply,
  redacted,
} from '../../instrumentation/wire/decoder.ts';
import { type CommandTraits, carriesCredentials, isSubscription } from './commands.ts';
import { ReplyReader } from './replies.ts';
import { RequestReader } from './requests.ts';
import { Refusal } from './resp.ts';

interface Transaction {
  /**
   * Whether the transaction's commands are still being reported. Reporting stops after the first skipped command,
   * because EXEC results are matched to commands by position.
   */
  isReported: boolean;
  length: number;
  /** Indexes of the queued commands that contain credentials. */
  readonly secrets: number[];
  /** The database to switch to, if the transaction contains a SELECT command. */
  database?: string | undefined;
}

function replyOf(value: unknown, isSecret: boolean): DecodedReply {
  if (!(value instanceof Refusal)) return { value: isSecret && value !== 'QUEUED' ? redacted : value };
  const [code = ''] = value.message.split(' ', 1);
  return { error: { code, message: isSecret ? code : value.message } };
}

export class RedisDecoder implements Decoder {
  readonly #listener: DecoderListener;
  readonly #request = new RequestReader(() => this.#onRequest());
  readonly #replies = new ReplyReader();
  /** For each key, the number of in-flight commands that may create a lock on that key. */
  readonly #pendingLockKeys = new Map<string, number>();
  #transaction: Transaction | undefined;
  /** The reply mode that the client selected with CLIENT REPLY. */
  #replyMode: 'on' | 'off' | 'skip' = 'on';
  /**
   * The selected database is tracked separately for requests and replies. The two values differ while a SELECT is in
   * flight.
   */
  #requestDatabase = '0';
  #replyDatabase = '0';

  constructor(listener: DecoderListener) {
    this.#listener = listener;
  }

  get offset(): number {
    return this.#request.offset;
  }

  get awaitsReply(): boolean {
    return this.#replies.awaitsReply;
  }

  fromClient(chunk: Buffer): void {
    this.#request.push(chunk);
  }

  fromServer(chunk: Buffer): void {
    // The replies to a handshake are not parsed. A relay that listens for this error passes one reply at a time.
    const refusal = this.#listener.loginFailed && /^-((NOAUTH|WRONGPASS) .*)/.exec(chunk.toString('latin1', 0, 300));
    if (refusal) this.#listener.loginFailed?.({ code: refusal[2] ?? '', message: refusal[1] ?? '' });
    this.#replies.push(chunk);
  }

  #onRequest(): void {
    const traits = this.#request.traits();
    const transaction = this.#transaction;
    const mayAffectLock = transaction !== undefined || this.#mayAffectLock(traits);
    const isCandidate = transaction ? transaction.isReported : !traits.isHousekeeping;
    const isReported = isCandidate && this.#listener.admit(mayAffectLock);
    if (transaction) transaction.isReported = isReported;
    if (isReported || traits.changesState) this.#decode(isReported, mayAffectLock);
    else if (this.#takeReplyMode()) this.#replies.ignoreNext();
  }

  #mayAffectLock({ affectsLock }: CommandTraits): boolean {
    if (affectsLock === 'never' || affectsLock === 'always') return affectsLock === 'always';
    const request = this.#request;
    if (affectsLock === 'key-or-nx') {
      for (let index = 3; index < request.length; index++) if (request.word(index).toLowerCase() === 'nx') return true;
    }
    for (let index = affectsLock === 'any-key' ? request.length - 1 : 1; index > 0; index--) {
      const key = request.word(index);
      if (this.#pendingLockKeys.size > 0 && this.#pendingLockKeys.has(key)) return true;
      if (this.#listener.isLockKey?.(key)) return true;
    }
    return false;
  }

  /** Returns whether the server will reply to the current request. */
  #takeReplyMode(): boolean {
    const mode = this.#replyMode;
    if (mode === 'skip') this.#replyMode = 'on';
    return mode === 'on';
  }

  #decode(isReported: boolean, mayAffectLock: boolean): void {
    const name = this.#request.word(0).toLowerCase();
    const args = this.#request.args();
    const isSecret = carriesCredentials(name, args);
    const hasReply = this.#hasReply(name, args);
    const secrets = name === 'exec' ? this.#transaction?.secrets : undefined;
    const database = this.#databaseSelectedBy(name, args);
    this.#trackTransaction(name, isReported, isSecret);

    const key = isReported && !isSecret ? new Command(name, args).getKeys()[0]?.toString() : undefined;
    let onReply: OnReply | undefined;
    if (isReported) {
      this.#listener.database?.(this.#requestDatabase);
      const operation = `redis.${name}`;
      onReply = this.#listener.command({ operation, key, args: isSecret ? [redacted] : args, hasNoReply: !hasReply });
    }
    this.#requestDatabase = database ?? this.#requestDatabase;
    if (!hasReply) {
      this.#replyDatabase = database ?? this.#replyDatabase;
      return;
    }
    if (mayAffectLock) this.#countPending(key, 1);
    this.#replies.expect({
      name,
      argCount: this.#request.length - 1,
      onReply: (value) => {
        if (mayAffectLock) this.#countPending(key, -1);
        if (secrets && Array.isArray(value)) for (const position of secrets) value[position] = redacted;
        this.#listener.database?.(this.#replyDatabase);
        onReply?.(replyOf(value, isSecret));
        if (database === undefined) return;
        if (value !== null && !(value instanceof Refusal)) this.#replyDatabase = database;
        else if (this.#requestDatabase === database) this.#requestDatabase = this.#replyDatabase;
      },
    });
  }

  /** @throws Error if replies can no longer be matched reliably after this request. */
  #hasReply(name: string, args: readonly string[]): boolean {
    const mode = name === 'client' ? /^reply (on|off|skip)$/.exec(args.join(' ').toLowerCase())?.[1] : undefined;
    const isAmbiguous = isSubscription(name)
      ? this.#transaction || this.#replyMode !== 'on'
      : this.#transaction && mode;
    if (isAmbiguous || name === 'sync' || name === 'psync') throw new Error(`Cannot match replies after ${name}.`);
    if (mode === 'off' || mode === 'skip') {
      if (this.#replyMode !== 'off') this.#replyMode = mode;
      return false;
    }
    if (mode === 'on' || (name === 'reset' && this.#replyMode === 'off')) this.#replyMode = 'on';
    return this.#takeReplyMode();
  }

  #databaseSelectedBy(name: string, [database]: readonly string[]): string | undefined {
    if (name === 'reset') return '0';
    if (!this.#transaction) return name === 'select' ? database : undefined;
    if (name === 'select') this.#transaction.database = database;
    return name === 'exec' ? this.#transaction.database : undefined;
  }

  #trackTransaction(name: string, isReported: boolean, isSecret: boolean): void {
    if (name === 'multi') this.#transaction ??= { isReported, length: 0, secrets: [] };
    else if (hasTrait(`redis.${name}`, 'endsTransaction')) this.#transaction = undefined;
    else if (this.#transaction && name !== 'watch') {
      if (isSecret) this.#transaction.secrets.push(this.#transaction.length);
      this.#transaction.length++;
    }
  }

  #countPending(key: string | undefined, change: 1 | -1): void {
    if (key === undefined) return;
    const count = (this.#pendingLockKeys.get(key) ?? 0) + change;
    if (count > 0) this.#pendingLockKeys.set(key, count);
    else this.#pendingLockKeys.delete(key);
  }
}
