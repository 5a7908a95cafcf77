/** What a client of ZooKeeper promises, by each of the two libraries, on a real server and through links that fail. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setImmediate as afterwards, setTimeout as pause } from 'node:timers/promises';
import type { WatchEvent, ZooKeeper, ZooKeeperFailure } from '../../src/learner-api/api.ts';
import { Link } from '../../src/network/link.ts';
import type { Library } from '../../src/servers/zookeeper/connector/driver.ts';
import { openZooKeeper } from '../../src/servers/zookeeper/connector/open-session.ts';
import { fourLetterWord } from '../../src/servers/zookeeper/four-letter-word.ts';
import { Ensemble, libraries, soon, until } from './support/zookeeper.ts';

/** Of sessions that a test has suspended or lost, ms. */
const short = 2000;

const ensemble = new Ensemble();
const another = new Ensemble();
let library: Library;
/** A client that nothing disturbs. */
let beside: ZooKeeper;

/** How a request fails: its code, and whether it was sent; 'ok' if it does not. */
function failure(request: Promise<unknown>): Promise<string> {
  return soon(
    request.then(
      () => 'ok',
      ({ code, sent }: ZooKeeperFailure) => `${code}${sent ? '' : ', not sent'}`,
    ),
    'the request ends',
  );
}

function statesOf(client: ZooKeeper): string[] {
  const states: string[] = [];
  client.onState((state) => states.push(state));
  return states;
}

