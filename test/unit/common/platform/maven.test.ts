import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fetchJars } from '../../../../src/common/platform/downloads/maven.ts';

const digest = createHash('sha256').update('classes').digest('hex');
const never = new AbortController().signal;

describe('downloading JARs from a mirror', () => {
  const { env } = process;
  const mirror = createServer(({ url }, response) => {
    if (url !== '/silent.jar') response.writeHead(url === '/gone.jar' ? 404 : 200).end('classes');
  });
  let folder: string;

  beforeEach(async () => {
    await once(mirror.listen(0, '127.0.0.1'), 'listening');
    process.env = { ...env, DISTRIBUTED_LAB_MAVEN: `http://127.0.0.1:${(mirror.address() as AddressInfo).port}/` };
    folder = mkdtempSync(join(tmpdir(), 'dlab-jars-'));
  });
  afterEach(async () => {
    process.env = env;
    mirror.closeAllConnections();
    await once(mirror.close(), 'close');
    rmSync(folder, { recursive: true });
  });

  it('reports progress, starting at zero', async () => {
    const progress: number[] = [];
    await fetchJars({ 'a/a.jar': digest, 'b/b.jar': digest }, folder, never, (fraction) => progress.push(fraction));
    assert.deepEqual(progress, [0, 0.5, 1]);
    assert.equal(readFileSync(join(folder, 'b.jar'), 'utf8'), 'classes');
  });

  it('leaves no files after a checksum mismatch, a 404 or a cancellation', async () => {
    await assert.rejects(fetchJars({ 'a.jar': 'another' }, folder, never), { code: 'not-fetched' });
    await assert.rejects(fetchJars({ 'gone.jar': digest }, folder, never), { message: /404/ });
    const cancel = new AbortController();
    mirror.once('request', () => cancel.abort(new Error('cancelled')));
    await assert.rejects(fetchJars({ 'silent.jar': digest }, folder, cancel.signal), { message: 'cancelled' });
    assert.deepEqual(readdirSync(folder), []);
  });
});
