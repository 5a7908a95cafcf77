/** Stands between a program and a server of its lab: it reads what passes, tells the tracer, and stops it where the lab says so. */
import { connect, createServer, type Socket } from 'node:net';
import { listenOnLoopback } from '../../network/listen.ts';
import type { ClientLink } from '../../protocol/client-messages.ts';
import type { Tracer, WatchListener } from '../tracer.ts';
import { type DecodedCommand, type DecodedReply, type Decoder, tlsHandshake } from './decoder.ts';
import type { WireProtocol } from './wire-protocol.ts';

export interface RelayOptions {
  readonly link: ClientLink;
  readonly wire: WireProtocol;
  readonly tracer: Tracer;
  /** Id of the server. */
  readonly service: string;
  /** Runs what belongs to the operation that the program uses this connection for. */
  within<T>(connection: object, act: () => T): T;
  /** Says something to the program's author. */
  log(line: string): void;
}

/** @returns the port of 127.0.0.1 at which the program finds the server */
export async function openTracingRelay(relaying: RelayOptions): Promise<number> {
  // By path. A watch outlives the connection that set it.
  const watches = new Map<string, WatchListener>();
  return listenOnLoopback(createServer((program) => new RelayConnection(program, watches, relaying)).unref());
}

class Refused extends Error {}

/** What the decoder has found out about the current request. */
interface Exchange {
  command?: DecodedCommand | undefined;
  reply?: DecodedReply;
}

async function outcomeOf({ reply }: Exchange): Promise<unknown> {
  if (reply?.error) throw new Refused(reply.error.message);
  return reply?.value;
}

/** One connection of the program. Its commands are passed on one after the other, each when the one before is answered. */
class RelayConnection {
  readonly #program: Socket;
  readonly #server: Socket;
  readonly #decoder: Decoder;
  readonly #watches: Map<string, WatchListener>;
  readonly #relaying: RelayOptions;
  /** Whole requests that wait for their turn, and the beginning of the next. */
  readonly #requests: { readonly bytes: Buffer; readonly prompt: Buffer | undefined }[] = [];
  #asked = Buffer.alloc(0);
  /** Whole messages that wait until the program may have its reply, and the beginning of the next. */
  readonly #messages: Buffer[] = [];
  #received = Buffer.alloc(0);
  #isBusy = false;
  /** From now on all passes as it is. */
  #isOpen = false;
  #exchange: Exchange = {};
  #waiting: PromiseWithResolvers<void> | undefined;

