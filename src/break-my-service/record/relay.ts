/** Takes the user's requests on a loopback port, and passes them to instance A one at a time. */
import { isUtf8 } from 'node:buffer';
import { createServer, request as httpRequest, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { errorMessage } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { listenOnLoopback } from '../../servers/network/listen.ts';
import type { Deployment } from '../deploy/deployment.ts';
import { forward, maxHeaderSize, readBody, textOf } from '../deploy/traffic/http-messages.ts';
import type { HttpResponse } from '../deploy/traffic/response.ts';
import { type Behavior, isBackground } from '../run/behavior.ts';
import { type Header, maxRequestLength, type RawRequest } from '../setup/init/requests/request.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import type { Use } from './data-use.ts';

export interface Relayed {
  readonly request: RawRequest;
  /** Whether a service file can hold the body. */
  readonly isText: boolean;
  readonly response: HttpResponse;
  readonly commands: readonly Use[];
}

export interface Relay {
  readonly url: string;
  /** Resolves when the requests in progress have been reported. */
  close(): Promise<void>;
}

/** A request that takes longer, such as a long poll, lets the next one start. In milliseconds. */
const longestTurn = 5000;
/** The time in which a request's last commands arrive, such as the release of a lock. In milliseconds. */
const afterResponse = 15;
/** Another name could be a web page that has rebound its own to this machine. */
const localHost = /^(?:127\.0\.0\.1|\[::1\]|(?:[\w-]+\.)*localhost)(?::\d+)?$/i;

const headersOf = ({ rawHeaders }: IncomingMessage): Header[] =>
  rawHeaders.flatMap((name, i): Header[] =>
    i % 2 ? [] : [[name, Buffer.from(rawHeaders[i + 1] ?? '', 'latin1').toString()]],
  );

/** @throws AppFileError if the port is in use. */
export async function openRelay(
  deployment: Deployment,
  behavior: Behavior,
  report: (relayed: Relayed) => void,
): Promise<Relay> {
  const { app, credentials, log } = deployment.sandbox;
  const enqueue = serialQueue();
  const sockets = new Set<Socket>();
  /** The commands of each open request. The latest gets all of them. */
  const open: Use[][] = [];

  async function relay(incoming: IncomingMessage, outgoing: ServerResponse, bytes: Buffer): Promise<void> {
    const [headers, body] = [headersOf(incoming), textOf(incoming, bytes)];
    const request = { method: incoming.method ?? '', url: incoming.url ?? '', headers, body };
    credentials.sent(
      request.url,
      headers.map(([name, value]) => [name, value]),
      body,
    );
    const commands: Use[] = [];
    open.push(commands);
    const response = await forward(deployment.named('A'), false, incoming, bytes).then(
      (reply): HttpResponse => {
        credentials.received(reply.headers['set-cookie'], reply.body);
        outgoing.writeHead(reply.status, [...reply.rawHeaders]).end(reply.bytes);
        const isAsset = /script|css|image|font|octet/.test(reply.headers['content-type'] ?? '');
        return { status: reply.status, headers: reply.headers, body: isAsset ? '' : reply.body };
      },
      (error: unknown): HttpResponse => {
        outgoing.writeHead(502, { 'Content-Type': 'text/plain' }).end('The service did not respond.');
        return { status: undefined, headers: {}, body: errorMessage(error) };
      },
    );
    if (commands.length > 0) await delay(afterResponse);
    open.splice(open.indexOf(commands), 1);
    report({ request, isText: isUtf8(bytes) && bytes.length <= maxRequestLength, response, commands });
  }

  const server = createServer({ maxHeaderSize }, (incoming, outgoing) => {
    const failed = (error: unknown): void => {
      log(`A request was not recorded: ${errorMessage(error)}`);
      outgoing.destroy();
    };
    if (!localHost.test(incoming.headers.host ?? ''))
      return void outgoing.writeHead(403).end('Use 127.0.0.1 or localhost.');
    if (incoming.headers.accept?.startsWith('text/event-stream'))
      return void stream(deployment, incoming, outgoing).catch(failed);
    const turn = (bytes: Buffer): Promise<unknown> =>
      Promise.race([relay(incoming, outgoing, bytes).catch(failed), delay(longestTurn, undefined, { ref: false })]);
    readBody(incoming).then((bytes) => enqueue(() => turn(bytes)), failed);
  });
  server.on('connection', (socket) => sockets.add(socket.once('close', () => sockets.delete(socket))));
  server.on('upgrade', (incoming, socket, head) => {
    if (!localHost.test(incoming.headers.host ?? '')) return void socket.destroy();
    const { host, port } = deployment.named('A');
    const upstream = connect({ host, port });
    const lines = [
      `${incoming.method} ${incoming.url} HTTP/1.1`,
      ...headersOf(incoming).map((header) => header.join(': ')),
    ];
    upstream.write(Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`), head]));
    pipeline(socket, upstream, socket).catch(() => {});
  });
  const { recordPort } = app.config;
  const port = await listenOnLoopback(server, recordPort).catch((error: NodeJS.ErrnoException) => {
    throw new AppFileError(
      app,
      ['recordPort'],
      text(
        `the recording cannot use port ${recordPort} (${error.code})`,
        `录制无法使用端口 ${recordPort}（${error.code}）`,
      ),
      text('Stop the program that uses it, or choose another port.', '请停止占用该端口的程序，或改用其他端口。'),
    );
  });
  deployment.observer = {
    before() {},
    after(command, reply) {
      if (!isBackground(behavior, command) && !command.statement.blocks) open.at(-1)?.push({ command, reply });
    },
    closed() {},
  };
  return {
    url: `http://127.0.0.1:${port}`,
    async close() {
      server.close();
      await enqueue(() => {});
      deployment.observer = undefined;
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** An event stream has no end, so it is passed on without being recorded. */
async function stream(deployment: Deployment, incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
  const { host, port } = deployment.named('A');
  const { method, url: path, headers } = incoming;
  const reply = await new Promise<IncomingMessage>((resolve, reject) =>
    incoming.pipe(httpRequest({ host, port, method, path, headers }, resolve).on('error', reject)),
  );
  outgoing.writeHead(reply.statusCode ?? 502, reply.headers).flushHeaders();
  await pipeline(reply, outgoing);
}
