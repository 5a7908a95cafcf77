/**
 * Tracks which keys the lab and other clients write during a run. MONITOR is the only source that also covers commands
 * inside Lua scripts. If the server denies MONITOR, the keys are taken from the commands that the lab's clients send.
 * Source: https://redis.io/docs/latest/commands/monitor/
 */

import { randomUUID } from 'node:crypto';
import { on } from 'node:events';
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Command, Redis } from 'ioredis';
import { isWritingScript } from '../../../common/commands/traits.ts';
import { NoResponseError, within } from '../../../common/platform/timeouts.ts';
import type { Endpoint } from '../../core/admin.ts';
import type { Tap } from '../../core/ownership-relay.ts';
import { readRequests } from './request-parser.ts';

const replyLimitMs = 5000;
const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', a: '\x07', b: '\b' };

interface MonitorLine {
  readonly database: number;
  /** The client's address as the server sees it, or 'lua'. */
  readonly source: string;
  /**
   * The command's arguments. They are decoded as latin1 (one character per byte) because keys can contain binary data.
   */
  readonly args: readonly string[];
}

export function parseMonitorLine(line: string): MonitorLine | undefined {
  const [head, database, source = ''] = /^\+[\d.]+ \[(\d+) (.*?)\] (?=")/.exec(line) ?? [];
  if (!head) return undefined;
  const decode = (_: string, code: string): string =>
    code.length > 1 ? String.fromCharCode(Number.parseInt(code.slice(1), 16)) : (escapes[code] ?? code);
  const args = line
    .slice(head.length + 1, -1)
    .replace(/\\./g, (pair) => (pair === '\\"' ? '\\x22' : pair))
    .split('" "')
    .map((arg) => arg.replace(/\\(x[0-9a-f]{2}|.)/g, decode));
  return { database: Number(database), source, args };
}

export class WriteLog {
  readonly #endpoint: Endpoint;
  readonly #redis: Redis;
  readonly #Command: typeof Command;
  readonly #writeCommands: ReadonlySet<string>;
  readonly #socket: Socket;
  /**
   * The lab's connections identify themselves by sending this token with ECHO. Client addresses cannot be used for
   * identification, because NAT and tunnels can change them.
   */
  readonly #token = randomUUID();
  readonly #labSources = new Set<string>();
  readonly #labKeys = new Set<string>();
  readonly #foreignKeys = new Set<string>();
  /**
   * Whether the last client command came from the lab. MONITOR lists the commands inside a script right after the
   * command that ran the script.
   */
  #lastWasLab = false;
  #monitoring = false;
  #onEcho: ((message: string) => void) | undefined;

  private constructor(endpoint: Endpoint, redis: Redis, command: typeof Command, writeCommands: ReadonlySet<string>) {
    this.#endpoint = endpoint;
    this.#redis = redis;
    this.#Command = command;
    this.#writeCommands = writeCommands;
    // Ignore socket errors here, because `labKeys` throws if the connection is broken.
    this.#socket = connect({ host: endpoint.host, port: endpoint.port }).on('error', () => {});
  }

  static async open(endpoint: Endpoint, redis: Redis): Promise<WriteLog> {
    const { Command } = (await import('ioredis')).default as unknown as typeof import('ioredis');
    const commands = (await redis.call('COMMAND')) as [name: string, arity: number, flags: string[]][];
    const writes = commands.filter(([, , flags]) => flags.includes('write')).map(([name]) => name);
    const log = new WriteLog(endpoint, redis, Command, new Set(writes));
    createInterface({ input: log.#socket })
      .on('error', () => {})
      .on('line', (line) => log.#read(line));
    try {
      log.#monitoring = !(await log.#send(log.#socket, [['MONITOR']])).some((reply) => reply.startsWith('-'));
      return log;
    } catch (error) {
      log.close();
      throw error;
    }
  }

  /** Marks a connection as belonging to the lab. The client must still authenticate with the server's password. */
  tap(): Tap {
    if (!this.#monitoring) return { request: readRequests((command) => this.#noteRequest(command)) };
    let requiredPassword: string | undefined;
    return {
      handshake: async (server) => {
        const replies = await this.#send(server, [['ECHO', this.#token], ['RESET']]);
        // Before Redis 6.2 there is no RESET, so the connection remains authenticated.
        if (replies.at(-1) !== '+RESET') requiredPassword = this.#endpoint.password;
      },
      request: (bytes) => {
        if (requiredPassword && !bytes.includes(`\r\n${requiredPassword}\r\n`)) throw new Error('NOAUTH');
        requiredPassword = undefined;
      },
    };
  }

  /** Returns the keys (latin1) that only the lab has written so far. */
  async labKeys(): Promise<Set<string>> {
    if (!this.#monitoring) return this.#labKeys;
    const marker = randomUUID();
    const seen = new Promise<void>((resolve) => {
      this.#onEcho = (message) => message === marker && resolve();
    });
    await this.#redis.echo(marker);
    await within(replyLimitMs, seen);
    return new Set([...this.#labKeys].filter((key) => !this.#foreignKeys.has(key)));
  }

  close(): void {
    this.#socket.destroy();
  }

  #read(line: string): void {
    const parsed = parseMonitorLine(line);
    if (!parsed) return;
    const [command = '', ...args] = parsed.args;
    const name = command.toLowerCase();
    if (name === 'echo' && args[0] === this.#token) this.#labSources.add(parsed.source);
    if (name === 'echo') this.#onEcho?.(args[0] ?? '');
    if (parsed.source !== 'lua') this.#lastWasLab = this.#labSources.has(parsed.source);
    if (parsed.database !== 0) return;
    for (const key of this.#writtenKeys(name, args)) (this.#lastWasLab ? this.#labKeys : this.#foreignKeys).add(key);
  }

  #noteRequest([command = '', ...args]: string[]): void {
    const name = command.toLowerCase();
    const keys = isWritingScript(`redis.${name}`) ? args.slice(2, 2 + Number(args[1])) : this.#writtenKeys(name, args);
    const script = name === 'eval' || name === 'script' ? args.slice(0, 2).join(' ') : '';
    // Also collect keys that are hardcoded in a script instead of passed in KEYS.
    for (const [, called = '', key = ''] of script.matchAll(
      /redis\.p?call\(\s*['"](\w+)['"]\s*,\s*['"]([^'"]+)['"]\s*[,)]/g,
    )) {
      if (this.#writeCommands.has(called.toLowerCase())) keys.push(key);
    }
    for (const key of keys) this.#labKeys.add(key);
  }

  #writtenKeys(name: string, args: string[]): string[] {
    // In Redis 7, the write flag is on XGROUP's subcommands rather than on XGROUP itself.
    if (name === 'xgroup') return args.slice(1, 2);
    if (name === 'del' || name === 'unlink' || !this.#writeCommands.has(name)) return [];
    return new this.#Command(name, args).getKeys().map(String);
  }

  /** Authenticates, sends commands whose replies are single lines, and returns all replies. */
  async #send(socket: Socket, commands: readonly string[][]): Promise<string[]> {
    const { user, password = '' } = this.#endpoint;
    const all = user || password ? [['AUTH', ...(user ? [user] : []), password], ...commands] : commands;
    for (const [name = '', ...args] of all) socket.write(new this.#Command(name, args).toWritable(socket));
    let received = '';
    for await (const [chunk] of on(socket, 'data', { signal: AbortSignal.timeout(replyLimitMs) })) {
      received += chunk;
      const replies = received
        .split('\r\n')
        .slice(0, -1)
        .filter((line) => !line.startsWith('$'));
      if (replies.length >= all.length) return replies;
    }
    throw new NoResponseError();
  }
}