  constructor(program: Socket, watches: Map<string, WatchListener>, relaying: RelayOptions) {
    this.#program = program;
    this.#watches = watches;
    const { wire, tracer, service } = relaying;
    this.#decoder = wire.decoder({
      admit: () => true,
      command: (command) => {
        const exchange = this.#exchange;
        exchange.command = wire.recorded ? wire.recorded(command) : command;
        return (reply) => {
          exchange.reply = reply;
        };
      },
      session: (id) => tracer.session(service, '', id),
      watchFired: (path, event) => watches.get(path)?.(path, event),
    });
    this.#relaying = relaying;
    this.#server = connect(relaying.link.port, relaying.link.host);
    for (const socket of [program, this.#server]) {
      socket.setNoDelay(true);
      socket.on('error', () => {
        // Its end tells.
      });
      socket.on('close', () => this.#end());
    }
    // A server's last message says why it closed the connection. A reset loses the held messages instead.
    this.#server.on('end', () => this.#deliver());
    program.on('data', (bytes) => (this.#isOpen ? this.#server.write(bytes) : this.#reading(() => this.#take(bytes))));
    this.#server.on('data', (bytes) =>
      this.#isOpen ? program.write(bytes) : this.#reading(() => this.#receive(bytes)),
    );
  }

  #end(): void {
    this.#program.destroySoon();
    this.#server.destroy();
    this.#waiting?.reject(new Error('Connection is closed.'));
  }

  #reading<T>(read: () => T): T | undefined {
    try {
      return read();
    } catch {
      const { service, log } = this.#relaying;
      log(
        `What the program and ${service} say is not understood. That connection passes unchanged, and is not on the history.`,
      );
      this.#open();
      return undefined;
    }
  }

  #open(): void {
    this.#isOpen = true;
    this.#program.write(Buffer.concat([...this.#messages.splice(0), this.#received]));
    this.#server.write(Buffer.concat([...this.#requests.splice(0).map(({ bytes }) => bytes), this.#asked]));
    this.#waiting?.reject(new Error('The reply was not read.'));
  }

  #take(bytes: Buffer): void {
    this.#asked = Buffer.concat([this.#asked, bytes]);
    if (this.#asked[0] === tlsHandshake) {
      const { service, log } = this.#relaying;
      log(
        `The program speaks TLS to ${service}, which a lab cannot read. Use the address as it is given, without TLS.`,
      );
      this.#end();
      return;
    }
    const { frameRequest } = this.#relaying.wire;
    for (let next = frameRequest(this.#asked); next; next = frameRequest(this.#asked)) {
      const request = this.#asked.subarray(0, next.end);
      this.#asked = this.#asked.subarray(next.end);
      if (next.isHeartbeat) this.#server.write(request);
      else this.#requests.push({ bytes: request, prompt: next.prompt });
      if (!this.#isBusy) void this.#work();
      if (this.#isOpen) return;
    }
    this.#sendInput();
  }

  async #work(): Promise<void> {
    this.#isBusy = true;
    while (this.#requests[0] && !this.#server.destroyed) {
      const [{ bytes }] = this.#requests;
      this.#exchange = {};
      this.#reading(() => this.#decoder.fromClient(bytes));
      if (this.#isOpen) break;
      if (!this.#exchange.command && !this.#decoder.awaitsReply) this.#sendNext();
      // The history records a failure, and the program receives the server's own bytes.
      else await this.#pass(this.#exchange).catch(() => {});
      this.#deliver();
    }
    this.#isBusy = false;
  }

  async #pass(exchange: Exchange): Promise<unknown> {
    const { command } = exchange;
    if (command) {
      return this.#trace(command, async (notice) => {
        if (command.setsWatch) this.#watches.set(command.key ?? '', notice);
        await this.#roundTrip();
        return outcomeOf(exchange);
      });
    }
    await this.#roundTrip();
    // A statement that fails while it is being prepared becomes a command only now.
    return exchange.command && this.#trace(exchange.command, () => outcomeOf(exchange));
  }

  #trace(
    { operation, key, args }: DecodedCommand,
    send: (notice: WatchListener) => Promise<unknown>,
  ): Promise<unknown> {
    const { tracer, service, within } = this.#relaying;
    const refused = (error: Error): boolean => error instanceof Refused;
    return within(this, () => tracer.command({ operation, key, args, service, refused }, send));
  }

  async #roundTrip(): Promise<void> {
    if (this.#server.destroyed) throw new Error('Connection is closed.');
    this.#sendNext();
    if (!this.#decoder.awaitsReply) return;
    this.#waiting = Promise.withResolvers();
    await this.#waiting.promise;
  }

  #sendNext(): void {
    const { bytes, prompt } = this.#requests.shift() ?? {};
    if (bytes) this.#server.write(prompt ? Buffer.concat([bytes, prompt]) : bytes);
  }

  /** Sends the data that the current command waits for, such as the rows of COPY FROM. */
  #sendInput(): void {
    while (this.#decoder.awaitsInput && this.#requests[0]) {
      this.#decoder.fromClient(this.#requests[0].bytes);
      this.#sendNext();
    }
  }

  #receive(bytes: Buffer): void {
    const { frameReply } = this.#relaying.wire;
    this.#received = Buffer.concat([this.#received, bytes]);
    while (this.#received.length > 0) {
      const frame = frameReply ? frameReply(this.#received) : { end: this.#received.length };
      if (!frame) break;
      const message = this.#received.subarray(0, frame.end);
      this.#decoder.fromServer(message);
      if (frame.isHeartbeat || (frame.isPublication && this.#messages.length === 0)) this.#program.write(message);
      // Order matters: a client ignores a watch event that overtakes the reply that sets the watch.
      else this.#messages.push(message);
      this.#received = this.#received.subarray(frame.end);
    }
    if (!this.#decoder.awaitsReply) this.#waiting?.resolve();
    if (!this.#isBusy || this.#decoder.awaitsInput) this.#deliver();
    this.#sendInput();
  }

  #deliver(): void {
    if (this.#messages.length > 0) this.#program.write(Buffer.concat(this.#messages.splice(0)));
  }
}
