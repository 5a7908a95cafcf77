/** Runs `prepare` steps on one server, which is emptied between tests. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { prepare, runSqlFile } from '../../../src/break-my-service/deploy/data/prepare.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { resolved } from '../app/fixture-service.ts';
import { asService, withOneServer } from '../app/sql-sandbox.ts';
import { scratchFolder } from '../scratch-folder.ts';

export const dumpFolder: string = join(import.meta.dirname, '../../fixtures/dumps');

export type Loader = ReturnType<typeof dumpLoader>;

export function dumpLoader(kind: 'postgres' | 'mariadb' | 'mysql') {
  const folder = scratchFolder();
  const [started, finished] = [Promise.withResolvers(), Promise.withResolvers()];
  let stopped: Promise<unknown>;
  const current = {};

  before(() => {
    stopped = withOneServer(dumpFolder, kind, (sandbox) => {
      started.resolve(sandbox);
      return finished.promise;
    });
    return Promise.race([started.promise, stopped]);
  });
  after(async () => {
    finished.resolve();
    await current.data?.close();
    await stopped.finally(releaseAll);
  });
  beforeEach(async () => {
    const shared = await started.promise;
    const home = shared.endpoints.get(kind);
    if (current.data) {
      const names = (await current.data.databases()).keys();
      await current.data.close();
      await asService(kind, { ...home, database: kind === 'postgres' ? 'template1' : 'mysql' }, async (client) => {
        for (const name of names)
          await client.query(`DROP DATABASE ${kind === 'postgres' ? `"${name}" (FORCE)` : name}`);
        await client.query(`CREATE DATABASE ${home.database}`);
      });
    }
    current.data = new (shared.data.get(kind).constructor)(home);
    const app = { ...shared.app, config: resolved({}, folder.path('.'), [kind]) };
    current.sandbox = { ...shared, app, data: new Map([[kind, current.data]]), endpoints: new Map([[kind, home]]) };
  });

  const endpoint = () => current.sandbox.endpoints.get(kind);
  const service = (sql: string) => asService(kind, endpoint(), (client) => client.query(sql));
  const rows = async (sql: string) => (await current.data.query(sql)).rows;
  const loadFiles = (files: string[], { config, ...options } = {}) => {
    const { app } = current.sandbox;
    const whole = resolved({ ...config, prepare: files.map((sql) => ({ sql })) }, app.config.root, [kind]);
    return prepare({ ...current.sandbox, app: { ...app, config: whole }, ...options });
  };
  return {
    ...{ folder, endpoint, service, rows, loadFiles },
    data: () => current.data,
    /** Loads each script as a step. The files are named 1.sql, 2.sql and so on. */
    async load(scripts: (string | Buffer)[], options?: object) {
      for (const [i, script] of scripts.entries()) await folder.write(`${i + 1}.sql`, script);
      await loadFiles(
        scripts.map((_, i) => `${i + 1}.sql`),
        options,
      );
    },
    before: async (script: string) =>
      runSqlFile(current.sandbox, { sql: await folder.write('before.sql', script) }, []),
    /** Asserts a query's rows, that the service can change them, and that a reset brings them back. */
    async assertKept(query: string, expected: unknown[][], change: string) {
      assert.deepEqual(await rows(query), expected);
      await current.data.save();
      await service(change);
      assert.notDeepEqual(await rows(query), expected);
      await current.data.restore(false);
      assert.deepEqual(await rows(query), expected);
    },
  };
}
