/** A sandbox proxy that records the observed traffic so that tests can inspect it. */
import { EventEmitter, once } from 'node:events';
import { connect, type Socket } from 'node:net';
import type { InspectedKind } from '../../../src/common/protocol/inspector/records.ts';
import { ClientFaults } from '../../../src/inspector/proxy/client-faults.ts';
import { type ProxyOptions, SandboxProxy } from '../../../src/inspector/proxy/proxy.ts';
import type { Command, Connection, Reply, TrafficSink } from '../../../src/inspector/traffic.ts';
import type { Address } from '../../../src/servers/network/link.ts';

export class RecordingSink extends EventEmitter implements TrafficSink {
  readonly connections: Connection[] = [];
  readonly commands: Command[] = [];
  readonly replies: (Reply & { readonly command: Command; readonly database: string | undefined })[] = [];
  readonly gaps: string[] = [];

  opened(connection: Connection): void {
    this.connections.push(connection);
    this.emit('opened');
  }

  command(command: Command): void {
    this.commands.push(command);
    this.emit('command');
  }

  reply(command: Command, reply: Reply): void {
    this.replies.push({ ...reply, command, database: command.connection.database });
  }

  gap(_: Connection, reason: string): void {
    this.gaps.push(reason);
  }

  closed(): void {
    this.emit('closed');
  }

  isLockKey(_: string, key: string): boolean {
    return key === 'known-lock';
  }

  /** One line per response, such as 'get k -> "v"'. */
  get lines(): string[] {
    return this.replies.map(({ command: { operation, args }, error, value }) =>
      [operation.split('.')[1], ...args, '->', error?.code ?? JSON.stringify(value)].join(' '),
    );
  }
}

export interface Proxied {
  readonly proxy: SandboxProxy;
  readonly port: number;
  readonly sink: RecordingSink;
  readonly faults: ClientFaults;
}

/**
 * Returns a function that opens a proxy. All proxies are closed after each test. By default, every client is named
 * 'app'. Call `useProxies` inside a `describe` block.
 */
export function useProxies(): (
  kind: InspectedKind,
  target: Address,
  options?: Partial<ProxyOptions>,
) => Promise<Proxied> {
  const proxies: SandboxProxy[] = [];
  afterEach(() => Promise.all(proxies.splice(0).map((proxy) => proxy.close())));
  return async (kind, target, options) => {
    const [sink, faults] = [new RecordingSink(), new ClientFaults(() => {})];
    const proxy = await SandboxProxy.open({
      server: kind,
      kind,
      port: 0,
      sink,
      faults,
      target: () => target,
      identify: async () => ({ id: 'app' }),
      now: () => performance.now() * 1e6,
      // Decode immediately, so that a client's reply implies that the sink has it.
      backlog: { add: (work) => work(), run() {} },
      ...options,
    });
    proxies.push(proxy);
    return { proxy, port: proxy.port, sink, faults };
  };
}

export const dial = (port: number): Socket => connect(port, '127.0.0.1');

/** Sends the text, and returns everything received until the server closes the connection. */
export async function converse(port: number, text: string): Promise<string> {
  const socket = dial(port).setEncoding('utf8');
  socket.write(text);
  return (await socket.toArray()).join('');
}

export async function roundTrip(socket: Socket, text: string): Promise<string> {
  socket.write(text);
  return String(await once(socket, 'data'));
}

export const resp = (words: readonly string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`;
