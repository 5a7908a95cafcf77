import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { appendFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { Redis } from 'ioredis';
import { freePort } from '../../../src/common/platform/free-port.ts';
import type { Snapshot } from '../../../src/common/protocol/inspector/records.ts';
import { Inspector } from '../../../src/inspector/inspector.ts';
import { monitorServer } from '../../../src/inspector/server-monitor.ts';
import { connectionUrl } from '../../../src/servers/core/connection-url.ts';
import { connectRedis } from '../../../src/servers/redis/connection.ts';
import { ReadCommands, samplerAcl } from '../../../src/servers/redis/sampler-commands.ts';
import { ServerLoad } from '../../../src/servers/redis/sampler-load.ts';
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

const token = crypto.randomUUID();
const names = ({ locks }: Snapshot): string[] => locks.map(({ name }) => name).sort();

describe('attaching to Redis', () => {
  let server: OwnServer;
  let admin: Redis;
  let url: string;
  let tlsPort: number;
  const allow = (...rules: string[]): Promise<unknown> =>
    admin.call('ACL', 'SETUSER', 'reader', 'reset', 'on', `>${readerPassword}`, ...rules);

  before(async () => {
    tlsPort = await freePort();
    server = await startOwnServer('redis', (args, { cert, key }) => [
      ...args,
      ...['--tls-port', String(tlsPort), '--tls-cert-file', cert, '--tls-key-file', key, '--tls-ca-cert-file', cert],
      ...['--enable-debug-command', 'yes', '--bind', '127.0.0.1', '-::1'],
    ]);
    url = `redis://${reader}@${server.address}`;
  });
  beforeEach(async () => {
    admin = await connectRedis(server.endpoint, true);
    await allow(...samplerAcl);
    await admin.multi().flushall().set('lock:order', token, 'EX', 300).set('page:1', 'cached', 'EX', 300).exec();
    await admin.multi().hset('stock', `${token}:1`, 1).expire('stock', 300).exec();
  });
  afterEach(() => admin.disconnect());
  after(() => server?.close());

  it('tracks locks with the documented ACL', () =>
    whileAttached(url, async (session) => {
      const first = session.inspector.snapshot();
      assert.deepEqual(names(first), ['lock:order', 'stock']);
      assert.equal(first.locks.find(({ kind }) => kind === 'string')?.holders[0]?.token, token);
      assert.equal(limitation(first, 'partial-privileges'), '');
      assert.match(limitation(first, 'sampling'), /500 ms/);
      await admin.del('lock:order');
      await admin.subscribe('redisson_lock__channel:{stock}');
      await untilSnapshot(session, ({ locks }) => locks.length === 1 && locks[0]?.waiters.length === 1);
    }));

  it('sends only reads according to MONITOR, and transfers no large value', async () => {
    const large = 'x'.repeat(1_000_000);
    await admin.multi().set('lock:large', large).hset('lock:hash', 'f', large).zadd('lock:set', 1, large).exec();
    await admin.zadd('semaphore:a', Date.now(), token);
    await admin.config('RESETSTAT');
    const monitor = await admin.monitor();
    const commands = new Set<string>();
    const { promise: logged, resolve } = Promise.withResolvers<void>();
    monitor.on('monitor', (_time: string, [name = '', first]: string[]) => {
      if (name === 'echo') resolve();
      else commands.add(['memory', 'pubsub'].includes(name) ? `${name} ${first}` : name);
    });
    try {
      await whileAttached(connectionUrl('redis', server.endpoint), (session) => session.refresh());
      await admin.echo('end');
      await logged;
    } finally {
      monitor.disconnect();
    }
    assert.equal(
      [...commands].sort().join(),
      'auth,getrange,hgetall,hlen,info,memory usage,ping,pttl,pubsub numsub,scan,type,zcard,zrange',
    );
    // MONITOR does not show administrative commands, so look for those commands in INFO commandstats.
    assert.doesNotMatch(await admin.info('commandstats'), /cmdstat_(config\|[gs]et|acl|client|debug)/);
    assert.ok(Number(/total_net_output_bytes:(\d+)/.exec(await admin.info('stats'))?.[1]) < large.length);
  });

  it('works with fewer privileges and names the missing rules', async () => {
    await allow('~stock', '+@read', '-memory');
    const snapshot = await inspectOnce(url);
    assert.deepEqual(names(snapshot), ['stock']);
    assert.match(
      limitation(snapshot, 'partial-privileges'),
      /SETUSER reader ~\* \+info \+memory\|usage \+pubsub\|numsub$/,
    );
  });

  it('finds a short lease under any name in a small database', async () => {
    await admin.set('order:7', token, 'EX', 60);
    assert.deepEqual(names(await inspectOnce(url)), ['lock:order', 'order:7', 'stock']);
  });

  it('finds a lock whose name is not UTF-8', async () => {
    await admin.set(Buffer.from('\xac\xed\x00\x05t\x00\x09lock:java', 'latin1'), token, 'EX', 300);
    assert.ok(names(await inspectOnce(url)).some((name) => name.endsWith('lock:java')));
  });

  it('scans a large database gradually, or completely with --once', async () => {
    await admin.call('DEBUG', 'POPULATE', 50_000);
    // Deny the INFO command to keep the scan throttled. Otherwise, a fast machine could finish the scan within one
    // sample.
    await allow(...samplerAcl, '-info');
    assert.match(limitation(await inspectOnce(url, { once: false }), 'slow-scan'), /about \d+ s/);
    assert.match(limitation(await inspectOnce(url, { scanLimitMs: 0 }), 'incomplete-scan'), /did not finish/);
    await allow(...samplerAcl);
    const complete = await inspectOnce(url);
    assert.deepEqual(names(complete), ['lock:order', 'stock']);
    assert.equal(limitation(complete, 'incomplete-scan'), '');
  });

  it('throttles the scan with --once unless the server is known to be idle', async () => {
    await admin.call('DEBUG', 'POPULATE', 50_000);
    await allow(...samplerAcl, '-info');
    assert.match(limitation(await inspectOnce(url, { scanLimitMs: 1500 }), 'incomplete-scan'), /did not finish/);
  });

  it('warns about a lock without expiry that is found late in a --once scan', async () => {
    await admin.call('DEBUG', 'POPULATE', 25_000);
    await allow(...samplerAcl, '-info');
    await admin.mset(Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`lock:forever:${i}`, token])));
    const { warnings } = await inspectOnce(url, { scanLimitMs: 50_000 });
    assert.equal(
      warnings.reduce((sum, { count }) => sum + count, 0),
      20,
    );
  });

  it('counts CPU time between samples as load', async () => {
    const [load, commands] = [new ServerLoad(), new ReadCommands(admin)];
    await load.beginPause(commands);
    await admin.blpop('absent', 0.5);
    await load.endPause(commands);
    assert.ok(load.idleness > 0);
    await load.beginPause(commands);
    // Call `endPause` without waiting for DEBUG POPULATE to return, so that the measured load does not depend on the
    // machine's speed.
    await Promise.all([admin.call('DEBUG', 'POPULATE', 300_000), load.endPause(commands)]);
    assert.equal(load.idleness, 0);
  });

  it("reads the URL's database when attached, and all databases in the sandbox", async () => {
    await admin.move('stock', 3);
    const attached = await inspectOnce(`${url}/3`);
    assert.deepEqual(names(attached), ['stock']);
    assert.match(limitation(attached, 'other-databases'), /with keys: 0\./);
    const inspector = new Inspector({
      mode: 'sandbox',
      runtime: 'processes',
      patterns: { lockKeys: ['lock:*'], ignoreKeys: [] },
    });
    const redis = { id: 'redis', kind: 'redis' } as const;
    inspector.addServer({ ...redis, address: server.address });
    const monitor = await monitorServer(
      inspector,
      { ...redis, endpoint: () => server.endpoint },
      new AbortController().signal,
    );
    await untilSnapshot({ inspector }, ({ locks }) => locks.length === 2)
      .finally(() => monitor.close())
      .finally(() => inspector.close());
  });

  it('adds and removes servers without disturbing the others', () =>
    whileAttached(url, async ({ inspector, add, remove }) => {
      const { signal } = new AbortController();
      await assert.rejects(add(`redis://${server.address}`, signal), { code: 'access-denied' });
      await assert.rejects(add(url, AbortSignal.abort()), { name: 'AbortError' });
      assert.equal(await add(`${url}/1`, signal), 'redis-2');
      await remove('redis');
      assert.deepEqual(
        inspector.snapshot().servers.map(({ id }) => id),
        ['redis-2'],
      );
    }));

  it('builds a URL that redis-cli accepts', async () => {
    const { stdout } = await promisify(execFile)('redis-cli', [
      '-u',
      connectionUrl('redis', server.endpoint),
      'GET',
      'lock:order',
    ]);
    assert.equal(stdout.trim(), token);
  });

  it('reads REDISCLI_AUTH', () =>
    assertConnects(`redis://reader:@${server.address}`, { environment: { REDISCLI_AUTH: readerPassword } }));

  it('explains login, database and privilege errors', async () => {
    await assertRefused(`redis://${server.address}`, 'access-denied', /requires.*REDISCLI_AUTH/);
    await assertRefused(`redis://reader:hunter2@${server.address}`, 'access-denied', /rejected/);
    await assertRefused(`${url}/99`, 'unknown-database');
    await allow('+ping');
    await assertRefused(url, 'missing-privilege', /ACL SETUSER reader .*\+scan/);
  });

  it('verifies TLS and explains its failures', async () => {
    const secure = `rediss://${reader}@127.0.0.1:${tlsPort}`;
    const identity = `sslcert=${server.cert}&sslkey=${server.key}`;
    const trusted = `${secure}?sslrootcert=${server.cert}&${identity}`;
    await assertConnects(trusted);
    await assertRefused(`${secure}?${identity}`, 'untrusted-certificate', /sslrootcert/);
    await assertRefused(trusted.replace('127.0.0.1', 'localhost'), 'untrusted-certificate', /another host/);
    await assertRefused(`${secure}?sslrootcert=${server.cert}`, 'client-certificate');
    await assertRefused(`${secure}?sslrootcert=${server.folder}`, 'bad-certificate-file');
    await assertRefused(`${secure}?sslcert=${server.cert}&sslkey=${server.cert}`, 'bad-certificate-file');
    await assertRefused(secure.replace('rediss', 'redis'), 'tls-mismatch', /rediss:/);
  });

  it('sends a password to a remote server only over verified TLS, unless the URL opts out', async () => {
    await assertRefused(asRemote(`redis://${reader}@127.0.0.1:${tlsPort}`), 'untrusted-certificate');
    await assertConnects(`${asRemote(url)}?sslmode=disable`);
    await assertRefused(asRemote(`redis://${server.address}`), 'access-denied');
    const environment = { REDISCLI_AUTH: readerPassword };
    await assert.rejects(inspectOnce(asRemote(`redis://reader:@${server.address}`), { environment }), {
      code: 'tls-mismatch',
    });
  });

  itInFullSuite('protects the password of a remote primary that a local Sentinel announces', async () => {
    const sentinel = await startOwnServer('redis', async ([file, ...args]) => {
      const hostNames = 'sentinel resolve-hostnames yes\nsentinel announce-hostnames yes';
      await appendFile(file, `\n${hostNames}\nsentinel monitor shop ${asRemote(server.address).replace(':', ' ')} 1\n`);
      return [file, ...args, '--sentinel'];
    });
    try {
      const local = `${connectionUrl('redis', sentinel.endpoint)}?primaryUser=reader&primaryPassword=${encodeURIComponent(readerPassword)}`;
      const primaryOf = async (url: string) => (await inspectOnce(url, { followPrimaries: true })).servers[1];
      assert.equal((await primaryOf(local))?.error?.code, 'tls-mismatch');
      assert.equal((await primaryOf(`${local}&sslmode=disable`))?.state, 'connected');
    } finally {
      await sentinel.close();
    }
  });

  it('reports that a cluster node shows only its own keys', async () => {
    const busPort = String(await freePort());
    const node = await startOwnServer('redis', (args) => [
      ...args,
      '--cluster-enabled',
      'yes',
      '--cluster-port',
      busPort,
    ]);
    const snapshot = await inspectOnce(connectionUrl('redis', node.endpoint)).finally(() => node.close());
    assert.match(limitation(snapshot, 'cluster-node'), /every primary/);
  });

  itInFullSuite('connects over IPv6', () => assertConnects(url.replace('127.0.0.1', '[::1]')));
  itInFullSuite('explains TLS on a plain port', () => assertRefused(url.replace('redis', 'rediss'), 'tls-mismatch'));
  it('reconnects after a hang', () => assertReconnects(server, url, 'hang'));
  it('reconnects after a crash', () => assertReconnects(server, connectionUrl('redis', server.endpoint), 'crash'));
});
