/** A failed run is shown before it is replayed, and never counts as a result. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { testsFolder } from '../../../src/break-my-service/setup/service-file/saved-tests.ts';
import type { AppSearchResult } from '../../../src/common/protocol/app/results.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const secret = 'wK7s9Qx2Lm4Zp8Rt';
/** `/once` reports the first overlap of its requests, and no later one. */
const server = `import { createServer } from 'node:http';
import pg from '${import.meta.resolve('pg')}';

const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await db.query('SELECT 1');
let hasOverlapped = false;
createServer(async ({ url, headers }, response) => {
  if (url === '/health') return response.end();
  const { rows } = await db.query('SELECT stock FROM product');
  const { rows: [{ old }] } = await db.query(
    'UPDATE product SET stock = $1, buyer = $2 RETURNING (SELECT stock FROM product) AS old',
    [rows[0].stock - 1, headers.authorization],
  );
  const fails = url === '/once' && old !== rows[0].stock && !hasOverlapped;
  hasOverlapped ||= fails;
  response.writeHead(fails ? 500 : 201).end();
}).listen(process.env.PORT, '127.0.0.1');
`;

const twice = (path: string, query: string) => {
  const request = { send: `POST ${path}`, headers: { Authorization: `Bearer ${secret}` } };
  return { together: [request, request], noRows: { 'every sale counts': query } };
};
const config = {
  start: [process.execPath, 'server.mjs'],
  servers: ['postgres'],
  prepare: [{ sql: 'schema.sql' }],
  faults: ['pause'],
  settle: '0ms',
  scenarios: {
    race: twice('/sales', `SELECT * FROM product WHERE stock <> 10 - \${count.2xx}`),
    serial: twice('/sales', 'SELECT * FROM product WHERE stock < 9'),
    once: twice('/once', 'SELECT * FROM product WHERE stock < 0'),
  },
};

describe('an unconfirmed finding', function () {
  this.timeout(240_000);
  const folder = scratchFolder();
  after(releaseAll);

  beforeEach(async () => {
    await folder.write('server.mjs', server);
    await folder.write('schema.sql', "CREATE TABLE product AS SELECT 10 AS stock, ''::text AS buyer;");
    await folder.write('app.json', JSON.stringify(config));
  });

  async function breakApp(...args: string[]): Promise<{ code: number; out: string; err: string }> {
    const command = [join(root, 'bin/dlab.mjs'), 'break', '--app', 'app.json', '--runtime', 'processes', ...args];
    const child = spawn(process.execPath, command, { cwd: folder.path('.'), env: { ...process.env, LC_ALL: 'C' } });
    const [out, err] = [child.stdout.setEncoding('utf8').toArray(), child.stderr.setEncoding('utf8').toArray()];
    const [code] = await once(child, 'close');
    return { code, out: (await out).join(''), err: (await err).join('') };
  }

  it('is printed as progress with its rows and its fault, without credentials', async () => {
    const { code, out, err } = await breakApp('--scenario', 'race');
    assert.equal(code, 1, err);
    assert.match(
      err,
      /… race {2}Unconfirmed.*\n.*"every sale counts" was violated.*\n.*stock.*\n(.*\n)? +9 .*\n.*pauses/,
    );
    assert.doesNotMatch(err, /not confirmed|Suggestion/);
    assert.doesNotMatch(out, /Unconfirmed/);
    assert.ok(!(out + err).includes(secret));
    assert.equal(readdirSync(folder.path(testsFolder)).length, 1);
  });

  itInFullSuite('is withdrawn if no replay fails, and saves no test', async () => {
    const { out, err } = await breakApp('--scenario', 'once', '--locale', 'zh-cn');
    assert.match(err, /… once {2}未确认.*… once {2}重放未能确认/s);
    assert.match(out, /^\? once/);
    assert.throws(() => readdirSync(folder.path(testsFolder)), /ENOENT/);
  });

  itInFullSuite('follows the first failed run, even a serial one, and precedes every replay', () =>
    withAppSession(fixtureOptions(folder.path('.'), config), async (session) => {
      for (const [name, expected] of Object.entries({ race: [0, 1], serial: [] })) {
        const faults: number[] = [];
        const runnerFor = session.runnerFor.bind(session);
        session.runnerFor = async (...args) => {
          const runner = await runnerFor(...args);
          const run = runner.run.bind(runner);
          // The serial runs are over.
          faults.push(0);
          runner.run = (planned, onFailure) => {
            faults.push(planned.faults.length);
            return run(planned, onFailure);
          };
          return runner;
        };
        const seen: unknown[] = [];
        const onPartial = async ({ search, test, history }: AppSearchResult): Promise<void> => {
          seen.push([[...faults], search.found && search.verdict.finding?.unconfirmed, test]);
          assert.ok(!(JSON.stringify(search) + readFileSync(history, 'utf8')).includes(secret));
        };
        const { search } = await session.search(name, { seconds: 1, extent: 'whole', seed: 1, onPartial });
        assert.deepEqual(seen, [[expected, true, undefined]]);
        assert.ok(search.found && !search.verdict.finding?.unconfirmed);
      }
    }),
  );
});
