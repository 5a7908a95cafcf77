/**
 * On macOS, Postgres exits if the environment has no valid locale. This test simulates that behavior by wrapping
 * `postgres` and `initdb` in shell scripts.
 */
import assert from 'node:assert/strict';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { postgresExecutable } from '../../src/servers/postgres/executable.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { withEnvironment } from '../support/with-environment.ts';
import { processesRuntime, startOptions, uniqueId } from './support/runtimes.ts';
import { postgres } from './support/server-operations.ts';

describe('Postgres without a valid locale in the environment', () => {
  let folder: string;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-locale-'));
    await chmod(folder, 0o755);
    const installed = dirname((await postgresExecutable.find()).path);
    for (const name of ['postgres', 'initdb']) {
      const script = `#!/bin/sh\n[ "$1" = --version ] || [ "$LC_ALL" = C ] || exit 1\nexec "${join(installed, name)}" "$@"\n`;
      await writeFile(join(folder, name), script, { mode: 0o755 });
    }
  });
  after(() => rm(folder, { recursive: true, force: true }));

  it('initializes its data directory, starts, and stores UTF-8 text', () => {
    const PATH = `${folder}:${process.env.PATH}`;
    return withEnvironment(
      { PATH, LANG: '', LC_ALL: 'zz_ZZ', DISTRIBUTED_LAB_CACHE: join(folder, 'cache') },
      async () => {
        const testRuntime = processesRuntime();
        try {
          const { endpoint } = await testRuntime.runtime.start(uniqueId('postgres'), 'postgres', startOptions());
          const { rows } = await postgres(endpoint, async (client) => {
            await client.query('CREATE TABLE 订单 (状态 varchar(4))');
            return client.query('INSERT INTO 订单 VALUES ($1) RETURNING 状态, length(状态)', ['已发货📦']);
          });
          assert.deepEqual(rows, [{ 状态: '已发货📦', length: 4 }]);
        } finally {
          await testRuntime.close();
          await releaseAll();
        }
      },
    );
  }).timeout(120_000);
});
