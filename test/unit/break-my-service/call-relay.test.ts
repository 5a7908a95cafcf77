import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect as connectHttp2, createServer as createHttp2Server } from 'node:http2';
import { connect, createServer as createTcpServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { Credentials } from '../../../src/break-my-service/deploy/isolation/credentials.ts';
import { CallRelay } from '../../../src/break-my-service/deploy/traffic/call-relay.ts';
import { callStatement } from '../../../src/break-my-service/deploy/traffic/statements.ts';
import { Link } from '../../../src/servers/network/link.ts';
import { listenOnLoopback } from '../../../src/servers/network/listen.ts';
import { resolved } from '../../support/app/fixture-service.ts';

const echo = () =>
  createServer(async (request, response) => {
    response.end(JSON.stringify({ headers: request.headers, body: await text(request) }));
  });

describe('the relay of HTTP calls', () => {
  const cleanups = [];
  afterEach(() => Promise.all(cleanups.splice(0).map((cleanup) => cleanup())));

  async function relayTo(server, pass = (_call, _origin, deliver) => deliver()) {
    const address = { host: '127.0.0.1', port: await listenOnLoopback(server) };
    const relay = new CallRelay({ address: async () => address }, new Credentials(resolved({}, 'no-project')));
    const listener = createTcpServer((socket) => {
      cleanups.push(() => socket.destroy());
      relay.accept(socket, { link: new Link('callee', () => relay.target), originAt: () => undefined, pass });
    });
    cleanups.push(...[listener, server].map((one) => () => one.close()));
    const port = await listenOnLoopback(listener);
    return { relay, port, url: `http://127.0.0.1:${port}` };
  }

  it('decodes a chunked form with an upgrade offer, and removes the headers that are meant for it', async () => {
    let seen = {};
    const { port } = await relayTo(echo(), ({ body, idempotencyKey }, _origin, deliver) => {
      seen = { body, idempotencyKey };
      return deliver();
    });
    const socket = connect(port, '127.0.0.1');
    socket.write(
      [
        'POST /refunds HTTP/1.1\r\nHost: callee\r\nConnection: Upgrade, close\r\nUpgrade: h2c\r\nIdempotency-Key: k',
        'Content-Type: application/x-www-form-urlencoded\r\nTransfer-Encoding: chunked',
        '\r\n3\r\na=1\r\n0\r\n\r\n',
      ].join('\r\n'),
    );
    const { headers, body } = JSON.parse((await text(socket)).split('\r\n\r\n')[1]);
    assert.deepEqual(seen, { body: { a: '1' }, idempotencyKey: 'k' });
    assert.deepEqual([body, headers.upgrade], ['a=1', undefined]);
  });

  it('forwards a large body whole before it closes the connection', async () => {
    const { url } = await relayTo(echo());
    const body = 'x'.repeat(8e6);
    const response = await fetch(url, { method: 'POST', body, headers: { connection: 'close' } });
    assert.equal((await response.json()).body.length, body.length);
  });

  it('reads a compressed response without changing it', async () => {
    let reply = {};
    const server = createServer((_, response) => response.setHeader('Content-Encoding', 'gzip').end(gzipSync('ok')));
    const { url } = await relayTo(server, async (_call, _origin, deliver) => {
      reply = await deliver();
      return reply;
    });
    assert.deepEqual([await (await fetch(url)).text(), reply.body], ['ok', 'ok']);
  });

  for (const close of ['end', 'resetAndDestroy']) {
    it(`can deliver a call after its caller has closed the connection with ${close}()`, async () => {
      const delivered = Promise.withResolvers();
      const { port } = await relayTo(echo(), async (call, _origin, deliver) => {
        socket[close]();
        await call.closed;
        delivered.resolve(deliver());
        return delivered.promise;
      });
      const socket = connect(port, '127.0.0.1').on('error', () => {});
      socket.write('PUT / HTTP/1.1\r\nHost: callee\r\nContent-Length: 4\r\n\r\nlate');
      assert.equal(JSON.parse((await delivered.promise).body).body, 'late');
    });
  }

  it('reuses no connection to the callee if the caller does not', async () => {
    const { url } = await relayTo(createServer(({ socket }, response) => response.end(`${socket.remotePort}`)));
    const port = async () => (await fetch(url, { headers: { connection: 'close' } })).text();
    assert.notEqual(await port(), await port());
  });

  it('fails a call whose callee closes the connection', async () => {
    const { url } = await relayTo(createServer(({ socket }) => socket.destroy()));
    await assert.rejects(fetch(url, { method: 'POST' }), /fetch failed/);
  });

  it('forwards HTTP/2 unchanged, and reports that it was not decoded', async () => {
    const { relay, url } = await relayTo(createHttp2Server((_, response) => response.end('ok')));
    const session = connectHttp2(url);
    assert.equal(await text(session.request()), 'ok');
    session.close();
    await once(session, 'close');
    assert.ok(relay.hasUndecoded);
  });

  it('names a call without its IDs and its query', () => {
    const shapeOf = (path) => callStatement({ method: 'PUT', path }, String).shape;
    assert.equal(shapeOf('/v1/orders/o-17/createPaymentIntent?at=3'), 'PUT /v1/orders/*/createPaymentIntent');
    assert.equal(shapeOf('/holds/abcdefabcdef/VStGXR_ZjdHiB-myT'), 'PUT /holds/*/*');
  });
});
