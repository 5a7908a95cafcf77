/** Relays a program's connection to RabbitMQ, so that a handler can hold or lose each publish, delivery and acknowledgment. */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { DecodedReply } from '../instrumentation/wire/decoder.ts';
import { type ChannelHandler, type ChannelHost, RelayedChannel } from './channel.ts';
import { type AmqpCommand, CommandReader } from './commands.ts';
import { Queues } from './queues.ts';

export interface AmqpHandler extends ChannelHandler {
  /** A new connection to the broker, through a link. */
  readonly server: Duplex;
  readonly queues: ConnectedQueues;
  /** Reports an error with which the broker closed a channel or the connection. */
  refused(error: NonNullable<DecodedReply['error']>, isLogin: boolean): void;
  /** Reports traffic that cannot be decoded. The connection is then closed. */
  unreadable(): void;
}

/** RabbitMQ 4.1 and later close a connection with smaller frames, and give no reason. In bytes. */
const minFrame = 8192;
/** The position of the frame size in `connection.tune-ok`. */
const frameSizeAt = 13;

/** A broker's queues, with the connections that use them. */
export class ConnectedQueues extends Queues {
  readonly relays = new Set<AmqpRelay>();
  /** A new connection waits until this promise resolves. */
  downtime: Promise<unknown> | undefined;

  get channels(): RelayedChannel[] {
    return [...this.relays].flatMap(({ channels }) => [...channels.values()].filter(({ isOpen }) => isOpen));
  }

  /** Returns the channel of each of a queue's consumers. */
  consumersOf(name: string): RelayedChannel[] {
    return this.channels.flatMap((channel) =>
      [...channel.consumers.values()].flatMap(({ queue, isActive }) => (isActive && queue === name ? channel : [])),
    );
  }
}

export class AmqpRelay implements ChannelHost {
  readonly handler: AmqpHandler;
  readonly channels = new Map<number, RelayedChannel>();
  failsSilently = false;
  readonly #program: Socket;
  #isLoggedIn = false;
  #frameSize = minFrame;

  constructor(program: Socket, handler: AmqpHandler) {
    const { server, queues } = handler;
    this.handler = handler;
    this.#program = program.setNoDelay(true);
    this.#read(program, new CommandReader('client', (command) => this.#fromProgram(command)));
    this.#read(server, new CommandReader('server', (command) => this.#fromBroker(command)));
    queues.relays.add(this);
    if (queues.downtime) program.pause();
    void queues.downtime?.then(() => program.resume());
    program.on('close', () => {
      queues.relays.delete(this);
      server.destroy();
    });
    server.on('close', () => {
      for (const channel of this.channels.values()) channel.closed();
      queues.disconnected(this);
      if (!this.#isLoggedIn && this.#frameSize < minFrame)
        handler.refused({ code: 'FRAME_MAX', message: String(this.#frameSize) }, true);
      if (!this.failsSilently) this.close();
    });
  }

  get isConnected(): boolean {
    return !this.handler.server.destroyed;
  }

  toBroker(bytes: Buffer): void {
    if (this.handler.server.writable) this.handler.server.write(bytes);
  }

  toProgram(bytes: Buffer): void {
    if (this.isConnected) this.#program.write(bytes);
  }

  hasOtherConsumer(queue: string): boolean {
    return this.handler.queues.consumersOf(queue).some(({ relay }) => relay !== this);
  }

  close(): void {
    this.#program.destroySoon();
  }

  #read(socket: Duplex, reader: CommandReader): void {
    // The 'close' listeners handle errors.
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => {
      try {
        reader.push(chunk);
      } catch (error) {
        if (!(error instanceof RangeError)) throw error;
        this.handler.unreadable();
        this.#program.destroy();
      }
    });
  }

  #channel(number: number): RelayedChannel {
    const channel = this.channels.get(number) ?? new RelayedChannel(this, number);
    this.channels.set(number, channel);
    return channel;
  }

  async #fromProgram(command: AmqpCommand): Promise<void> {
    const { name, channel, bytes } = command;
    if (name === 'connection.tune-ok' && bytes.length > frameSizeAt + 4)
      this.#frameSize = bytes.readUInt32BE(frameSizeAt) || minFrame;
    if (name === 'connection.close') await Promise.all(Array.from(this.channels.values(), (one) => one.untilIdle()));
    if (channel > 0) await this.#channel(channel).fromProgram(command);
    else this.toBroker(bytes);
    if (!this.isConnected && name !== 'heartbeat') this.close();
  }

  #fromBroker(command: AmqpCommand): void {
    const { name, channel, code, text, bytes } = command;
    this.#isLoggedIn ||= name === 'connection.open-ok';
    if (name.endsWith('.close')) this.handler.refused({ code: String(code), message: text }, !this.#isLoggedIn);
    if (channel > 0) this.#channel(channel).fromBroker(command);
    else this.toProgram(bytes);
  }
}
