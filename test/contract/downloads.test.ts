/**
 * Tests JAR downloads through local proxies and mirrors on each supported Node version. The download code is bundled in
 * the same way as it is for `dlab`.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import * as http from 'node:http';
import * as https from 'node:https';
import * as net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { root } from '../../scripts/setup/project-paths.ts';
import { nodeExecutable, nodeVersions } from '../support/node-versions.ts';

const run = promisify(execFile);
const jar = Buffer.alloc(3_000_000, 'classes');
const basic = (credentials: string): string => `Basic ${Buffer.from(credentials).toString('base64')}`;
const portOf = (server: net.Server): number => (server.address() as net.AddressInfo).port;

describe('downloads', function () {
  this.timeout(300_000);
  let cwd: string;
  let proxied: string[];
  let authorizations: (string | undefined)[];

  const serve: http.RequestListener = ({ url = '', headers }, response) => {
    authorizations.push(headers.authorization ?? headers['proxy-authorization']);
    if (url.endsWith('moved.jar')) response.writeHead(302, { location: `http://cdn.test:${portOf(plain)}/a.jar` });
    if (url.endsWith('away.jar')) response.writeHead(302, { location: `http://cdn.test:${portOf(plain)}/denied.jar` });
    if (url.endsWith('loop.jar')) response.writeHead(302, { location: 'loop.jar' });
    if (url.endsWith('denied.jar')) response.writeHead(401);
    response.end(jar);
  };
  const plain = http.createServer(serve);
  const secure = https.createServer(serve);
  const tunnel = (socket: Duplex): void => {
    const upstream = net.connect(portOf(secure), '127.0.0.1').on('error', () => socket.end());
    socket.on('error', () => upstream.destroy());
    socket.pipe(upstream).pipe(socket);
  };
  const proxy = http.createServer((request, response) => {
    proxied.push('GET');
    serve(request, response);
  });
  proxy.on('connect', ({ headers }, socket) => {
    proxied.push('CONNECT');
    socket.on('error', () => {});
    if (headers['proxy-authorization'] !== basic('me:s3cret@1')) return void socket.end('HTTP/1.1 407 Denied\r\n\r\n');
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    tunnel(socket);
  });
  const socks = net.createServer(async (socket) => {
    proxied.push('SOCKS');
    for (const reply of ['0500', '05000001000000000000']) {
      await once(socket, 'data');
      socket.write(reply, 'hex');
    }
    tunnel(socket);
  });
  const silent = net.createServer((socket) => socket.on('error', () => {}).resume());
  const servers = [plain, secure, proxy, socks, silent];
  const proxyUrl = (password = 's3cret%401'): string => `http://me:${password}@127.0.0.1:${portOf(proxy)}`;

  before(async () => {
    cwd = await mkdtemp(join(tmpdir(), 'dlab-downloads-'));
    const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=DNS:repo.mirror.test';
    await run('openssl', [...request.split(' '), '-keyout', 'key.pem', '-out', 'cert.pem'], { cwd });
    secure.setSecureContext({ key: await readFile(join(cwd, 'key.pem')), cert: await readFile(join(cwd, 'cert.pem')) });
    for (const server of servers) await once(server.listen(0, '127.0.0.1'), 'listening');
    await build({
      absWorkingDir: root,
      entryPoints: ['test/support/servers/download-driver.ts'],
      inject: ['src/common/platform/node/install-polyfills.ts'],
      banner: { js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);" },
      bundle: true,
      splitting: true,
      format: 'esm',
      platform: 'node',
      outdir: cwd,
      outExtension: { '.js': '.mjs' },
    });
  });
  beforeEach(() => {
    proxied = [];
    authorizations = [];
  });
  after(async () => {
    for (const server of servers) server.close();
    await rm(cwd, { recursive: true });
  });

  for (const version of nodeVersions) {
    describe(`on Node ${version}`, () => {
      async function download(variables: NodeJS.ProcessEnv, cancelAfter?: Promise<unknown>): Promise<string> {
        const env = {
          DIGEST: createHash('sha256').update(jar).digest('hex'),
          DISTRIBUTED_LAB_MAVEN: `https://user:s3cret%2F2@repo.mirror.test:${portOf(secure)}/maven`,
          NODE_EXTRA_CA_CERTS: join(cwd, 'cert.pem'),
          ...variables,
        };
        const running = run(await nodeExecutable(version), ['download-driver.mjs'], { cwd, env, timeout: 120_000 });
        void cancelAfter?.then(() => running.child.kill('SIGINT'));
        const { stdout, stderr } = await running;
        assert.doesNotMatch(stdout + stderr, /s3cret/);
        return stdout.trim();
      }

      it("use HTTPS_PROXY, HTTP_PROXY, a SOCKS proxy and the editor's proxy", async () => {
        for (const env of [
          { HTTPS_PROXY: proxyUrl() },
          { http_proxy: `127.0.0.1:${portOf(proxy)}`, DISTRIBUTED_LAB_MAVEN: `http://mirror.test:${portOf(plain)}` },
          { https_proxy: `socks5h://127.0.0.1:${portOf(socks)}` },
          { https_proxy: proxyUrl('wrong'), EDITOR_PROXY: proxyUrl() },
        ])
          assert.equal(await download(env), 'ok', proxied.join());
        assert.deepEqual(proxied, ['CONNECT', 'GET', 'SOCKS', 'CONNECT']);
      });

      it('bypass the proxy for NO_PROXY and the loopback, as requests to lab servers do', async () => {
        const local = `http://127.0.0.1:${portOf(plain)}`;
        const proxies = { HTTP_PROXY: proxyUrl(), HTTPS_PROXY: proxyUrl(), NODE_USE_ENV_PROXY: '1' };
        for (const env of [{ NO_PROXY: 'mirror.test' }, { DISTRIBUTED_LAB_MAVEN: local }, { LAB_SERVER: local }])
          assert.equal(await download({ ...proxies, ...env }), 'ok');
        assert.deepEqual(proxied, []);
      });

      it("send neither the mirror's nor the proxy's credentials to the target of a redirect", async () => {
        assert.equal(await download({ JAR: 'moved.jar', HTTPS_PROXY: proxyUrl() }), 'ok');
        assert.deepEqual(authorizations, [basic('user:s3cret/2'), undefined]);
      });

      it('report the cause of a failure without revealing a password', async () => {
        for (const [env, cause] of [
          [{ JAR: 'denied.jar' }, /401.*credentials/],
          [{ JAR: 'away.jar' }, /redirected to http:\/\/cdn\.test.*401/],
          [{ JAR: 'loop.jar', HTTPS_PROXY: proxyUrl() }, /10 redirects/],
          [{ DIGEST: 'other' }, /Checksum mismatch/],
          [{ NODE_EXTRA_CA_CERTS: undefined, HTTPS_PROXY: proxyUrl() }, /certificate.*NODE_EXTRA_CA_CERTS/],
          [{ HTTPS_PROXY: proxyUrl('s3cret') }, /through the proxy.*407/],
          [{ HTTPS_PROXY: proxyUrl('s3cret#') }, /HTTPS_PROXY.* not valid/],
          [{ DISTRIBUTED_LAB_MAVEN: `http://user:${portOf(plain)}/s3cret@mirror.test` }, /MAVEN is not valid/],
        ] as const)
          assert.match(await download(env), cause);
      });

      it('can be canceled while the proxy is unresponsive', async () => {
        const env = { HTTPS_PROXY: `http://127.0.0.1:${portOf(silent)}` };
        assert.match(await download(env, once(silent, 'connection')), /cancelled/);
      });
    });
  }
});
