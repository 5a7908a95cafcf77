/** Tests the compile server and the class data sharing archives that make Java builds and programs start quickly. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { mkdir, mkdtemp, open, readFile, realpath, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { findJdk } from '../../src/common/platform/executables/find-java.ts';
import { runCommand } from '../../src/common/platform/processes/run-command.ts';
import { CompileError } from '../../src/common/text/errors.ts';
import { commandOf } from '../../src/common/workspace/programming-languages.ts';
import { compileJava } from '../../src/engine/toolchains/java/compile-java.ts';
import { CompileServer, compileServer } from '../../src/engine/toolchains/java/compile-server.ts';
import { fetchJavaLibraries } from '../../src/engine/toolchains/java-jars.ts';
import { javaLibraries } from '../../src/engine/toolchains/pinned-libraries.ts';
import { runIn } from '../../src/engine/toolchains/run-build-tool.ts';
import { isFullSuite, itInFullSuite } from '../support/full-suite.ts';
import { processes, untilNone } from '../support/processes.ts';

const never = new AbortController().signal;
const mainWith = (body: string): string =>
  `class Main {\n  public static void main(String[] args) throws Exception {\n    ${body}\n  }\n}\n`;
const hello = { 'Main.java': mainWith('System.out.print("hello");') };

const untilGone = (pids: readonly number[]): Promise<number> =>
  untilNone('Compile servers are still running', 60_000, () => processes().filter(({ pid }) => pids.includes(pid)));

describe('Java builds', function () {
  this.timeout(300_000);
  let root: string;
  let java: string;

  before(async () => {
    root = await realpath(await mkdtemp(join(tmpdir(), 'dlab java-')));
    java = (await findJdk('The test')).path;
  });
  after(async () => {
    compileServer.stop();
    await rm(root, { recursive: true });
  });

  async function newFolder(files: Readonly<Record<string, string>>): Promise<string> {
    const folder = await mkdtemp(join(root, 'build-'));
    for (const [name, content] of Object.entries(files)) {
      await mkdir(dirname(join(folder, name)), { recursive: true });
      await writeFile(join(folder, name), content, { mode: 0o755 });
    }
    return folder;
  }

  /** Builds the files and returns the program's command line. */
  async function build(
    files: Readonly<Record<string, string>>,
    { tool = java, jars = [] as readonly string[] } = {},
  ): Promise<readonly [string, ...string[]]> {
    const folder = await newFolder(files);
    const context = { folder, home: folder, tool, signal: never, run: runIn(folder, 'Main.java', () => {}, never) };
    const sources = Object.keys(files).filter((name) => name.endsWith('.java'));
    return commandOf(join(folder, await compileJava(context, sources, 'Main', jars)));
  }

  async function outputOf([program, ...args]: readonly [string, ...string[]]): Promise<string> {
    const { stdout, stderr } = await runCommand(program, args);
    assert.equal(stderr, '');
    return stdout;
  }

  /** Creates a `java` that records the PID of each compile server. It exits instead if an argument matches `refused`. */
  async function wrappedJava(refused = 'nothing'): Promise<{ tool: string; servers: () => Promise<number[]> }> {
    const script = [
      '#!/bin/sh',
      'case "$*" in *CompileServer.java) echo $$ >> "$0.pids";; esac',
      `case "$*" in *${refused}*) echo refused >> "$0.refusals"; exit 1;; esac`,
      'exec "$0.real" "$@"',
    ];
    const tool = join(await newFolder({ java: script.join('\n'), 'java.pids': '' }), 'java');
    await symlink(java, `${tool}.real`);
    const servers = async (): Promise<number[]> =>
      (await readFile(`${tool}.pids`, 'utf8')).split('\n').filter(Boolean).map(Number);
    return { tool, servers };
  }

  it('prints UTF-8 in any locale, on every installed JDK', async () => {
    const [, ...args] = await build({ 'Main.java': mainWith('System.out.print("锁"); System.err.print("锁");') });
    const others = globSync('/usr/lib/jvm/*/bin/java').filter((path) => Number(/\b\d\d\b/.exec(path)) > 17);
    for (const tool of [java, ...others]) {
      const { stdout, stderr } = await runCommand(tool, args, { env: { ...process.env, LC_ALL: 'C' } });
      assert.deepEqual([stdout, stderr], ['锁', '锁'], tool);
    }
  });

  describe('the compile server', () => {
    it('compiles successive builds in one JVM, and keeps them independent', async () => {
      const { tool, servers } = await wrappedJava();
      const main = mainWith('System.out.print(util.Text.read(Main.class.getResourceAsStream("/note.txt")));');
      const helper = `package util;
        public class Text {
          public static String read(java.io.InputStream in) throws Exception {
            return new String(in.readAllBytes()) + "锁".length();
          }
        }`;
      const program = await build({ 'Main.java': main, 'util/Text.java': helper, 'note.txt': 'note' }, { tool });
      assert.equal(await outputOf(program), 'note1');

      await assert.rejects(build({ 'Main.java': main }, { tool }), /Main\.java:3: package util does not exist/);
      assert.equal(await outputOf(await build(hello, { tool })), 'hello');
      assert.equal((await servers()).length, 1);
    });

    itInFullSuite('falls back to plain javac, which reports the same errors', async () => {
      const wrong = { 'Main.java': mainWith('int 锁 = "one";\n    missing();') };
      const problemsWith = async (tool: string): Promise<unknown> => {
        const error = await build(wrong, { tool }).catch((thrown: unknown) => thrown);
        assert.ok(error instanceof CompileError);
        return error.problems.map(({ line, message }) => [line, message]);
      };
      const expected = [
        [3, 'incompatible types: String cannot be converted to int'],
        [4, 'cannot find symbol: method missing()'],
      ];
      const { tool } = await wrappedJava('CompileServer');
      assert.deepEqual(await problemsWith(tool), expected);
      assert.equal(await outputOf(await build(hello, { tool })), 'hello');
      assert.deepEqual(await problemsWith(java), expected);
    });

    itInFullSuite('ends the JVM on cancellation, and starts a new one that exits when it is idle', async () => {
      const { tool, servers } = await wrappedJava();
      const server = new CompileServer(1);
      // javac reads its arguments from this pipe, so it is known to be busy as soon as the pipe has been opened.
      const pipe = join(await newFolder({}), 'arguments');
      await runCommand('mkfifo', [pipe]);
      const cancellation = new AbortController();
      const blocked = server.compile(tool, [`@${pipe}`], cancellation.signal);
      const writer = await open(pipe, 'w');
      cancellation.abort(new Error('canceled'));
      await assert.rejects(blocked, /canceled/);
      await untilGone(await servers());
      await writer.close();

      assert.match((await server.compile(tool, ['--version'], never))?.output ?? '', /^javac \d+/);
      assert.equal((await servers()).length, 2);
      await untilGone(await servers());
    });

    it('does not keep its parent alive, and exits with it', async () => {
      const { tool, servers } = await wrappedJava();
      const module = import.meta.resolve('../../src/engine/toolchains/java/compile-server.ts');
      const script = `const { compileServer } = await import(${JSON.stringify(module)});
        const result = await compileServer.compile(process.argv[1], ['--version'], new AbortController().signal);
        process.exitCode = result.exitCode;`;
      const parent = spawn(process.execPath, ['--input-type=module', '-e', script, tool], { stdio: 'inherit' });
      assert.deepEqual(await once(parent, 'exit'), [0, null]);
      assert.equal((await servers()).length, 1);
      await untilGone(await servers());
    });
  });

  describe('class archives', () => {
    const { env } = process;
    const classes: Readonly<Record<string, string>> = {
      Jedis: 'redis.clients.jedis.params.SetParams',
      JDBC: 'org.postgresql.jdbc.PgResultSet',
      MySQL: 'com.mysql.cj.jdbc.ClientPreparedStatement',
      Curator: 'org.apache.curator.framework.imps.DeleteBuilderImpl',
    };
    const archiveOf = (program: readonly string[]): string | undefined =>
      program.map((arg) => /^-XX:SharedArchiveFile=(.*)/.exec(arg)?.[1]).find(Boolean);

    /** Returns a library's JARs, and switches to an empty cache so that the archive is created by this test. */
    async function jarsOf(library: string): Promise<string[]> {
      const wanted = javaLibraries.filter(({ name }) => name === library);
      const jars = await fetchJavaLibraries(wanted, () => {}, never);
      process.env = { ...env, DISTRIBUTED_LAB_CACHE: await newFolder({}) };
      return jars;
    }
    afterEach(() => {
      process.env = env;
    });

    for (const { name } of isFullSuite ? javaLibraries : javaLibraries.slice(0, 1)) {
      it(`loads ${name} from an archive that later builds reuse, and runs without it`, async () => {
        const jars = await jarsOf(name);
        const program = await build({ 'Main.java': mainWith(`Class.forName("${classes[name]}");`) }, { jars });
        // The option follows the program's own logging options, which would otherwise disable it.
        const logging = program.toSpliced(-1, 0, '-Xlog:class+load') as [string, ...string[]];
        assert.ok((await outputOf(logging)).includes(`${classes[name]} source: shared objects file`));

        const archive = archiveOf(program) ?? '';
        const { ino } = await stat(archive);
        const edited = await build(hello, { jars });
        assert.deepEqual([archiveOf(edited), (await stat(archive)).ino], [archive, ino]);

        const mismatched = edited.with(-2, edited.at(-2)?.replace(jars[0] ?? '', root) ?? '');
        assert.equal(await outputOf(mismatched as [string, ...string[]]), 'hello');
        await rm(archive);
        assert.equal(await outputOf(edited), 'hello');
        await writeFile(archive, 'not an archive');
        assert.equal(await outputOf(edited), 'hello');
      });
    }

    itInFullSuite('builds without an archive if the JVM cannot create one, and does not try again', async () => {
      const jars = await jarsOf('Jedis');
      const { tool } = await wrappedJava('DumpLoadedClassList');
      await build(hello, { tool, jars });
      const program = await build(hello, { tool, jars });
      assert.equal(archiveOf(program), undefined);
      assert.equal(await outputOf(program), 'hello');
      assert.equal(await readFile(`${tool}.refusals`, 'utf8'), 'refused\n');
    });
  });
});
