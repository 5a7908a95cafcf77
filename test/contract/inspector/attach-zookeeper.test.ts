import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { appendFile, readFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { freePort } from '../../../src/common/platform/free-port.ts';
import { connectionUrl } from '../../../src/servers/core/connection-url.ts';
import { inBatches } from '../../../src/servers/core/sampler.ts';
import { ZooKeeperSession } from '../../../src/servers/zookeeper/connection.ts';
import { propertiesOf } from '../../../src/servers/zookeeper/executable.ts';
import { fourLetterWord } from '../../../src/servers/zookeeper/four-letter-word.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import {
  asRemote,
  assertConnects,
  assertReconnects,
  assertRefused,
  inspectOnce,
  limitation,
  type OwnServer,
  reader,
  readerPassword,
  startOwnServer,
  whileAttached,
} from '../../support/inspector/attached-server.ts';
import { untilSnapshot } from '../../support/inspector/sandbox.ts';

const [createSession, closeSession, create] = [-10, -11, 1];

/**
 * Returns the type of each record in ZooKeeper's transaction log. The file starts with a 16-byte header. Each record
 * consists of an 8-byte checksum, a 4-byte length, a body and an end marker. The type is at offset 28 in the body.
 */
async function loggedTransactionTypes({ folder }: OwnServer): Promise<number[]> {
  const log = await readFile(join(folder, 'data', 'version-2', 'log.1'));
  const types: number[] = [];
  for (let at = 16; log.readInt32BE(at + 8) > 0; at += 13 + log.readInt32BE(at + 8))
    types.push(log.readInt32BE(at + 40));
  return types;
}

async function restrictToReader(server: OwnServer, path: string): Promise<void> {
  const { createClient, ACL, Id, Permission } = (await import('node-zookeeper-client' as string)).default;
  const client = createClient(connectionUrl('zookeeper', server.endpoint));
  const digest = createHash('sha1').update(`reader:${readerPassword}`).digest('base64');
  client.connect();
  await promisify(client.setACL.bind(client))(
    path,
    [new ACL(Permission.READ, new Id('digest', `reader:${digest}`))],
    -1,
  ).finally(() => client.close());
}

describe('attaching to ZooKeeper', () => {
  let server: OwnServer;
  let application: ZooKeeperSession;
  let url: string;
  let tlsPort: number;

  async function queue(path: string, length: number): Promise<void> {
    await application.create(path, '', 'persistent');
    for (let i = 0; i < length; i += 1) await application.create(`${path}/lock-000000000${i}`, 'worker', 'ephemeral');
  }

  before(async () => {
    tlsPort = await freePort();
    server = await startOwnServer('zookeeper', async (args, { folder, cert, keyAndCert }) => {
      const settings = {
        secureClientPort: String(tlsPort),
        secureClientPortAddress: '127.0.0.1',
        serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
        'ssl.keyStore.location': keyAndCert,
        'ssl.trustStore.location': cert,
      };
      await appendFile(join(folder, 'zoo.cfg'), propertiesOf(settings));
      // Debian's ZooKeeper leaves this part of Netty off its class path.
      return args.map((arg, i) => (args[i - 1] === '-cp' ? `${arg}${delimiter}/usr/share/java/netty-codec.jar` : arg));
    });
    url = `zookeeper://${server.address}`;
    application = await ZooKeeperSession.open(server.endpoint, 30_000);
    for (const path of ['/app', '/private']) {
      await application.create(path, '', 'persistent');
      await queue(`${path}/order`, 3);
    }
    await restrictToReader(server, '/private');
  });
  after(async () => {
    await application?.close();
    await server?.close();
  });

  it('tracks a queue under a chroot', () =>
    whileAttached(`${url}/app`, async (session) => {
      assert.deepEqual(
        session.inspector.snapshot().locks.map(({ name, waiters }) => [name, waiters.length]),
        [['/order', 2]],
      );
      await application.remove('/app/order/lock-0000000000');
      await untilSnapshot(session, ({ locks }) => locks[0]?.waiters.length === 1);
    }));

  it('adds only its own session to the transaction log', async () => {
    const before = await loggedTransactionTypes(server);
    assert.ok(before.includes(create));
    await whileAttached(url, (session) => session.refresh());
    const added = (await loggedTransactionTypes(server)).slice(before.length);
    assert.deepEqual(
      added.filter((type) => type !== closeSession),
      [createSession],
    );
  });

  it('reads protected nodes with digest authentication, and reports them as hidden without it', async () => {
    assert.equal((await inspectOnce(`zk://${reader}@${server.address}/private`)).locks.length, 1);
    assert.match(limitation(await inspectOnce(url), 'partial-privileges'), /hides \/private/);
    await assertRefused(`zk://reader:hunter2@${server.address}/private`, 'access-denied');
    await assertRefused(`zk://reader@${server.address}`, 'access-denied');
    await assertRefused(`${url}/missing`, 'unknown-database');
  });

  it('skips a host that is not a working ZooKeeper', async () => {
    const broken = createServer((socket) =>
      socket
        .on('error', () => {})
        .resume()
        .end(Buffer.alloc(8)),
    ).listen(0, '127.0.0.1');
    await once(broken, 'listening');
    await assertConnects(`zk://127.0.0.1:${(broken.address() as AddressInfo).port},${server.address}`).finally(() =>
      broken.close(),
    );
  });

  it('verifies TLS and explains its failures', async () => {
    // The JVM loads its TLS classes during the first handshake, which can exceed the connection timeout on a busy machine.
    const pem = await readFile(server.keyAndCert, 'utf8');
    await fourLetterWord(
      { host: '127.0.0.1', port: tlsPort, tls: { verify: 'nothing', cert: pem, key: pem } },
      'srvr',
      40_000,
    );
    const secure = `zk://127.0.0.1:${tlsPort}`;
    const identity = `sslcert=${server.cert}&sslkey=${server.key}`;
    await assertConnects(`${secure}?sslrootcert=${server.cert}&${identity}`);
    await assertRefused(`${secure}?${identity}`, 'untrusted-certificate');
    await assertRefused(`${secure}?sslrootcert=${server.cert}`, 'client-certificate');
    await assertRefused(secure, 'tls-mismatch', /requires TLS/);
    await assertRefused(`${url}?sslmode=verify-full`, 'tls-mismatch', /sslmode=disable/);
    await assertConnects(asRemote(url));
    const login = asRemote(`zk://reader:hunter2@${server.address}`);
    await assertRefused(login, 'tls-mismatch', /sslmode=disable/);
    await assertConnects(`${login}?sslmode=disable`);
  });

  it('walks a large tree gradually, or completely with --once', async () => {
    await application.create('/wide', '', 'persistent');
    await inBatches([...Array(520).keys()], (i) => application.create(`/wide/${i}`, '', 'persistent'));
    await queue('/wide/7/job', 1);
    const first = await inspectOnce(`${url}/wide`, { once: false });
    assert.deepEqual(first.locks, []);
    assert.match(limitation(first, 'slow-scan'), /gradually/);
    assert.equal((await inspectOnce(`${url}/wide`)).locks[0]?.name, '/7/job');
  });

  itInFullSuite('reconnects after a hang', () => assertReconnects(server, url, 'hang'));
  itInFullSuite('reconnects after a crash', () => assertReconnects(server, url, 'crash'));
});
