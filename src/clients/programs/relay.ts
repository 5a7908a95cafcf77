/** Stands between a program and a server of its lab: it reads what passes, tells the tracer, and stops it where the lab says so. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import type { ClientLink } from '../../protocol/client.ts';
import type { Notice, Tracer } from '../tracer.ts';
import type { Reader, Request, Wire } from './wire.ts';

/** The first byte that a client of TLS sends. Source: RFC 8446, 5.1 */
const tlsHandshake = 22;

export interface Relaying {
  readonly link: ClientLink;
  readonly wire: Wire;
  readonly tracer: Tracer;
  /** Id of the server. */
  readonly service: string;
  /** Runs what belongs to the operation that the program uses this connection for. */
  within<T>(connection: object, act: () => T): T;
  /** Says something to the program's author. */
  tell(line: string): void;
}

/** @returns the port of 127.0.0.1 at which the program finds the server */
export async function relay(relaying: Relaying): Promise<number> {
  const { wire, tracer, service } = relaying;
  const reader = wire.readers((id) => tracer.session(service, '', id));
  const server: Server = createServer((program) => new Passage(program, reader(), relaying));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  server.unref();
  return (server.address() as AddressInfo).port;
}

class Refused extends Error {}

/** One connection of the program. Its commands are passed on one after the other, each when the one before is answered. */
class Passage {
  readonly #program: Socket;
  readonly #server: Socket;
  readonly #reader: Reader;
  readonly #relaying: Relaying;
  /** Whole requests that wait for their turn, and the beginning of the next. */
  readonly #requests: Buffer[] = [];
  #asked = Buffer.alloc(0);
  /** Whole messages that wait until the program may have its reply, and the beginning of the next. */
  readonly #messages: Buffer[] = [];
  #heard = Buffer.alloc(0);
  #isBusy = false;
  /** From now on all passes as it is. */
  #isOpen = false;
  #waiting: PromiseWithResolvers<unknown> | undefined;

  constructor(program: Socket, reader: Reader, relaying: Relaying) {
    this.#program = program;
    this.#reader = reader;
    this.#relaying = relaying;
    this.#server = connect(relaying.link.port, relaying.link.host);
    for (const socket of [program, this.#server]) {
      socket.setNoDelay(true);
      socket.on('error', () => {
        // Its end tells.
      });
      socket.on('close', () => this.#end());
    }
    program.on('data', (bytes) => (this.#isOpen ? this.#server.write(bytes) : this.#reading(() => this.#take(bytes))));
    this.#server.on('data', (bytes) => (this.#isOpen ? program.write(bytes) : this.#reading(() => this.#hear(bytes))));
  }

  #end(): void {
    this.#program.destroy();
    this.#server.destroy();
    this.#waiting?.reject(new Error('Connection is closed.'));
  }

  #reading<T>(read: () => T): T | undefined {
    try {
      return read();
    } catch {
      const { service, tell } = this.#relaying;
      tell(
        `What the program and ${service} say is not understood. That connection passes unchanged, and is not on the history.`,
      );
      this.#open();
      return undefined;
    }
  }

  #open(): void {
    this.#isOpen = true;
    this.#program.write(Buffer.concat([...this.#messages.splice(0), this.#heard]));
    this.#server.write(Buffer.concat([...this.#requests.splice(0), this.#asked]));
    this.#waiting?.reject(new Error('The reply was not read.'));
  }

  #take(bytes: Buffer): void {
    this.#asked = Buffer.concat([this.#asked, bytes]);
    if (this.#asked[0] === tlsHandshake) {
      const { service, tell } = this.#relaying;
      tell(
        `The program speaks TLS to ${service}, which a lab cannot read. Use the address as it is given, without TLS.`,
      );
      this.#end();
      return;
    }
    for (let next = this.#reader.frame(this.#asked); next; next = this.#reader.frame(this.#asked)) {
      const request = this.#asked.subarray(0, next.end);
      this.#asked = this.#asked.subarray(next.end);
      if (next.isHeartbeat) this.#server.write(request);
      else this.#requests.push(request);
      if (!this.#isBusy) void this.#work();
      if (this.#isOpen) return;
    }
  }

  async #work(): Promise<void> {
    this.#isBusy = true;
    while (this.#requests[0] && !this.#server.destroyed) {
      const [bytes] = this.#requests;
      const request = this.#reading(() => this.#reader.request(bytes));
      if (!request) this.#sendNext();
      // What came of it is on the history, and the program has the bytes.
      else await this.#pass(request).catch(() => {});
      this.#deliver();
      if (request?.isLast && !this.#isOpen) this.#open();
    }
    this.#isBusy = false;
  }

  #pass({ command, prompt, watches }: Request): Promise<unknown> {
    const { tracer, service, within } = this.#relaying;
    const ask = (notice: Notice): Promise<unknown> => {
      watches?.(notice);
      if (this.#server.destroyed) return Promise.reject(new Error('Connection is closed.'));
      this.#waiting = Promise.withResolvers();
      this.#sendNext(prompt);
      return this.#waiting.promise;
    };
    if (!command) return ask(() => {});
    return within(this, () =>
      tracer.command({ ...command, service, refused: (error) => error instanceof Refused }, ask),
    );
  }

  #sendNext(prompt?: Buffer): void {
    const bytes = this.#requests.shift();
    if (bytes) this.#server.write(prompt ? Buffer.concat([bytes, prompt]) : bytes);
  }

  #hear(bytes: Buffer): void {
    this.#heard = Buffer.concat([this.#heard, bytes]);
    for (let next = this.#reader.hear(this.#heard); next; next = this.#reader.hear(this.#heard)) {
      const { end, isHeartbeat, reply } = next;
      if (isHeartbeat) this.#program.write(this.#heard.subarray(0, end));
      // In their order: a watch that told before the reply which sets it would be lost.
      else this.#messages.push(this.#heard.subarray(0, end));
      this.#heard = this.#heard.subarray(end);
      if (reply && 'refusal' in reply) this.#waiting?.reject(new Refused(reply.refusal));
      else if (reply) this.#waiting?.resolve(reply.value);
    }
    if (!this.#isBusy) this.#deliver();
  }

  #deliver(): void {
    if (this.#messages.length > 0) this.#program.write(Buffer.concat(this.#messages.splice(0)));
  }
}