/** The process does nothing for so long, ms; servers go on. */
function freeze(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

const cases: Readonly<Record<string, () => Promise<void>>> = {
  'makes nodes of each mode': async () => {
    await beside.create('/a', 'eins, 二', 'persistent');
    assert.equal(await beside.create('/a/e', '', 'ephemeral'), '/a/e');
    assert.equal(await beside.create('/a/s-', '', 'persistent-sequential'), '/a/s-0000000001');
    assert.equal(await beside.create('/a/s-', '', 'ephemeral-sequential'), '/a/s-0000000002');
    assert.deepEqual((await beside.children('/a')).sort(), ['e', 's-0000000001', 's-0000000002']);
    assert.equal((await beside.get('/a')).data, 'eins, 二');
    assert.equal((await beside.get('/a/e')).data, '');
  },

  'says what the server says of a node': async () => {
    await beside.create('/a', '', 'persistent');
    await beside.create('/a/e', 'x', 'ephemeral');
    const [parent, child] = [await beside.exists('/a'), await beside.exists('/a/e')];
    assert.ok(parent && child);
    assert.equal(parent.ephemeralOwner, '0x0');
    assert.equal(child.ephemeralOwner, beside.session);
    assert.ok(child.czxid > parent.czxid);
    assert.deepEqual([parent.numChildren, child.dataLength, child.version], [1, 1, 0]);
    assert.equal((await beside.set('/a/e', 'yy', 0)).version, 1);
    assert.deepEqual((await beside.get('/a/e')).stat, await beside.exists('/a/e'));
    assert.equal(await beside.exists('/b'), undefined);
  },

  'names errors as ZooKeeper does': async () => {
    await beside.create('/a', '', 'persistent');
    await beside.create('/a/e', '', 'ephemeral');
    assert.equal(await failure(beside.create('/a', '', 'persistent')), 'NodeExists');
    assert.equal(await failure(beside.create('/b/c', '', 'persistent')), 'NoNode');
    assert.equal(await failure(beside.create('/a/e/f', '', 'persistent')), 'NoChildrenForEphemerals');
    assert.equal(await failure(beside.delete('/a')), 'NotEmpty');
    assert.equal(await failure(beside.delete('/a/e', 7)), 'BadVersion');
    assert.equal(await failure(beside.set('/a', '', 7)), 'BadVersion');
    for (const request of [beside.delete('/b'), beside.get('/b'), beside.set('/b', ''), beside.children('/b')]) {
      assert.equal(await failure(request), 'NoNode');
    }
    assert.equal(await failure(beside.create('no slash', '', 'persistent')), 'BadArguments, not sent');
    assert.equal(beside.state, 'connected');
  },

  'asks the server to catch up with its leader, among other requests': async () => {
    await beside.create('/a', 'x', 'persistent');
    const [synced, read] = await Promise.all([beside.sync('/a'), beside.get('/a'), beside.sync('/nobody')]);
    assert.deepEqual([synced, read.data], [undefined, 'x']);
    assert.equal(await failure(beside.sync('no slash')), 'BadArguments, not sent');
    assert.equal((await beside.set('/a', 'y', 0)).version, 1);
    assert.equal(beside.state, 'connected');
  },

  'has a session that the server knows by the same name, with the timeout that it grants': async () => {
    const client = await ensemble.client(library, 100);
    assert.equal(client.sessionTimeout, 1000);
    assert.match(await fourLetterWord(ensemble.node.endpoint, 'cons', 5000), new RegExp(`sid=${client.session},`));
    assert.equal(client.library, library.name);
  },

  'calls a watch once, after the answer to what set it': async () => {
    const client = await ensemble.client(library);
    const told: (WatchEvent | string)[] = [];
    const watch = (event: WatchEvent): void => void told.push(event);
    await client.exists('/a', watch);
    await beside.create('/a', '', 'persistent');
    await until(() => told.length === 1, 'it is told of the creation');
    await client.get('/a', watch);
    await beside.set('/a', 'x');
    await until(() => told.length === 2, 'it is told of the data');
    await client.children('/a', watch);
    await beside.create('/a/b', '', 'persistent');
    await until(() => told.length === 3, 'it is told of the child');
    // It is sent together with what it waits for, so that the answer and the event may come in one piece.
    const asked = client.exists('/a/b', watch).then(() => told.push('answer'));
    const gone = client.delete('/a/b');
    await Promise.all([asked, gone]);
    await until(() => told.length === 5, 'it is told of the end');
    await beside.create('/a/b', '', 'persistent');
    await beside.set('/a', 'y');
    await client.children('/a');
    assert.deepEqual(told, [
      { type: 'NodeCreated', path: '/a' },
      { type: 'NodeDataChanged', path: '/a' },
      { type: 'NodeChildrenChanged', path: '/a' },
      'answer',
      { type: 'NodeDeleted', path: '/a/b' },
    ]);
  },

  'ends a request whose answer is held, and does not send it again': async () => {
    const { client, link } = await ensemble.linked(library, short);
    await beside.create('/a', '', 'persistent');
    link.hold('replies');
    const outcome = failure(client.create('/a/n-', '', 'persistent-sequential'));
    await until(async () => (await beside.children('/a')).length === 1, 'the server has it');
    assert.equal(await outcome, 'ConnectionLoss');
    assert.equal(client.state, 'suspended');
    link.flow();
    await until(() => client.state === 'connected', 'it is connected again');
    assert.deepEqual(await client.children('/a'), ['n-0000000000']);
  },

  'ends a request that is held, and does not send it again': async () => {
    const { client, link } = await ensemble.linked(library, short);
    await beside.create('/a', '', 'persistent');
    link.hold('requests');
    assert.equal(await failure(client.create('/a/n-', '', 'persistent-sequential')), 'ConnectionLoss');
    link.flow();
    await until(() => client.state === 'connected', 'it is connected again');
    assert.ok((await client.children('/a')).length <= 1);
  },

  'sends nothing while it is suspended': async () => {
    const { client, link } = await ensemble.linked(library);
    link.hold('requests');
    link.sever();
    await until(() => client.state === 'suspended', 'the broken connection is noticed');
    assert.equal(await failure(client.create('/a', '', 'persistent')), 'ConnectionLoss, not sent');
    link.flow();
    await until(() => client.state === 'connected', 'it is connected again');
    assert.equal(await client.exists('/a'), undefined);
  },

  'is in the same session after a broken connection, with its nodes and its watches': async () => {
    const { client, link } = await ensemble.linked(library);
    const { session } = client;
    const states = statesOf(client);
    await client.create('/e', '', 'ephemeral');
    await beside.create('/w', '', 'persistent');
    const told: string[] = [];
    await client.exists('/w', ({ type }) => told.push(type));
    const underWay = failure(client.get('/e'));
    link.sever();
    assert.match(await underWay, /^(ConnectionLoss|ok)$/);
    await until(() => states.includes('connected'), 'it is connected again');
    assert.deepEqual(states, ['suspended', 'connected']);
    assert.equal(client.session, session);
    assert.equal((await client.exists('/e'))?.ephemeralOwner, session);
    await beside.delete('/w');
    await until(() => told.length > 0, 'its watch tells');
    assert.deepEqual(told, ['NodeDeleted']);
  },

  'ends what is asked on a connection that has broken a moment ago, and is connected again': async () => {
    const { client, link } = await ensemble.linked(library, 6000);
    for (let i = 0; i < 5; i++) {
      await until(async () => (await failure(client.exists('/a'))) === 'ok', 'it is connected');
      // The client has read its answer and has begun to wait for more; it hears of the break when this is over.
      await afterwards();
      link.sever();
      const ended = await Promise.all(Array.from({ length: 5 }, () => failure(client.exists('/a'))));
      for (const how of ended) assert.match(how, /^ConnectionLoss/);
    }
  },

  'does not take what is left of a broken connection’s answer for the next one’s': async () => {
    await beside.create('/a', 'x'.repeat(1000), 'persistent');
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
    await until(() => states.includes('connected'), 'it is connected again', 5000);
    assert.equal((await client.get('/a')).stat.dataLength, 1000);
  },

  'stays connected on a slow link': async () => {
    const { client, link } = await ensemble.linked(library, 6000);
    const states = statesOf(client);
    link.delay(200);
    const began = performance.now();
    for (let i = 0; i < 5; i++) await client.exists('/a');
    assert.ok(performance.now() - began >= 5 * 400, 'it was not slow');
    assert.deepEqual(states, []);
  },

  'is suspended by silence, not lost, and comes back': async () => {
    const { client, link } = await ensemble.linked(library, short);
    const { session } = client;
    const states = statesOf(client);
    link.cut();
    const cut = performance.now();
    await until(() => states.length > 0, 'the silence is noticed');
    const after = performance.now() - cut;
    link.flow();
    await until(() => states.length > 1, 'it is connected again');
    assert.deepEqual(states, ['suspended', 'connected']);
    assert.ok(after <= short, `after ${after} ms`);
    assert.equal(client.session, session);
  },

  'is lost before the server ends its session, and then has another': async () => {
    const { client, link } = await ensemble.linked(library, short);
    const { session } = client;
    const said: string[] = [];
    client.onState((state) => said.push(state));
    await client.create('/e', '', 'ephemeral');
    await beside.exists('/e', () => said.push('gone'));
    link.cut();
    await until(() => said.includes('gone'), 'the server ends the session');
    assert.deepEqual(said, ['suspended', 'lost', 'gone']);
    assert.equal(await failure(client.exists('/e')), 'SessionExpired, not sent');
    assert.ok(client.validUntil <= performance.now());
    link.flow();
    await until(() => client.state === 'connected', 'it has another session');
    assert.notEqual(client.session, session);
    assert.equal(await client.exists('/e'), undefined);
    assert.deepEqual(said, ['suspended', 'lost', 'gone', 'connected']);
  },

  'knows of its loss as soon as it wakes up': async () => {
    const client = await ensemble.client(library, short);
    const { session } = client;
    const states = statesOf(client);
    await client.create('/e', '', 'ephemeral');
    const underWay = failure(client.exists('/e'));
    freeze(1.5 * short);
    assert.equal(client.state, 'lost');
    assert.deepEqual(states, ['lost']);
    assert.equal(await underWay, 'SessionExpired');
    await until(() => client.state === 'connected', 'it has another session');
    assert.notEqual(client.session, session);
  },

  'is told of its loss, when it wakes up, before anything else': async () => {
    const client = await ensemble.client(library, short);
    const said: string[] = [];
    client.onState((state) => said.push(state));
    await beside.create('/w', '', 'persistent');
    await client.exists('/w', () => said.push('watch'));
    const settled = Promise.allSettled([
      client.get('/w').finally(() => said.push('answer')),
      client.set('/w', 'x').finally(() => said.push('answer')),
    ]);
    freeze(1.5 * short);
    await settled;
    assert.deepEqual(said, ['lost', 'answer', 'answer']);
  },

  'is lost when a server does not know its session': async () => {
    // The other has done more, or a client that has seen later things would not be let in.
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
    await until(() => states.includes('connected'), 'it has another session', 10_000);
    assert.deepEqual(states, ['suspended', 'lost', 'connected']);
    assert.notEqual(client.session, session);
  },

  'leaves the sockets of others alone when it gives up its own': async () => {
    const { link } = await ensemble.linked(library, 1000);
    const echo = createServer((socket) => void socket.pipe(socket).on('error', () => {}));
    await new Promise<void>((resolve) => echo.listen(0, '127.0.0.1', resolve));
    const { port } = echo.address() as AddressInfo;
    link.cut();
    const end = performance.now() + 3 * short;
    // So many come and go that one of them gets the number of a socket which the client has just closed.
    const coming = async (): Promise<void> => {
      while (performance.now() < end) {
        const other = connect(port, '127.0.0.1');
        try {
          await soon(once(other, 'connect'), 'another connects', 5000);
          await pause(5);
          const heard = once(other, 'data');
          other.write('x');
          await soon(heard, 'the other hears its answer', 5000);
        } finally {
          other.destroy();
        }
      }
    };
    const came = await Promise.allSettled(Array.from({ length: 16 }, coming));
    link.flow();
    echo.close();
    assert.deepEqual(
      came.filter(({ status }) => status === 'rejected'),
      [],
    );
  },

  'gives up when nobody answers': async () => {
    const link = await Link.open('A>zookeeper', () => ensemble.node.endpoint);
    link.cut();
    assert.equal(await failure(openZooKeeper(`127.0.0.1:${link.port}`, 300, library)), 'ConnectionLoss');
    await link.close();
  },

  'ends its session when it is closed': async () => {
    const client = await ensemble.client(library);
    await client.create('/e', '', 'ephemeral');
    await client.close();
    await until(async () => (await beside.exists('/e')) === undefined, 'its node is gone', 5000);
    assert.equal(client.state, 'lost');
    assert.equal(await failure(client.exists('/e')), 'SessionExpired, not sent');
    await client.close();
  },
};

describe('a client of ZooKeeper', function () {
  this.timeout(40_000);

  before(() => Promise.all([ensemble.start(), another.start()]));
  after(() => Promise.all([ensemble.close(), another.close()]));
  afterEach(async () => {
    await ensemble.clear();
    await another.clear();
  });

  for (const [name, load] of Object.entries(libraries)) {
    describe(`by ${name}`, () => {
      beforeEach(async () => {
        library = await load();
        beside = await ensemble.client(library);
      });

      for (const [what, run] of Object.entries(cases)) it(what, run);
    });
  }
});
