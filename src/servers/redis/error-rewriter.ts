/**
 * Makes Redis reject a command. The command is replaced with an unknown command, so the server itself responds in order
 * and aborts an open MULTI. Only the text of the server's error is then changed. A script runs in read-only mode
 * instead, so that it fails only if it reaches a write.
 */

import { isWritingScript } from '../../common/commands/traits.ts';
import { type RedisQueue, redisErrors, redisQueueAfter } from '../../common/servers/redis-error-rules.ts';
import { type ErrorRewriter, marker, type TakeError } from '../core/error-injector.ts';
import { MessageRewriter, type Scanner } from '../network/message-rewriter.ts';
import { pushType, RespParser, readMessage } from './connector/resp.ts';

const messages: Readonly<Record<string, string>> = {
  READONLY: "READONLY You can't write against a read only replica.",
  OOM: "OOM command not allowed when used memory > 'maxmemory'.",
  LOADING: 'LOADING Redis is loading the dataset in memory',
};

const requestStart = /^(\*\d+\r\n)\$\d+\r\n(\w+)\r\n/;
const markerPattern = new RegExp(`^-ERR unknown command .${marker}([A-Z]+)_(command|exec|script)`);
const deniedWrite = /^-.*?(Write commands are not allowed from read-only scripts|using \*_ro command)\.?/;

const bulk = (word: string): string => `$${word.length}\r\n${word}\r\n`;
const request = (name: string): Buffer => Buffer.from(`*1\r\n${bulk(name)}`);

function respScanner(): Scanner {
  const parser = new RespParser();
  return (chunk, from) => {
    if (!parser.isInMessage) parser.begin(false);
    return parser.read(chunk, from);
  };
}

export class RedisErrorRewriter implements ErrorRewriter {
  readonly requests = new MessageRewriter(respScanner(), (message) => this.#onRequest(message));
  readonly replies = new MessageRewriter(respScanner(), (message) => this.#onReply(message));
  readonly #take: TakeError;
  readonly #hasReadOnlyScripts: boolean;
  #queue: RedisQueue;
  /** The error for the next reply, which belongs to a substituted EXEC or script. */
  #next: { readonly error: string; readonly isExec: boolean } | undefined;

  constructor(take: TakeError, version: string) {
    this.#take = take;
    this.#hasReadOnlyScripts = Number.parseInt(version, 10) >= 7;
  }

  #onRequest(message: Buffer): readonly Buffer[] {
    const [start = '', count = '', word = ''] = requestStart.exec(message.toString('latin1', 0, 64)) ?? [];
    const name = word.toLowerCase();
    const isScript = isWritingScript(`redis.${name}`);
    const queue = this.#queue;
    this.#queue = redisQueueAfter(queue, name);
    // Drivers switch between EVAL and EVALSHA when they repeat a script.
    const names = name === 'eval' || name === 'evalsha' ? ['EVAL', 'EVALSHA'] : [name.toUpperCase()];
    const error = this.#take(names, () =>
      isScript && !this.#hasReadOnlyScripts
        ? ['LOADING']
        : redisErrors(name, String(readMessage(message, start.length)?.value ?? ''), queue),
    );
    if (!error) return [message];
    if (name === 'exec') return [request(`${marker}${error}_exec`), request('DISCARD')];
    if (!isScript || error === 'LOADING') return [request(`${marker}${error}_command`)];
    const readOnlyCall = [Buffer.from(count + bulk(`${name}_ro`)), message.subarray(start.length)];
    return [request(`${marker}${error}_script`), ...readOnlyCall];
  }

  #onReply(message: Buffer): readonly Buffer[] {
    if (message[0] === pushType) return [message];
    const line = message.toString('latin1', 0, 1) === '-' ? message.toString('latin1') : '';
    const next = this.#next;
    this.#next = undefined;
    if (next?.isExec) return [Buffer.from(`-EXECABORT Transaction discarded because of: ${next.error}\r\n`)];
    if (next && line) return [Buffer.from(line.replace(deniedWrite, `-${next.error}`), 'latin1')];
    const [, code = '', subject] = markerPattern.exec(line) ?? [];
    const error = messages[code];
    if (!error) return [message];
    if (subject === 'command') return [Buffer.from(`-${error}\r\n`)];
    this.#next = { error, isExec: subject === 'exec' };
    return [];
  }
}
