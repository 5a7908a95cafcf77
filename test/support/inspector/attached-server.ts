/**
 * Starts servers with TLS and logging, to resemble the servers that a user might run. Also provides helpers that attach
 * the Inspector to those servers.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chown, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inspect, promisify } from 'node:util';
import { parseServerUrl } from '../../../src/common/inspector/server-url.ts';
import { freePort } from '../../../src/common/platform/free-port.ts';
import { removeFolder, temporaryFolder } from '../../../src/common/platform/processes/owned-resources.ts';
import type { InspectedKind, Snapshot } from '../../../src/common/protocol/inspector/records.ts';
import { HumanError } from '../../../src/common/text/errors.ts';
import { type AttachOptions, type AttachSession, attach } from '../../../src/inspector/attach.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { servers } from '../../../src/servers/registry.ts';
import { ServerProcess } from '../../../src/servers/runtimes/processes/server-process.ts';
import { untilSnapshot } from './sandbox.ts';

/** The password for the restricted accounts. It deliberately contains the characters that must be escaped in a URL. */
export const readerPassword = `p@:/?#%&${crypto.randomUUID()}`;
export const reader = `reader:${encodeURIComponent(readerPassword)}`;

/** Spells the loopback address in a way that the Inspector treats as a remote host. */
export const asRemote = (url: string): string => url.replace('127.0.0.1', '127.1');

export interface ServerFiles {
  readonly folder: string;
  /**
   * Path to a self-signed certificate that is valid only for 127.0.0.1. The same file serves as the CA certificate, the
   * server certificate and the client certificate.
   */
  readonly cert: string;
  readonly key: string;
  readonly keyAndCert: string;
}

export interface OwnServer extends ServerFiles {
  readonly endpoint: Endpoint;
  readonly address: string;
  readonly log: string[];
  process: ServerProcess;
  start(): Promise<void>;
  close(): Promise<void>;
}

export async function createCertificate(folder: string): Promise<ServerFiles> {
  const [cert, key, keyAndCert] = [join(folder, 'cert.pem'), join(folder, 'key.pem'), join(folder, 'both.pem')];
  const request = 'req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=test -addext subjectAltName=IP:127.0.0.1';
  await promisify(execFile)('openssl', [...request.split(' '), '-keyout', key, '-out', cert]);
  await writeFile(keyAndCert, [await readFile(key), await readFile(cert)], { mode: 0o600 });
  return { folder, cert, key, keyAndCert };
}

/**
 * Starts a server with a custom configuration.
 * @param configure a callback that receives the server's default arguments and returns the arguments to use
 */
export async function startOwnServer(
  kind: InspectedKind,
  configure: (args: readonly string[], files: ServerFiles) => readonly string[] | Promise<readonly string[]>,
): Promise<OwnServer> {
  const { executable: program, admin: service } = servers[kind];
  const folder = await temporaryFolder(kind);
  const usual = await program.prepare(folder, await freePort(), crypto.randomUUID(), AbortSignal.timeout(120_000));
  const files = await createCertificate(folder);
  const { endpoint } = usual;
  const owner = await stat(folder);
  await chown(files.key, usual.account?.uid ?? owner.uid, usual.account?.gid ?? owner.gid);
  const launch = { ...usual, args: await configure(usual.args, files) };
  const log: string[] = [];
  const run = async (): Promise<ServerProcess> => {
    const started = await ServerProcess.start(launch, folder, (line) => log.push(line));
    await service.ready(endpoint, AbortSignal.timeout(55_000)).catch(async (cause: unknown) => {
      await started.kill();
      throw new Error(started.lastLines, { cause });
    });
    return started;
  };
  const server: OwnServer = {
    ...files,
    endpoint,
    address: `${endpoint.host}:${endpoint.port}`,
    log,
    process: await run(),
    async start() {
      server.process = await run();
    },
    async close() {
      await server.process.kill();
      await removeFolder(folder);
    },
  };
  return server;
}

export async function whileAttached<T>(
  url: string,
  use: (session: AttachSession) => Promise<T>,
  options: Partial<AttachOptions> = {},
): Promise<T> {
  const patterns = { lockKeys: [], ignoreKeys: [] };
  const session = await attach({
    urls: [url],
    patterns,
    signal: new AbortController().signal,
    environment: {},
    ...options,
  });
  return use(session).finally(() => session.close());
}

export function inspectOnce(url: string, options: Partial<AttachOptions> = {}): Promise<Snapshot> {
  return whileAttached(url, async ({ inspector }) => inspector.snapshot(), { once: true, ...options });
}

/** Returns the English text of the first server's limitation with this code, or '' if there is none. */
export function limitation({ servers: [server] }: Snapshot, code: string): string {
  return server?.limitations.find((each) => each.code === code)?.text.en ?? '';
}

export async function assertConnects(url: string, options: Partial<AttachOptions> = {}): Promise<void> {
  const [server] = (await inspectOnce(url, options)).servers;
  assert.equal(server?.state, 'connected');
  assert.match(server.version, /^\d+\.\d+/);
}

/** Asserts that the Inspector fails to attach. The error must suggest a next step and must not reveal the password. */
export async function assertRefused(url: string, code: string, message = /./): Promise<void> {
  await assert.rejects(inspectOnce(url), (error: unknown) => {
    assert.ok(error instanceof HumanError && error.next, inspect(error));
    assert.equal(error.code, code, error.message);
    assert.match(error.message, message);
    assert.ok(!inspect(error, { depth: null }).includes(parseServerUrl(url).password ?? readerPassword));
    return true;
  });
}

export function assertReconnects(server: OwnServer, url: string, outage: 'crash' | 'hang'): Promise<void> {
  return whileAttached(url, async (session) => {
    await (outage === 'crash' ? server.process.kill() : server.process.pause());
    try {
      const { error } =
        (await untilSnapshot(session, (now) => now.servers[0]?.state === 'reconnecting')).servers[0] ?? {};
      assert.equal(error?.code, 'unreachable', error?.text.en);
      await assertRefused(url, 'unreachable');
    } finally {
      await (outage === 'crash' ? server.start() : server.process.resume());
    }
    const recovered = await untilSnapshot(session, (now) => now.servers[0]?.state === 'connected');
    assert.equal(recovered.servers[0]?.error, undefined);
  });
}
