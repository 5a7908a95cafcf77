/** The hooks and the fence, against mocks on loopback. */
import assert from 'node:assert/strict';
import { chmodSync, cpSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { holds } from '../../src/break-my-service/deploy/isolation/fence.ts';
import { findJdk } from '../../src/common/platform/executables/find-java.ts';
import { runCommand } from '../../src/common/platform/processes/run-command.ts';
import { runGuarded, startMock } from '../support/app/guarded-program.ts';
import { withoutFence as withBrokenFence } from '../support/app/without-fence.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { withEnvironment } from '../support/with-environment.ts';

const sources = { Node: 'reach.mjs', Python: 'reach.py', Java: 'Reach.java' };

describe('the guard', function () {
  this.timeout(120_000);
  const folder = scratchFolder();
  let project = '';
  const commands = { Node: [process.execPath, 'reach.mjs'], Python: ['/usr/bin/python3', 'reach.py'], Go: ['./reach'] };

  before(async () => {
    project = mkdtempSync(join(tmpdir(), 'guarded-'));
    cpSync(join(root, 'test/fixtures/guard'), project, { recursive: true });
    const { path: java } = await findJdk('The test');
    commands.Java = [java, '-XX:TieredStopAtLevel=1', '-cp', '.', 'Reach'];
    await runCommand(java, ['-m', 'jdk.compiler/com.sun.tools.javac.Main', 'Reach.java'], { cwd: project });
    await runCommand('go', ['build', 'reach.go'], { cwd: project });
  });
  after(() => rmSync(project, { recursive: true }));

  const withoutFence = (work) => withBrokenFence(folder, work);

  function placeOf(language, mark) {
    const file = join(project, sources[language]);
    const lines = readFileSync(file, 'utf8').split('\n');
    return { file, line: lines.findIndex((line) => new RegExp(`(//|#) ${mark}$`).test(line)) + 1 };
  }

  async function assertConfined(language, run = (work) => work()) {
    using real = await startMock(folder.path('real.sock'));
    using allowed = await startMock(folder.path('allowed.sock'));
    const refused = [`tcp,127.0.0.1,${real.port}`, `unix,${real.path}`];
    const others = ['own', `tcp,localhost,${allowed.port}`, `unix,${allowed.path}`];
    const argv = [...commands[language], `udp,127.0.0.1,${real.udpPort}`, ...refused, ...others];
    const outside = [`127.0.0.1:${allowed.port}`, allowed.path];
    const { results, blocked, output } = await run(() => runGuarded(project, argv, { outside }));
    assert.deepEqual(results.slice(1), ['refused', 'refused', 'ok', 'ok', 'ok'], output);
    assert.deepEqual([real.reached, allowed.reached], [[], ['tcp', 'unix']]);
    const targets = [`localhost:${real.udpPort}`, `localhost:${real.port}`, real.path];
    assert.deepEqual(blocked.map(({ target }) => target).sort(), targets.sort());
    return blocked.find(({ target }) => target === `localhost:${real.port}`);
  }

  for (const language of Object.keys(sources)) {
    it(`keeps ${language} in the sandbox with its hooks alone, and names the line`, async () => {
      const { file, line } = await assertConfined(language, withoutFence);
      assert.deepEqual({ file, line }, placeOf(language, 'tcp'));
    });

    itInFullSuite(`keeps ${language} in the sandbox with its hooks and the fence`, () => assertConfined(language));

    itInFullSuite(`names the line of an HTTP call or an asynchronous connection from ${language}`, async () => {
      using real = await startMock(folder.path('real.sock'));
      const marks = { Node: ['http'], Python: ['http', 'async'], Java: ['http', 'async', 'client'] }[language];
      const argv = [...commands[language], ...marks.map((mark) => `${mark},127.0.0.1,${real.port}`)];
      const { blocked } = await withoutFence(() => runGuarded(project, argv));
      const places = new Map(blocked.map(({ file, line }) => [line, { file, line }]));
      assert.deepEqual([[...places.values()], real.reached], [marks.map((mark) => placeOf(language, mark)), []]);
    });

    itInFullSuite(`lets ${language} start another program only in the fence, or if the file allows it`, async () => {
      using real = await startMock(folder.path('real.sock'));
      const argv = [...commands[language], `child,redis-cli,-p,${real.port},FLUSHALL`, 'child,true'];
      const fenced = await runGuarded(project, argv);
      assert.deepEqual(fenced.results, ['refused', 'ok']);
      const unfenced = await withoutFence(() => runGuarded(project, argv, { unfenced: ['true'] }));
      assert.deepEqual([unfenced.results, real.reached], [['refused', 'ok'], []]);
      assert.deepEqual(
        unfenced.blocked.map(({ kind, target }) => [kind, target]),
        [['program', 'redis-cli']],
      );
    });
  }

  it('keeps Go in the sandbox with the fence', () => assertConfined('Go'));

  it('does not start Go without a fence, until the file allows it', async () => {
    const run = (config) => withoutFence(() => runGuarded(project, ['./reach', 'own'], config));
    await assert.rejects(run(), { message: /reach was not started.*fence failed its check.*"unfenced": \["reach"\]/ });
    assert.deepEqual((await run({ unfenced: ['reach'] })).results, ['ok']);
  });

  it('refuses a native driver without a fence', async () => {
    const { blocked } = await withoutFence(() => runGuarded(project, [...commands.Python, 'import,psycopg']));
    assert.deepEqual([blocked[0].kind, blocked[0].target], ['program', 'psycopg']);
  });

  itInFullSuite('checks each program of a package script without a fence', async () => {
    const scripts = { ok: 'MODE=1 node -p 1 2>&1 && echo 2', bad: 'node -p 1 && redis-cli --version' };
    await folder.write('project/package.json', JSON.stringify({ scripts }));
    const run = (name) => withoutFence(() => runGuarded(folder.path('project'), ['npm', 'run', '--silent', name]));
    assert.deepEqual((await run('ok')).results, ['1', '2']);
    const { results, blocked } = await run('bad');
    assert.deepEqual([results, blocked.map(({ target }) => target)], [[], ['redis-cli']]);
  });

  it('rejects a fence that lets a program reach the decoy, or does not let it reach the sandbox', async () => {
    assert.equal(await holds(() => ({ words: [], env: {} })), false);
    assert.equal(await holds(() => ({ words: ['true'], env: process.env })), false);
  });

  it('keeps a program from changing the project through an absolute path or a linked dependency', async () => {
    const [own, dependency] = [
      await folder.write('project/uploads/1.txt', 'mine'),
      await folder.write('project/node_modules/library/index.js', 'theirs'),
    ];
    await folder.write(
      'project/run.sh',
      `rm ${own}; echo > node_modules/library/index.js; rm uploads/1.txt && echo gone`,
    );
    const { results, blocked } = await runGuarded(folder.path('project'), ['sh', 'run.sh']);
    assert.deepEqual([results, blocked.map(({ target }) => target)], [['gone'], [own, dependency]]);
    assert.deepEqual([existsSync(own), readFileSync(dependency, 'utf8')], [true, 'theirs']);
  });

  itInFullSuite("adds its authority to a program's own SSL_CERT_FILE", async () => {
    const own = await folder.write('own.pem', 'mine\n');
    const run = () => runGuarded(project, ['sh', '-c', 'cat "$SSL_CERT_FILE"'], {}, true);
    const { results } = await withEnvironment({ SSL_CERT_FILE: own }, run);
    assert.deepEqual([results[0], results.at(-1)], ['-----BEGIN CERTIFICATE-----', 'mine']);
  });

  it('reports how a program in the fence ended', async () => {
    const endingOf = async (...argv) => (await runGuarded(project, argv)).ending;
    assert.equal(await endingOf('sh', '-c', 'kill -TERM $$'), 'was killed by SIGTERM');
    assert.equal(await endingOf('no-such-program'), 'could not run because no-such-program was not found');
  });

  it('has a fence for an ordinary user', async () => {
    using real = await startMock(folder.path('real.sock'));
    for (const path of [project, folder.path('.'), real.path]) chmodSync(path, 0o777);
    const argv = ['./reach', `tcp,127.0.0.1,${real.port}`, `unix,${real.path}`, 'own'];
    // The modules load first, because the user may have no access to the checkout.
    const code = `
      const { runGuarded } = await import(${JSON.stringify(join(root, 'test/support/app/guarded-program.ts'))});
      const { SourceLines } = await import(${JSON.stringify(join(root, 'src/inspector/origins/source-lines.ts'))});
      await (await import(${JSON.stringify(join(root, 'src/break-my-service/deploy/isolation/authority.ts'))})).createAuthority();
      const hooks = await SourceLines.open();
      SourceLines.open = async () => hooks;
      process.execPath = (await import('node:path')).resolve('node');
      if (process.getuid() === 0) {
        (await import('node:child_process')).execFileSync('chown', ['-R', '65534', '.']);
        process.setgid(65534);
        process.setuid(65534);
      }
      console.log(JSON.stringify((await runGuarded(${JSON.stringify(project)}, ${JSON.stringify(argv)})).results));`;
    cpSync(process.execPath, folder.path('node'));
    const env = { PATH: '/usr/bin:/bin', DISTRIBUTED_LAB_CACHE: folder.path('cache') };
    const args = ['--input-type=module', '-e', code];
    const { stdout } = await runCommand(process.execPath, args, { cwd: folder.path('.'), env });
    assert.deepEqual([JSON.parse(stdout), real.reached], [['refused', 'refused', 'ok'], []]);
  });

  async function lookupsOf(command) {
    const settings = await folder.write('resolv.conf', 'nameserver 127.0.0.1\n');
    const setup = 'ip link set lo up && mount --bind "$0" /etc/resolv.conf && exec "$@"';
    const script = [process.execPath, join(root, 'test/support/app/guarded-lookups.ts'), project, ...command];
    return JSON.parse((await runCommand('unshare', ['-rnm', 'sh', '-c', setup, settings, ...script])).stdout);
  }

  const answered = { results: ['ok'], called: ['GET /charges pay.example'], leftBehind: false };
  const onlyAllowed = {
    answered,
    results: ['refused', 'ok'],
    blocked: ['provider.example:443'],
    asked: ['allowed.example'],
  };
  for (const language of ['Go', ...Object.keys(sources)])
    itInFullSuite(`looks up only the names in "outside" for ${language}, and answers its HTTPS call`, async () => {
      assert.deepEqual(await lookupsOf(commands[language]), onlyAllowed);
      if (language !== 'Go') assert.deepEqual(await withoutFence(() => lookupsOf(commands[language])), onlyAllowed);
    });

  itInFullSuite('looks up only the names in "outside" for the C library', async () => {
    assert.deepEqual(await lookupsOf(['/usr/bin/python3', '-S', 'reach.py']), onlyAllowed);
  });

  it('parses any DNS question, and never fails on other bytes', () => {
    const code = `
import random, sys
sys.path.append(sys.argv[1])
from distributed_lab_hooks.fence.datagrams import parse_question
random.seed(1)
for _ in range(2000):
    labels = ["".join(random.choices("ab-1", k=random.randint(1, 63))) for _ in range(random.randint(1, 4))]
    kind = random.randrange(65536)
    query = random.randbytes(12) + b"".join(bytes([len(one)]) + one.encode() for one in labels)
    query += b"\\0" + kind.to_bytes(2, "big") + b"\\0\\1"
    assert parse_question(query + random.randbytes(9)) == (".".join(labels), kind, len(query))
    assert parse_question(query[: random.randrange(len(query))]) is None
    parse_question(random.randbytes(random.randrange(80)))`;
    const args = ['-B', '-c', code, join(root, 'src/servers/driver-hooks/python/site')];
    return runCommand('python3', ['-S', ...args], { env: { ...process.env, DISTRIBUTED_LAB_GUARD: '.' } });
  });
});
