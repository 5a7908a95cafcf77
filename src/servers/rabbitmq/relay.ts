/** Relays a program's connection to RabbitMQ, so that a handler can hold or lose each publish, delivery and acknowledgment. */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { DecodedReply } from '../instrumentation/wire/decoder.ts';
import { type AmqpDelivery, RelayedChannel } from './channel.ts';
import { type AmqpCommand, CommandReader } from './commands.ts';
import type { Queues } from './queues.ts';

/** A publish, an acknowledgment, a `basic.get` or the end of a transaction. */
export interface AmqpRequest extends AmqpCommand {
  /** The delivery that an acknowledgment names. */
  readonly delivery?: AmqpDelivery | undefined;
  /** How the broker answers a publish on the command's channel. */
  readonly mode: 'unconfirmed' | 'confirmed' | 'transacted';
}

/** The broker receives the command when `send` is called, and the program gets the reply when the promise resolves. */
export type Pass = (send: () => Promise<DecodedReply>) => Promise<void>;

export interface AmqpHandler {
  /** A new connection to the broker, through a link. */
  readonly server: Duplex;
  readonly queues: Queues;
  /** Called in the order of the program's stream. The result is called when the command's turn on its channel comes. */
  request(request: AmqpRequest): Pass;
  /** The program receives the delivery when it is released. */
  deliver(delivery: AmqpDelivery): void;
  /** Whether the program's consumers must not receive messages yet. See {@link RelayedChannel.subscribe}. */
  isStandby(): boolean;
  /** Reports an error with which the broker closed a channel or the connection. */
  refused(error: NonNullable<DecodedReply['error']>, isLogin: boolean): void;
  /** Reports traffic that cannot be decoded. The connection is then closed. */
  unreadable(): void;
}

export class AmqpRelay {
  readonly handler: AmqpHandler;
  readonly channels = new Map<number, RelayedChannel>();
  /** If it is set when the broker's side closes, the program notices nothing until it sends a command. */
  failsSilently = false;
  readonly #program: Socket;
  #isLoggedIn = false;

  constructor(program: Socket, handler: AmqpHandler) {
    const { server, queues } = handler;
    this.handler = handler;
    this.#program = program.setNoDelay(true);
    this.#read(program, new CommandReader('client', (command) => this.#fromProgram(command)));
    this.#read(server, new CommandReader('server', (command) => this.#fromBroker(command)));
    queues.relays.add(this);
    program.on('close', () => {
      queues.relays.delete(this);
      server.destroy();
    });
    server.on('close', () => {
      for (const channel of this.channels.values()) channel.closed();
      queues.disconnected(this);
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
