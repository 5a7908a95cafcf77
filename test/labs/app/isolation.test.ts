/** Break My Service beside a mock provider, and in a project that has files of the user's own. */
import assert from 'node:assert/strict';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, notOverdrawn } from '../../support/app/fixture-service.ts';
import { startMock } from '../../support/app/guarded-program.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';
import { withEnvironment } from '../../support/with-environment.ts';

const source = readFileSync(join(root, 'test/fixtures/app/outside.mjs'), 'utf8');
const lineOf = (mark) => source.split('\n').findIndex((line) => line.endsWith(`// ${mark}`)) + 1;
const notesOf = ({ notes }) => notes.map(({ en }) => en).join('\n');

describe('Break My Service and what lies outside its sandbox', function () {
  this.timeout(300_000);
  const folder = scratchFolder();
  let mock: Awaited<ReturnType<typeof startMock>>;
  let address = '';
  beforeEach(async () => {
    mock = await startMock(folder.path('mock.sock'));
    address = `localhost:${mock.port}`;
    await folder.write('server.mjs', source);
    symlinkSync(join(root, 'node_modules'), folder.path('node_modules'));
  });
  afterEach(() => mock[Symbol.dispose]());
  after(releaseAll);

  function session({ env, check, ...config }, use) {
    const scenarios = Object.fromEntries(
      ['plain', 'needed', 'swallowed', 'unawaited', 'deferred', 'cached', 'upload'].map((route) => [
        route,
        { together: [{ send: `POST /${route}`, times: 2 }], noRows: notOverdrawn, ...check },
      ]),
    );
    const own = { start: [process.execPath, 'server.mjs'], env: { PROVIDER: address, ...env }, settle: '50ms' };
    const options = fixtureOptions(folder.path('.'), { ...own, faults: ['pause'], scenarios, ...config });
    return withAppSession(options, (opened) => use((name) => opened.search(name, { seconds: 1, extent: 'whole' })));
  }

  const blockedAt = (mark) => ({
    code: 'app-blocked',
    message: new RegExp(`${address} \\(.*server\\.mjs:${lineOf(mark)}\\).*"outside": \\["${address}"\\]`),
    facts: { position: { file: folder.path('server.mjs'), line: lineOf(mark), column: 1 } },
  });

  it("lists a survived call once, ends a scenario that needs one, and finds a race that deletes the user's file", async () => {
    const upload = await folder.write('uploads/1.txt', '60');
    await session({ env: { AT_STARTUP: 'survives' } }, async (search) => {
      const [first, second] = [await search('plain'), await search('upload')];
      assert.match(
        notesOf(first),
        new RegExp(`blocked a connection to ${address} \\(.*server\\.mjs:${lineOf('call')}\\)`),
      );
      assert.doesNotMatch(notesOf(second), /blocked/);
      assert.deepEqual([first.search.found, second.search.found], [false, true]);
      assert.equal(second.search.verdict.finding.statements[0].line.file, folder.path('server.mjs'));
      await assert.rejects(search('needed'), blockedAt('call'));
    });
    assert.deepEqual([mock.reached, readFileSync(upload, 'utf8')], [[], '60']);
  });

  itInFullSuite('tells a call that a request waits for from one that it does not', () =>
    session({}, async (search) => {
      assert.match(notesOf(await search('unawaited')), /went on after the sandbox blocked/);
      await assert.rejects(search('swallowed'), blockedAt('call'));
      await assert.rejects(search('cached'), blockedAt('cached'));
      assert.deepEqual(mock.reached, []);
    }),
  );

  itInFullSuite('ends a scenario whose background work waits for a call', () =>
    session({ settle: '1s' }, (search) => assert.rejects(search('deferred'), blockedAt('call'))),
  );

  itInFullSuite('follows its own advice', async () => {
    const without = await session({ unneeded: [address] }, (search) => search('swallowed'));
    assert.deepEqual([without.search.found, /blocked/.test(notesOf(without)), mock.reached], [false, false, []]);
    const allowed = await session({ outside: [address] }, (search) => search('needed'));
    assert.ok(!allowed.search.found && mock.reached.length > 0);
  });

  itInFullSuite('names the blocked address of a failed start, step or check, but lets a build connect', async () => {
    const flush = ['redis-cli', '-p', String(mock.port), 'FLUSHALL'];
    const message = new RegExp(`blocked a connection to ${address}`);
    const plain = (search) => search('plain');
    await assert.rejects(session({ env: { AT_STARTUP: 'fails' } }, plain), { code: 'app-start-failed', message });
    const steps = { servers: ['postgres'], prepare: [{ run: flush }] };
    await assert.rejects(session(steps, plain), { code: 'app-prepare-failed', message });
    await assert.rejects(session({ check: { before: [{ run: flush }] } }, plain), { code: 'bad-app-file', message });
    await assert.rejects(session({ check: { commands: { flush } } }, plain), { code: 'app-blocked', message });
    assert.deepEqual(mock.reached, []);
    const build = [process.execPath, '-e', `fetch('http://${address}/').then(() => fs.writeFileSync('built', 'yes'))`];
    await session({ servers: ['postgres'], prepare: [{ build }] }, () => {});
    assert.deepEqual([mock.reached, readFileSync(folder.path('built'), 'utf8')], [['tcp'], 'yes']);
  });

  itInFullSuite('does not pass on a proxy, which would hide every destination', () =>
    withEnvironment({ HTTPS_PROXY: `http://${address}` }, () => {
      const commands = { direct: [process.execPath, '-e', 'assert(!process.env.HTTPS_PROXY)'] };
      return session({ check: { commands } }, async (search) => assert.ok(!(await search('plain')).search.found));
    }),
  );
});
