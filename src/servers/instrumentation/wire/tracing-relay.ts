/**
 * A proxy between a program and a lab server. It decodes the traffic, reports it to the tracer and pauses it at crash
 * points.
 */
import { connect, createServer, type Socket } from 'node:net';
import type { ClientLink } from '../../../common/protocol/client-messages.ts';
import type { StatementPosition } from '../../../common/protocol/statement-position.ts';
import { endsSession } from '../../../common/servers/server-errors.ts';
import { listenOnLoopback } from '../../network/listen.ts';
import type { CallerLine, Tracer, WatchListener } from '../tracer.ts';
import type { DecodedReply } from './decoder.ts';
import { RelayConnection, type RelayHandler } from './relay-connection.ts';
import type { WireProtocol } from './wire-protocol.ts';

/** Returns the source line that sent a byte of a connection. Offsets must not decrease between calls. */
export type LineAt = (offset: number, statements?: StatementPosition) => CallerLine | undefined;

export interface RelayOptions {
  readonly link: ClientLink;
  readonly wire: WireProtocol;
  readonly tracer: Tracer;
  /** Server ID. */
  readonly service: string;
  /** Runs `act` in the context of the operation that is using this connection. */
  within<T>(connection: object, act: () => T): T;
  /** Returns the source lines of a connection that the program has opened. */
  linesOf?(connection: Socket): LineAt | undefined;
  /** Logs a message for the program's author. */
  log(line: string): void;
}

/** Starts the relay and returns the port on 127.0.0.1 that the program should connect to. */
export async function openTracingRelay(relaying: RelayOptions): Promise<number> {
  // Watch listeners, keyed by path. All connections share this map, because a watch remains active after the client
  // reconnects.
  const watches = new Map<string, WatchListener>();
  const server = createServer((program) => new RelayConnection(program, tracing(program, watches, relaying)));
  const port = await listenOnLoopback(server.unref());
  relaying.tracer.onEnd(() => server.close());
  return port;
}

class Refused extends Error {}

const refused = (error: Error): boolean => error instanceof Refused && !endsSession(error);

function tracing(program: Socket, watches: Map<string, WatchListener>, relaying: RelayOptions): RelayHandler {
  const { link, wire, tracer, service, within, log } = relaying;
  const lineAt = relaying.linesOf?.(program);
  const closed = new Promise((resolve) => program.once('close', resolve));
  const server = connect({ host: link.host, port: link.port, noDelay: true });
  const forget = tracer.onEnd(() => {
    server.destroy();
    program.destroy();
  });
  void closed.then(forget);
  return {
    server,
    wire,
    client: tracer.name,
    listener: {
      session: (id) => tracer.session(service, '', id),
      watchFired: (path, event) => watches.get(path)?.(path, event),
    },
    pass({ operation, key, args, setsWatch }, { offset, statements }, send) {
      const line = lineAt?.(offset, statements) ?? null;
      let reply: DecodedReply | undefined;
      const isInTransaction = (): boolean | undefined => reply?.transaction && reply.transaction !== 'idle';
      const command = { operation, key, args, service, line, refused, closed, connection: program, isInTransaction };
      return within(program, () =>
        tracer.command(command, async (onWatch) => {
          if (setsWatch) watches.set(key ?? '', onWatch);
          reply = await send();
          if (reply?.error) throw Object.assign(new Refused(reply.error.message), { code: reply.error.code });
          return reply?.value;
        }),
      );
    },
    unreadable: (reason) =>
      log(
        reason === 'tls'
          ? `The program connected to ${service} using TLS, which the lab cannot decode. Use the address exactly as provided, without TLS.`
          : `Could not decode the traffic between the program and ${service}. Traffic on this connection is forwarded unchanged and is not recorded in the history.`,
      ),
  };
}
