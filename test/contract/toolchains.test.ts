/** Tests how the toolchain for a learner's file is chosen, and the errors reported when it cannot run the file. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { setEditorProxy } from '../../src/common/platform/downloads/http-proxy.ts';
import { findJdk } from '../../src/common/platform/executables/find-java.ts';
import { exerciseFile } from '../../src/common/workspace/exercise-paths.ts';
import { commandOf } from '../../src/common/workspace/programming-languages.ts';
import { pythonInstallAdvice } from '../../src/engine/processes/python-advice.ts';
import { buildCached } from '../../src/engine/toolchains/build.ts';
import { buildError } from '../../src/engine/toolchains/build-error.ts';
import type { Build } from '../../src/engine/toolchains/builders.ts';
import { interpretersAt, interpretersOnPath, type PythonChoice } from '../../src/engine/toolchains/find-python.ts';
import { prepareProgram } from '../../src/engine/toolchains/user-program.ts';
import { itInFullSuite, quickSubset } from '../support/full-suite.ts';

const run = promisify(execFile);
const never = new AbortController().signal;
const utf16 = (source: string): Buffer => Buffer.from(`\ufeff${source}`, 'utf16le');
const gbk = (source: string): Buffer => Buffer.from(source.replaceAll('锁', '\xcb\xf8'), 'latin1');

describe('toolchains', function () {
  this.timeout(300_000);
  const { env } = process;
  let workspace: string;

  beforeEach(async () => {
    workspace = await realpath(await mkdtemp(join(tmpdir(), 'dlab toolchains-')));
    process.env = { ...env, VIRTUAL_ENV: '' };
  });
  afterEach(async () => {
    process.env = env;
    setEditorProxy(undefined);
    await rm(workspace, { recursive: true });
  });

  async function save(name: string, content: string | Buffer): Promise<string> {
    const file = join(workspace, name);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, content, { mode: 0o755 });
    return file;
  }

  async function outputOf(file: string, python?: PythonChoice): Promise<string> {
    const [program, ...args] = commandOf(await prepareProgram(file, () => {}, never, { workspace, ...python }));
    return (await run(program, args)).stdout.trim();
  }

  describe('Java', () => {
    const source = (value: string): string =>
      `public class Lock { public static void main(String[] args) { System.out.println(${value}); } }`;
    /** Creates a fake `java` that rejects module options, as Java 8 does. */
    const oldJava = (): Promise<string> =>
      save('old/bin/java', '#!/bin/sh\necho "Unrecognized option: $1" >&2\nexit 1\n');

    itInFullSuite('uses JAVA_HOME before the PATH, and follows it when it changes', async () => {
      const { path } = await findJdk('The test');
      process.env.PATH = [dirname(await oldJava()), env.PATH].join(delimiter);
      const printsHome = source('System.getProperty("home")');
      const files = [await save('Lock.java', printsHome), await save('Jdbc.java', `import java.sql.*;\n${printsHome}`)];
      for (const home of ['first', 'second']) {
        const java = await save(`${home}/bin/java`, `#!/bin/sh\nexec "${path}" -Dhome=${home} "$@"\n`);
        process.env.JAVA_HOME = join(workspace, home);
        for (const file of files) assert.equal(await outputOf(file), home);
        assert.equal(commandOf(await prepareProgram(join(workspace, 'lock.JAR'), () => {}, never))[0], java);
      }
    });

    it('skips a JAVA_HOME that is too old, and names it when there is no other Java', async () => {
      const old = await oldJava();
      process.env.JAVA_HOME = join(workspace, 'old');
      assert.notEqual((await findJdk('Lock.java')).path, old);
      await assert.rejects(findJdk('Lock.java', { locations: [old] }), {
        message: /needs JDK 17.*old\/bin\/java.*JAVA_HOME/,
      });
    });

    const drivers = 'DriverManager.drivers().map(one -> one.getClass().getName()).sorted().toList()';
    for (const [mention, header] of quickSubset([
      ['neither database', 'import java.sql.DriverManager;'],
      ['only MySQL', 'import java.sql.*; // jdbc:mysql'],
      ['only Postgres', 'import java.sql.*; import org.postgresql.PGConnection;'],
    ])) {
      it(`gives both JDBC drivers to a file that mentions ${mention}`, async () => {
        const file = await save('Bank.java', `${header}\n${source(drivers)}`);
        assert.equal(await outputOf(file), '[com.mysql.cj.jdbc.Driver, org.postgresql.Driver]');
      });
    }

    itInFullSuite('gives the driver to a file that uses it without naming java.sql', async () => {
      const file = await save('Source.java', source('new org.postgresql.ds.PGSimpleDataSource().getUser()'));
      assert.equal(await outputOf(file), 'null');
    });

    itInFullSuite('runs files with an upper-case extension, a byte-order mark or GBK', async () => {
      const code = source("(int) '锁'");
      for (const [name, content] of [
        ['A.JAVA', code],
        ['B.java', `\ufeff${code}`],
        ['C.java', gbk(code)],
      ] as const)
        assert.equal(await outputOf(await save(name, content)), String('锁'.charCodeAt(0)), name);
    });
  });

  describe('Python', () => {
    const printsEnvironment = 'import os, sys\nprint(os.path.basename(sys.prefix))\n';
    const create = (...names: string[]): Promise<unknown> =>
      run('python3', ['-m', 'venv', '--without-pip', ...names], { cwd: workspace });

    it("prefers the setting, then the editor's selection, the active environment and .venv", async () => {
      const file = await save('.distributed-lab/lock.PY', printsEnvironment);
      await create('.venv', 'active', 'selected', 'configured');
      assert.equal(await outputOf(file, { selected: 'python' }), '.venv');
      process.env.VIRTUAL_ENV = join(workspace, 'active');
      assert.equal(await outputOf(file, { selected: join(workspace, 'deleted') }), 'active');
      const selected = join(workspace, 'selected/bin/python');
      assert.equal(await outputOf(file, { selected }), 'selected');
      assert.equal(await outputOf(file, { selected, setting: 'configured' }), 'configured');
      await assert.rejects(outputOf(file, { setting: './missing' }), { code: 'bad-setting', message: /pythonPath/ });
    });

    it('ignores a .venv above the workspace', async () => {
      await create('.venv');
      const file = await save('project/src/lock.py', printsEnvironment);
      assert.equal(await outputOf(file), '.venv');
      assert.notEqual(await outputOf(file, { workspace: join(workspace, 'project') }), '.venv');
    });

    it('supports the Windows directory layouts', () => {
      assert.deepEqual(interpretersAt('C:\\env', 'win32').slice(2), [
        'C:\\env\\Scripts\\python.exe',
        'C:\\env\\python.exe',
      ]);
      assert.deepEqual(interpretersOnPath(undefined, 'C:\\WindowsApps;C:\\Windows', 'win32').slice(1, 3), [
        'C:\\Windows\\py.exe',
        'C:\\WindowsApps\\python.exe',
      ]);
      assert.match(pythonInstallAdvice('kazoo.client', 'win32').en, /'\.venv\\Scripts\\python -m pip install kazoo'/);
    });

    it('names the encoding when Python cannot read the file', async () => {
      for (const content of [utf16('print(1)'), gbk('# 锁')])
        await assert.rejects(outputOf(await save('lock.py', content)), { code: 'not-unicode' });
      assert.equal(await outputOf(await save('lock.py', gbk('# coding: gbk\nprint(len("锁"))'))), '1');
    });
  });

  it('compiles Go in UTF-16 with an upper-case extension', async () => {
    const file = await save('lock.GO', utf16('package main\nimport "fmt"\nfunc main() { fmt.Print("锁") }\n'));
    assert.equal(await outputOf(file), '锁');
  });

  it('reports a compile error in a standalone Go file at its own path and line', async () => {
    const file = await save('my_test.GO', 'package main\n\nfunc main() { nothing() }\n');
    await assert.rejects(outputOf(file), { problems: [{ file, line: 3, message: 'undefined: nothing' }] });
  });

  it('finds exercises with upper-case extensions', async () => {
    for (const extension of ['TS', 'PY', 'Java', 'GO']) {
      const file = await save(`.distributed-lab/saga.${extension}`, '');
      assert.equal(exerciseFile(workspace, 'saga'), file);
      assert.equal(exerciseFile(workspace, 'saga', `.${extension.toLowerCase()}`), file);
    }
  });

  it('blames the network only for network errors', () => {
    const explain = (...lines: string[]): string => buildError('Mine', 'tool', lines, 'exit code 1').message;
    assert.match(explain('lock.go:3:2: example.test/a@v1.0.0: dial tcp: i/o timeout'), /network/);
    assert.match(
      explain('lock.java:1: warning: old', 'lock.java:7: error: timed out'),
      /does not compile: .*:7: timed out/,
    );
    for (const cause of ['Unrecognized option: -m', 'No module named pip', 'no space left on device']) {
      const message = explain(cause, 'Error: giving up');
      assert.ok(message.includes(cause) && !message.includes('network'), message);
    }
  });

  it("passes the editor's proxy to build tools, and masks its password in their output", async () => {
    setEditorProxy({ url: 'http://me:s3cret@proxy.test', bypass: [] });
    const progress: string[] = [];
    const build: Build = (site) =>
      site.run(process.execPath, '-p', 'process.exitCode = 1, process.env.HTTPS_PROXY').then(() => '');
    const building = buildCached(
      { id: 'test', name: 'Mine', files: new Map(), build },
      ({ en }) => progress.push(en),
      never,
    );
    await assert.rejects(building, { message: /me:\*\*\*@proxy\.test/ });
    assert.equal(progress.at(-1), 'Mine: http://me:***@proxy.test');
  });
});
