/** A download that fails while `npm test` installs its prerequisites must not hold back the suites. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, readdir, rm, symlink } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installPrerequisites } from '../../scripts/tests/prerequisites.ts';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { withEnvironment } from '../support/with-environment.ts';

describe('the prerequisites of the test suites', () => {
  it('report each JAR server that cannot be downloaded, and still provide the other servers', async () => {
    const cache = await mkdtemp(join(tmpdir(), 'distributed-lab-no-jars-'));
    const mirror = createServer((_request, response) => response.writeHead(404).end());
    await once(mirror.listen(0, '127.0.0.1'), 'listening');
    try {
      for (const name of await readdir(cacheFolder()))
        if (name !== 'jars') await symlink(join(cacheFolder(), name), join(cache, name));
      const DISTRIBUTED_LAB_MAVEN = `http://127.0.0.1:${(mirror.address() as AddressInfo).port}`;
      const reported = new Map<string, string>();

      await withEnvironment({ DISTRIBUTED_LAB_CACHE: cache, DISTRIBUTED_LAB_MAVEN }, async () => {
        await installPrerequisites(new Set(['servers']), (name, why) => reported.set(name, why)).get('servers');
      });

      assert.deepEqual([...reported.keys()].sort(), ['Eureka', 'RocketMQ']);
      for (const why of reported.values()) assert.match(why, /404/);
    } finally {
      mirror.close();
      await rm(cache, { recursive: true, force: true });
    }
  });
});
