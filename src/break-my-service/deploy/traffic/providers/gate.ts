/** Receives the connections that would have left the sandbox, ends their TLS, and finds out what they speak. */
import type { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { createServer } from 'node:tls';
import { until } from '../../../../common/platform/timeouts.ts';
import { refusalMs } from '../../../../servers/driver-hooks/guard-channel.ts';
import { reset } from '../../../../servers/network/pipe.ts';
import { parseHost } from '../../../setup/service-file/server-addresses.ts';
import type { Identity } from '../../isolation/authority.ts';
import { type Blocked, type Obstacle, siteOf } from '../../isolation/blocked-log.ts';
import type { Credentials } from '../../isolation/credentials.ts';
import type { Guard } from '../../isolation/guard.ts';
import { type CallHandler, CallRelay, isPlainCall } from '../call-relay.ts';
import { catchMail } from './mail-sink.ts';
import type { ProviderDoubles } from './provider-doubles.ts';

/** An SMTP server speaks first: at once for 'mail', and after the TLS handshake for 'secure mail'. */
type Protocol = 'web' | 'mail' | 'secure mail';

const usualPorts: readonly [Protocol, readonly number[]][] = [
  ['web', [80, 443, 8080, 8443]],
  ['mail', [25, 587, 1025, 2525]],
  ['secure mail', [465, 994]],
];
/** In milliseconds. */
const timing = {
  /** A busy Node.js process can be this late with the record of its connection. */
  record: 30_000,
  /** A client on an unusual port that is silent for this long is waiting for a greeting. */
  silence: 2000,
  /** The first connection to an address can take this long to carry a call, and that call this much longer. */
  firstVisit: 5000,
  firstCall: 100,
} as const;
const tlsHandshake = 0x16;

/** Tracks a connection of the calling process to the test double of that name. */
type Connect = (name: string, socket: Socket) => CallHandler;

export class Gate {
  readonly #guard: Guard;
  readonly #doubles: ProviderDoubles;
  readonly #credentials: Credentials;
  /** What the clients of each address have spoken. */
  readonly #protocols = new Map<string, Protocol>();
  /** The sites that have accepted the certificate. A later connection from one may close for other reasons. */
  readonly #trusting = new Set<string>();
  readonly #visited = new Set<string>();
  readonly #firstVisits: Promise<unknown>[] = [];

  constructor(guard: Guard, doubles: ProviderDoubles, credentials: Credentials) {
    this.#guard = guard;
    this.#doubles = doubles;
    this.#credentials = credentials;
  }

  /** Serves a connection, or records why it cannot be served and resets it. Never rejects. */
  async admit(socket: Socket, connect: Connect): Promise<void> {
    const link = `${socket.localPort}:${socket.remotePort}`;
    socket.setNoDelay(true).on('error', () => {});
    const attempt = await until(() => this.#guard.blocked.takeDiverted(link), { pause: 1, limit: timing.record });
    if (!attempt) return reset(socket);
    const served = this.#serve(attempt, socket, connect).catch((): Obstacle => 'protocol');
    if (!this.#visited.has(attempt.target))
      this.#firstVisits.push(Promise.race([served, delay(timing.firstVisit, undefined, { ref: false })]));
    this.#visited.add(attempt.target);
    const obstacle = await served;
    if (!obstacle) return;
    this.#guard.refuse(attempt, obstacle);
    await delay(refusalMs);
    reset(socket);
  }

  /** Waits for the first connections to new addresses, which are slow. Returns whether there were any. */
  async finishFirstVisits(): Promise<boolean> {
    const visits = await Promise.all(this.#firstVisits.splice(0));
    return visits.length > 0 && delay(timing.firstCall, true);
  }

  async #serve(attempt: Blocked, raw: Socket, connect: Connect): Promise<Obstacle | undefined> {
    const { target } = attempt;
    const { host, port } = parseHost(target, 0) ?? { host: target, port: 0 };
    const known = (): Protocol | undefined =>
      this.#protocols.get(target) ?? usualPorts.find(([, ports]) => ports.includes(port))?.[0];
    const identity = (): Promise<Identity> => this.#guard.authority.identityOf(host);
    let socket = raw;
    let first = await firstBytes(socket, 'mail', known);
    if (first === 'closed') return undefined;
    if (first?.[0] === tlsHandshake) {
      const secured = await handshake(raw, await identity());
      if (secured instanceof Error && secured.code === 'ERR_SSL_NO_APPLICATION_PROTOCOL') return 'http2';
      if (secured instanceof Error && secured.code?.includes('ALERT')) return 'certificate';
      const began = performance.now();
      socket = secured instanceof Error ? raw : secured;
      first = secured instanceof Error ? 'closed' : await firstBytes(socket, 'secure mail', known);
      // Many clients check a pinned certificate after the handshake, and then simply hang up.
      const isSudden = performance.now() - began < timing.silence && !this.#trusting.has(siteOf(attempt));
      if (first === 'closed') return isSudden ? 'certificate' : undefined;
    }
    if (first && !isPlainCall(first)) return first.toString('latin1', 0, 4) === 'PRI ' ? 'http2' : 'protocol';
    const [name, double] = await this.#doubles.of(host, port);
    const handler = connect(name, socket);
    if (first) new CallRelay(double, this.#credentials).accept(socket.resume(), handler);
    else {
      const isSecure = socket !== raw;
      const options = { ...(await identity()), isSecure, limit: known() ? Infinity : timing.silence };
      const obstacle = await catchMail(socket, handler, double, this.#credentials, options);
      if (obstacle) return this.#trusting.has(siteOf(attempt)) ? undefined : obstacle;
    }
    this.#trusting.add(siteOf(attempt));
    this.#protocols.set(target, first ? 'web' : socket === raw ? 'mail' : 'secure mail');
    return undefined;
  }
}

/** Returns the bytes without consuming them, or undefined if the client waits for the greeting of `mail`. */
function firstBytes(
  socket: Socket,
  mail: Protocol,
  known: () => Protocol | undefined,
): Promise<Buffer | 'closed' | undefined> {
  const { promise, resolve } = Promise.withResolvers<Buffer | 'closed' | undefined>();
  const received = (bytes: Buffer): void => {
    socket.pause().unshift(bytes);
    resolve(bytes);
  };
  const greet = (): unknown => (known() ?? mail) === mail && resolve(undefined);
  const timer = setTimeout(greet, known() === mail ? 0 : timing.silence).unref();
  if (socket.destroyed) resolve('closed');
  socket.once('data', received).once('close', () => resolve('closed'));
  return promise.finally(() => {
    clearTimeout(timer);
    socket.off('data', received);
  });
}

function handshake(socket: Socket, identity: Identity): Promise<Socket | NodeJS.ErrnoException> {
  return new Promise((resolve) => {
    if (socket.destroyed) return resolve(new Error('The connection is closed.'));
    createServer({ ...identity, ALPNProtocols: ['http/1.1'] }, (secured) => resolve(secured.on('error', () => {})))
      .on('tlsClientError', resolve)
      .emit('connection', socket);
  });
}
