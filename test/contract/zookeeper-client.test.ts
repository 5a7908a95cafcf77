/** Contract tests for the ZooKeeper client, with both libraries, a real server and unreliable links. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setImmediate as afterwards, setTimeout as pause } from 'node:timers/promises';
import type { WatchEvent, ZooKeeper, ZooKeeperFailure } from '../../src/common/learner-api/api.ts';
import { Link } from '../../src/servers/network/link.ts';
import type { Library } from '../../src/servers/zookeeper/connector/driver.ts';
import { openZooKeeper } from '../../src/servers/zookeeper/connector/open-session.ts';
import { fourLetterWord } from '../../src/servers/zookeeper/four-letter-word.ts';
import { Ensemble, libraries, soon, until } from './support/zookeeper.ts';

/** Session timeout in milliseconds for tests that suspend or expire a session. */
const short = 2000;

const ensemble = new Ensemble();
const another = new Ensemble();
let library: Library;
/** A directly connected client that link faults do not affect. */
let direct: ZooKeeper;

/**
 * Returns 'ok' if the request succeeds, or its error code if it fails. The suffix ', not sent' is added if the request
 * was never sent.
 */
function failure(request: Promise<unknown>): Promise<string> {
  return soon(
    request.then(
      () => 'ok',
      ({ code, sent }: ZooKeeperFailure) => `${code}${sent ? '' : ', not sent'}`,
    ),
    'the request completes',
  );
}

function statesOf(client: ZooKeeper): string[] {
  const states: string[] = [];
  client.onState((state) => states.push(state));
  return states;
}

