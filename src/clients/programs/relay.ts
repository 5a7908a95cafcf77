/** Stands between a program and a Redis of its lab: it reads what passes, tells the tracer, and stops it where the lab says so. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { Command } from 'ioredis';
import type { ClientLink } from '../../protocol/client.ts';
import { isRefusal, type Tracer } from '../tracer.ts';
import { type Message, readMessage } from './resp.ts';

/** What a library says when it connects, and to keep a connection, is no command of the program's. */
const greetings: ReadonlySet<string> = new Set([
  ...['auth', 'client', 'command', 'hello', 'info', 'ping', 'quit', 'select'],
]);
/** After one of these a server speaks without being asked. */
const subscriptions: ReadonlySet<string> = new Set(['monitor', 'psubscribe', 'ssubscribe', 'subscribe']);

/** The first byte that a client of TLS sends. Source: RFC 8446, 5.1 */
const tlsHandshake = 22;

interface Reply {
  readonly message: Message;
  /** As it came. */
  readonly bytes: Buffer;
}

export interface Relaying {
  readonly link: ClientLink;
  readonly tracer: Tracer;
  /** Id of the Redis. */
  readonly service: string;
  /** Runs what belongs to the operation that the program is at. */
  within<T>(act: () => T): T;
  /** Says something to the program's author. */
  tell(line: string): void;
}

/** @returns the port of 127.0.0.1 at which the program finds the Redis */
export async function relay(relaying: Relaying): Promise<number> {
  const server: Server = createServer((program) => new Passage(program, relaying));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  server.unref();
  return (server.address() as AddressInfo).port;
}

/** One connection of the program. Its commands are passed on one after the other, each when the one before is answered. */
class Passage {
  readonly #program: Socket;
  readonly #redis: Socket;
  readonly #relaying: Relaying;
  #asked = Buffer.alloc(0);
  #answered = Buffer.alloc(0);
  #isBusy = false;
  /** From now on all passes as it is. */
  #isOpen = false;
  #waiting: PromiseWithResolvers<Reply> | undefined;

  constructor(program: Socket, relaying: Relaying) {
    this.#program = program;
    this.#relaying = relaying;
    this.#redis = connect(relaying.link.port, relaying.link.host);
    for (const socket of [program, this.#redis]) {
      socket.setNoDelay(true);
      socket.on('error', () => {
        // Its end tells.
      });
      socket.on('close', () => this.#end());
    }
    program.on('data', (bytes) => {
      if (this.#isOpen) this.#redis.write(bytes);
      else {
        this.#asked = Buffer.concat([this.#asked, bytes]);
        void this.#work();
      }
    });
    this.#redis.on('data', (bytes) => this.#hear(bytes));
  }

  #end(): void {
    this.#program.destroy();
    this.#redis.destroy();
    this.#waiting?.reject(new Error('Connection is closed.'));
  }

  async #work(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      for (let next = this.#nextCommand(); next; next = this.#nextCommand()) {
        const bytes = this.#asked.subarray(0, next.end);
        this.#asked = this.#asked.subarray(next.end);
        await this.#pass((next.value as readonly string[]).map(String), bytes);
        if (this.#isOpen) return;
      }
    } catch {
      // One of the two has hung up.
      this.#end();
    } finally {
      this.#isBusy = false;
    }
  }

  /** Passes a command on, and its reply back. */
  async #pass([name = '', ...args]: readonly string[], bytes: Buffer): Promise<void> {
    const { tracer, service, within } = this.#relaying;
    const called = name.toLowerCase();
    const ask = (): Promise<Reply> => this.#exchange(bytes);
    const asked = {
      operation: `redis.${called}`,
      service,
      key: new Command(called, [...args]).getKeys()[0]?.toString(),
      args,
      told: ({ message }: Reply) => message.value,
      refused: isRefusal,
    };
    const answered = greetings.has(called) ? ask() : within(() => tracer.command(asked, ask));
    const reply = await answered.catch(refusedIn);
    this.#program.write(reply.bytes);
    if (subscriptions.has(called)) this.#open();
  }

  /** undefined: it is not there to its end, or is none; then all passes unread from now on. */
  #nextCommand(): Message | undefined {
    const { service, tell } = this.#relaying;
    if (this.#asked[0] === tlsHandshake) {
      tell(
        `The program speaks TLS to ${service}, which a lab cannot read. Use the address as it is given: redis://, not rediss://.`,
      );
      this.#end();
      return undefined;
    }
    try {
      return readMessage(this.#asked);
    } catch {
      tell(
        `The program sends ${service} what is not understood. That connection passes unchanged, and is not on the history.`,
      );
      this.#open();
      return undefined;
    }
  }

  #open(): void {
    this.#isOpen = true;
    this.#program.write(this.#answered);
    this.#redis.write(this.#asked);
  }

  /** @throws Refused when Redis refuses it; an error of the connection */
  #exchange(bytes: Buffer): Promise<Reply> {
    this.#waiting = Promise.withResolvers();
    if (this.#redis.destroyed) this.#waiting.reject(new Error('Connection is closed.'));
    else this.#redis.write(bytes);
    return this.#waiting.promise;
  }

  #hear(bytes: Buffer): void {
    if (this.#isOpen) {
      this.#program.write(bytes);
      return;
    }
    this.#answered = Buffer.concat([this.#answered, bytes]);
    for (let next = readMessage(this.#answered); next; next = readMessage(this.#answered)) {
      const reply = { message: next, bytes: this.#answered.subarray(0, next.end) };
      this.#answered = this.#answered.subarray(next.end);
      if (next.isPush) this.#program.write(reply.bytes);
      else if (next.value instanceof Error) this.#waiting?.reject(new Refused(next.value.message, reply));
      else this.#waiting?.resolve(reply);
    }
  }
}

/** A refusal, as it is to reach the program. */
class Refused extends Error {
  override readonly name = 'ReplyError';
  readonly reply: Reply;

  constructor(message: string, reply: Reply) {
    super(message);
    this.reply = reply;
  }
}

function refusedIn(error: unknown): Reply {
  if (error instanceof Refused) return error.reply;
  throw error;
}
