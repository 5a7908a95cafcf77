/** Serves one SMTP connection. Each message becomes a call to a test double, so it is counted and gets faults. */
import type { Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { streamPair } from '../../../../servers/network/pipe.ts';
import { mailRoute } from '../../../setup/service-file/route-patterns.ts';
import type { Identity } from '../../isolation/authority.ts';
import type { Obstacle } from '../../isolation/blocked-log.ts';
import type { Credentials } from '../../isolation/credentials.ts';
import { type CallResponse, newCall } from '../call.ts';
import type { CallHandler } from '../call-relay.ts';
import { maxCallBytes } from '../http-messages.ts';
import type { TestDouble } from '../test-double.ts';

interface MailOptions extends Identity {
  /** Whether the connection already has TLS. */
  readonly isSecure: boolean;
  /** How long the client may take to answer the greeting, in milliseconds. */
  readonly limit: number;
}

const maxText = 100_000;

/** Resolves when the client begins its first message, or else with what went wrong, if anything did. */
export async function catchMail(
  socket: Socket,
  handler: CallHandler,
  double: TestDouble,
  credentials: Credentials,
  { key, cert, isSecure, limit }: MailOptions,
): Promise<Obstacle | undefined> {
  const [{ SMTPServer }, { default: PostalMime }] = await Promise.all([import('smtp-server'), import('postal-mime')]);
  const { promise, resolve } = Promise.withResolvers<Obstacle | undefined>();

  async function pass(raw: Buffer, to: readonly string[]): Promise<CallResponse | undefined> {
    const { from, subject = '', text, html = '' } = await PostalMime.parse(raw);
    const body = { from: from?.address, to: to.join(', '), subject, text: (text ?? html).trim().slice(0, maxText) };
    const [method = '', path = ''] = mailRoute.split(' ');
    const content = JSON.stringify(body);
    credentials.called(path, [], content, undefined);
    const [call, close] = newCall({ method, path, body, idempotencyKey: undefined });
    socket.once('close', close);
    const deliver = async (arrived?: (receiver: undefined) => void): Promise<CallResponse> => {
      arrived?.(undefined);
      const reply = double.answer({ method, url: path, headers: {} }, content);
      return { ...reply, rawHeaders: [], bytes: Buffer.alloc(0) };
    };
    return handler.pass(call, handler.originAt(0), deliver).finally(() => socket.off('close', close));
  }

  const server = new SMTPServer({
    ...{ key, cert, secure: isSecure, secured: isSecure, size: maxCallBytes, rejectOversized: true },
    ...{ name: 'localhost', greetingDelay: 0, disableReverseLookup: true, lenientAddressParsing: true },
    ...{ authOptional: true, allowInsecureAuth: true, authMethods: ['PLAIN', 'LOGIN', 'XOAUTH2'] },
    onAuth: (_login, _session, done) => done(null, { user: 'anyone' }),
    onMailFrom(_address, _session, done) {
      resolve(undefined);
      done();
    },
    onData(stream, { envelope }, done) {
      const to = envelope.rcptTo.map(({ address }) => address);
      void buffer(stream)
        .then((raw) => pass(raw, to))
        .catch(() => undefined)
        .then((reply) => {
          if (!reply) return handler.link.sever();
          done(reply.status < 400 ? null : Object.assign(new Error('Try again later'), { responseCode: 451 }));
        });
    },
  }).on('error', () => {});
  const [linkEnd, sinkEnd] = streamPair();
  handler.link.carry(socket.resume(), linkEnd, { requests: { lingers: true }, replies: {} });
  sinkEnd.once('close', () => linkEnd.readableEnded || socket.destroySoon());
  // The library gets its own stream, because STARTTLS removes all listeners of a socket.
  server.connect(Object.assign(sinkEnd, { readyState: 'open', setTimeout: () => {} }) as unknown as Socket);

  // A client that trusts the sink greets it again after STARTTLS.
  const [connection] = server.connections;
  let commands = '';
  socket.on('data', (bytes: Buffer) => {
    handler.expect();
    if (commands.length < 1000) commands += bytes.toString('latin1');
  });
  const conclude = (): void => {
    const isProbe = commands === '' && limit === Infinity;
    if (!isProbe && !/^(?:EHLO|HELO|QUIT|NOOP|RSET)/i.test(commands)) resolve('protocol');
    else if (socket.destroyed)
      resolve(/^STARTTLS/im.test(commands) && !connection?.session.hostNameAppearsAs ? 'certificate' : undefined);
  };
  if (Number.isFinite(limit)) setTimeout(conclude, limit).unref();
  socket.once('close', conclude);
  return promise;
}