/** Blocks this process for `ms` milliseconds while the servers keep running. */
function freeze(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

const cases: Readonly<Record<string, () => Promise<void>>> = {
  'creates nodes in each mode': async () => {
    await direct.create('/a', 'eins, 二', 'persistent');
    assert.equal(await direct.create('/a/e', '', 'ephemeral'), '/a/e');
    assert.equal(await direct.create('/a/s-', '', 'persistent-sequential'), '/a/s-0000000001');
    assert.equal(await direct.create('/a/s-', '', 'ephemeral-sequential'), '/a/s-0000000002');
    assert.deepEqual((await direct.children('/a')).sort(), ['e', 's-0000000001', 's-0000000002']);
    assert.equal((await direct.get('/a')).data, 'eins, 二');
    assert.equal((await direct.get('/a/e')).data, '');
  },

  'returns a node’s metadata from the server': async () => {
    await direct.create('/a', '', 'persistent');
    await direct.create('/a/e', 'x', 'ephemeral');
    const [parent, child] = [await direct.exists('/a'), await direct.exists('/a/e')];
    assert.ok(parent && child);
    assert.equal(parent.ephemeralOwner, '0x0');
    assert.equal(child.ephemeralOwner, direct.session);
    assert.ok(child.czxid > parent.czxid);
    assert.deepEqual([parent.numChildren, child.dataLength, child.version], [1, 1, 0]);
    assert.equal((await direct.set('/a/e', 'yy', 0)).version, 1);
    assert.deepEqual((await direct.get('/a/e')).stat, await direct.exists('/a/e'));
    assert.equal(await direct.exists('/b'), undefined);
  },

  'uses ZooKeeper’s error names': async () => {
    await direct.create('/a', '', 'persistent');
    await direct.create('/a/e', '', 'ephemeral');
    assert.equal(await failure(direct.create('/a', '', 'persistent')), 'NodeExists');
    assert.equal(await failure(direct.create('/b/c', '', 'persistent')), 'NoNode');
    assert.equal(await failure(direct.create('/a/e/f', '', 'persistent')), 'NoChildrenForEphemerals');
    assert.equal(await failure(direct.delete('/a')), 'NotEmpty');
    assert.equal(await failure(direct.delete('/a/e', 7)), 'BadVersion');
    assert.equal(await failure(direct.set('/a', '', 7)), 'BadVersion');
    for (const request of [direct.delete('/b'), direct.get('/b'), direct.set('/b', ''), direct.children('/b')]) {
      assert.equal(await failure(request), 'NoNode');
    }
    assert.equal(await failure(direct.create('no slash', '', 'persistent')), 'BadArguments, not sent');
    assert.equal(direct.state, 'connected');
  },

  'supports sync alongside other requests': async () => {
    await direct.create('/a', 'x', 'persistent');
    const [synced, read] = await Promise.all([direct.sync('/a'), direct.get('/a'), direct.sync('/nobody')]);
    assert.deepEqual([synced, read.data], [undefined, 'x']);
    assert.equal(await failure(direct.sync('no slash')), 'BadArguments, not sent');
    assert.equal((await direct.set('/a', 'y', 0)).version, 1);
    assert.equal(direct.state, 'connected');
  },

  'exposes the server’s session ID and the negotiated timeout': async () => {
    const client = await ensemble.client(library, 100);
    assert.equal(client.sessionTimeout, 1000);
    assert.match(await fourLetterWord(ensemble.node.endpoint, 'cons', 5000), new RegExp(`sid=${client.session},`));
    assert.equal(client.library, library.name);
  },

  'fires a watch once, after the response to the request that set it': async () => {
    const client = await ensemble.client(library);
    const notifications: (WatchEvent | string)[] = [];
    const watch = (event: WatchEvent): void => void notifications.push(event);
    await client.exists('/a', watch);
    await direct.create('/a', '', 'persistent');
    await until(() => notifications.length === 1, 'the NodeCreated event arrives');
    await client.get('/a', watch);
    await direct.set('/a', 'x');
    await until(() => notifications.length === 2, 'the NodeDataChanged event arrives');
    await client.children('/a', watch);
    await direct.create('/a/b', '', 'persistent');
    await until(() => notifications.length === 3, 'the NodeChildrenChanged event arrives');
    // Send both requests together, so that the response and the watch event can arrive in the same chunk.
    const watching = client.exists('/a/b', watch).then(() => notifications.push('response'));
    const gone = client.delete('/a/b');
    await Promise.all([watching, gone]);
    await until(() => notifications.length === 5, 'the NodeDeleted event arrives');
    await direct.create('/a/b', '', 'persistent');
    await direct.set('/a', 'y');
    await client.children('/a');
    assert.deepEqual(notifications, [
      { type: 'NodeCreated', path: '/a' },
      { type: 'NodeDataChanged', path: '/a' },
      { type: 'NodeChildrenChanged', path: '/a' },
      'response',
      { type: 'NodeDeleted', path: '/a/b' },
    ]);
  },

  'fails a request whose response is held back, and does not resend it': async () => {
    const { client, link } = await ensemble.linked(library, short);
    await direct.create('/a', '', 'persistent');
    link.hold('replies');
    const outcome = failure(client.create('/a/n-', '', 'persistent-sequential'));
    await until(async () => (await direct.children('/a')).length === 1, 'the server creates the node');
    assert.equal(await outcome, 'ConnectionLoss');
    assert.equal(client.state, 'suspended');
    link.flow();
    await until(() => client.state === 'connected', 'the client reconnects');
    assert.deepEqual(await client.children('/a'), ['n-0000000000']);
  },

  'fails a request that is held back, and does not resend it': async () => {
    const { client, link } = await ensemble.linked(library, short);
    await direct.create('/a', '', 'persistent');
    link.hold('requests');
    assert.equal(await failure(client.create('/a/n-', '', 'persistent-sequential')), 'ConnectionLoss');
    link.flow();
    await until(() => client.state === 'connected', 'the client reconnects');
    assert.ok((await client.children('/a')).length <= 1);
  },

  'sends nothing while it is suspended': async () => {
    const { client, link } = await ensemble.linked(library);
    link.hold('requests');
    link.sever();
    await until(() => client.state === 'suspended', 'the client detects the broken connection');
    assert.equal(await failure(client.create('/a', '', 'persistent')), 'ConnectionLoss, not sent');
    link.flow();
    await until(() => client.state === 'connected', 'the client reconnects');
    assert.equal(await client.exists('/a'), undefined);
  },

  'keeps its session, ephemeral nodes and watches after reconnecting': async () => {
    const { client, link } = await ensemble.linked(library);
    const { session } = client;
    const states = statesOf(client);
    await client.create('/e', '', 'ephemeral');
    await direct.create('/w', '', 'persistent');
    const notifications: string[] = [];
    await client.exists('/w', ({ type }) => notifications.push(type));
    const inFlight = failure(client.get('/e'));
    link.sever();
    assert.match(await inFlight, /^(ConnectionLoss|ok)$/);
    await until(() => states.includes('connected'), 'the client reconnects');
    assert.deepEqual(states, ['suspended', 'connected']);
    assert.equal(client.session, session);
    assert.equal((await client.exists('/e'))?.ephemeralOwner, session);
    await direct.delete('/w');
    await until(() => notifications.length > 0, 'the watch fires');
    assert.deepEqual(notifications, ['NodeDeleted']);
  },

  'fails requests sent on a connection that has just broken, and reconnects': async () => {
    const { client, link } = await ensemble.linked(library, 6000);
    for (let i = 0; i < 5; i++) {
      await until(async () => (await failure(client.exists('/a'))) === 'ok', 'the client is connected');
      // Let the client finish reading the last response first. That way, the client does not detect the broken
      // connection until the requests below have been issued.
      await afterwards();
      link.sever();
      const ended = await Promise.all(Array.from({ length: 5 }, () => failure(client.exists('/a'))));
      for (const how of ended) assert.match(how, /^ConnectionLoss/);
    }
  },

  'discards a partial response from a broken connection': async () => {
    await direct.create('/a', 'x'.repeat(1000), 'persistent');
    let breaking = false;
    const sockets = new Set<Socket>();
    const proxy = createServer((socket) => {
      sockets.add(socket);
      const { host, port } = ensemble.node.endpoint;
      const server = connect({ host, port });
      socket.pipe(server).on('error', () => {});
      server.on('data', (bytes) => {
        if (breaking) socket.end(bytes.subarray(0, 100), () => server.destroy());
        else socket.write(bytes);
        breaking = false;
      });
      socket.on('error', () => {});
    });
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
    const { port } = proxy.address() as AddressInfo;
    const close = async (): Promise<void> => {
      proxy.close();
      for (const socket of sockets) socket.destroy();
    };
    const client = await ensemble.by({ port, close }, library);
    const states = statesOf(client);
    breaking = true;
    assert.equal(await failure(client.get('/a')), 'ConnectionLoss');
    await until(() => states.includes('connected'), 'the client reconnects', 5000);
    assert.equal((await client.get('/a')).stat.dataLength, 1000);
  },

  'stays connected on a slow link': async () => {
    const { client, link } = await ensemble.linked(library, 6000);
    const states = statesOf(client);
    link.delay(200);
    const began = performance.now();
    for (let i = 0; i < 5; i++) await client.exists('/a');
    assert.ok(performance.now() - began >= 5 * 400, 'the link should delay the requests');
    assert.deepEqual(states, []);
  },

  'is suspended during a brief partition, and reconnects with the same session': async () => {
    const { client, link } = await ensemble.linked(library, short);
    const { session } = client;
    const states = statesOf(client);
    link.cut();
    const cut = performance.now();
    await until(() => states.length > 0, 'the client detects the partition');
    const after = performance.now() - cut;
    link.flow();
    await until(() => states.length > 1, 'the client reconnects');
    assert.deepEqual(states, ['suspended', 'connected']);
    assert.ok(after <= short, `after ${after} ms`);
    assert.equal(client.session, session);
  },

  'reports its session as lost before the server expires it, then opens a new session': async () => {
    const { client, link } = await ensemble.linked(library, short);
    const { session } = client;
    const events: string[] = [];
    client.onState((state) => events.push(state));
    await client.create('/e', '', 'ephemeral');
    await direct.exists('/e', () => events.push('gone'));
    link.cut();
    await until(() => events.includes('gone'), 'the session expires');
    assert.deepEqual(events, ['suspended', 'lost', 'gone']);
    assert.equal(await failure(client.exists('/e')), 'SessionExpired, not sent');
    assert.ok(client.validUntil <= performance.now());
    link.flow();
    await until(() => client.state === 'connected', 'the client has a new session');
    assert.notEqual(client.session, session);
    assert.equal(await client.exists('/e'), undefined);
    assert.deepEqual(events, ['suspended', 'lost', 'gone', 'connected']);
  },

  'detects a lost session as soon as it resumes from a pause': async () => {
    const client = await ensemble.client(library, short);
    const { session } = client;
    const states = statesOf(client);
    await client.create('/e', '', 'ephemeral');
    const inFlight = failure(client.exists('/e'));
    freeze(1.5 * short);
    assert.equal(client.state, 'lost');
    assert.deepEqual(states, ['lost']);
    assert.equal(await inFlight, 'SessionExpired');
    await until(() => client.state === 'connected', 'the client has a new session');
    assert.notEqual(client.session, session);
  },

  'reports a lost session before any other event when it resumes from a pause': async () => {
    const client = await ensemble.client(library, short);
    const events: string[] = [];
    client.onState((state) => events.push(state));
    await direct.create('/w', '', 'persistent');
    await client.exists('/w', () => events.push('watch'));
    const settled = Promise.allSettled([
      client.get('/w').finally(() => events.push('response')),
      client.set('/w', 'x').finally(() => events.push('response')),
    ]);
    freeze(1.5 * short);
    await settled;
    assert.deepEqual(events, ['lost', 'response', 'response']);
  },

  'reports a lost session when the server does not recognize it': async () => {
    // Advance the second server's zxid, because a server rejects clients that have seen a later zxid than its own.
    const busy = await another.client(library);
    const ahead = async (): Promise<boolean> => (await another.zxid()) > (await ensemble.zxid()) + 100;
    while (!(await ahead())) {
      await Promise.all(Array.from({ length: 100 }, () => busy.create('/n-', '', 'ephemeral-sequential')));
    }
    let target = ensemble;
    const link = await Link.open('A>zookeeper', () => target.node.endpoint);
    const client = await ensemble.by(link, library, 20_000);
    const { session } = client;
    const states = statesOf(client);
    target = another;
    link.sever();
    await until(() => states.includes('connected'), 'the client has a new session', 10_000);
    assert.deepEqual(states, ['suspended', 'lost', 'connected']);
    assert.notEqual(client.session, session);
  },

  'does not affect unrelated sockets when it closes its own': async () => {
    const { link } = await ensemble.linked(library, 1000);
    const echo = createServer((socket) => void socket.pipe(socket).on('error', () => {}));
    await new Promise<void>((resolve) => echo.listen(0, '127.0.0.1', resolve));
    const { port } = echo.address() as AddressInfo;
    link.cut();
    const end = performance.now() + 3 * short;
    // Open and close enough sockets that one reuses a file descriptor that the client has just closed.
    const churnSockets = async (): Promise<void> => {
      while (performance.now() < end) {
        const other = connect(port, '127.0.0.1');
        try {
          await soon(once(other, 'connect'), 'an unrelated socket connects', 5000);
          await pause(5);
          const echoed = once(other, 'data');
          other.write('x');
          await soon(echoed, 'the unrelated socket receives its echo', 5000);
        } finally {
          other.destroy();
        }
      }
    };
    const results = await Promise.allSettled(Array.from({ length: 16 }, churnSockets));
    link.flow();
    echo.close();
    assert.deepEqual(
      results.filter(({ status }) => status === 'rejected'),
      [],
    );
  },

  'fails to connect when the server does not respond': async () => {
    const link = await Link.open('A>zookeeper', () => ensemble.node.endpoint);
    link.cut();
    assert.equal(await failure(openZooKeeper(`127.0.0.1:${link.port}`, 300, library)), 'ConnectionLoss');
    await link.close();
  },

  'ends its session when it is closed': async () => {
    const client = await ensemble.client(library);
    await client.create('/e', '', 'ephemeral');
    await client.close();
    await until(async () => (await direct.exists('/e')) === undefined, 'the ephemeral node is deleted', 5000);
    assert.equal(client.state, 'lost');
    assert.equal(await failure(client.exists('/e')), 'SessionExpired, not sent');
    await client.close();
  },
};

describe('the ZooKeeper client', function () {
  this.timeout(40_000);

  before(() => Promise.all([ensemble.start(), another.start()]));
  after(() => Promise.all([ensemble.close(), another.close()]));
  afterEach(async () => {
    await ensemble.clear();
    await another.clear();
  });

  for (const [name, load] of Object.entries(libraries)) {
    describe(`using ${name}`, () => {
      beforeEach(async () => {
        library = await load();
        direct = await ensemble.client(library);
      });

      for (const [what, run] of Object.entries(cases)) it(what, run);
    });
  }
});
