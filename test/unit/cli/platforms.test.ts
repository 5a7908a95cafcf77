/** Tests how `dlab` is started, and how it starts a command, on each platform. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { chmod, cp, readFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import spawn from 'cross-spawn';
import { restoreSeparator } from '../../../src/cli/arguments/command-line.ts';
import { runCommand } from '../../../src/cli/inspector/child-command.ts';
import { mentionsJava } from '../../../src/servers/driver-hooks/java-launchers.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';
import { withEnvironment } from '../../support/with-environment.ts';

const isWindows = process.platform === 'win32';

describe('dlab on each platform', () => {
  const scratch = scratchFolder();

  async function script(name: string, body: string): Promise<string> {
    const file = await scratch.write(name, `#!/bin/sh\n${body}\n`);
    await chmod(file, 0o755);
    return file;
  }

  describe('a command line from which PowerShell removed --', () => {
    const restored = (line: string, platform: NodeJS.Platform = 'win32', env: NodeJS.ProcessEnv = {}): string =>
      restoreSeparator(line.split(' '), platform, { PATH: scratch.path(''), PATHEXT: '.exe;.cmd', ...env }).join(' ');
    beforeEach(() =>
      Promise.all(['npm', 'npm.cmd', 'psql.exe', 'mysql.exe', 'consul.exe'].map((name) => script(name, ''))),
    );

    it('is restored', () => {
      for (const line of [
        'up -- npm --version',
        'up MySQL postgres -- psql -h x',
        '--locale en up --lock-key npm -q redis -- npm.cmd test -- --json',
      ])
        assert.equal(restored(line.replace(' -- ', ' ')), line);
    });

    it('is unchanged if it has no installed command before --', () => {
      for (const line of ['up', 'up postgers npm', 'up consul', 'up redis://h:1', 'up -- npm', 'run npm', 'up .'])
        assert.equal(restored(line), line);
    });

    it('is restored only inside PowerShell on Linux and macOS', () => {
      for (const platform of ['linux', 'darwin'] as const) {
        assert.equal(restored('up npm', platform), 'up npm');
        assert.equal(restored('up npm', platform, { PSModulePath: 'modules' }), 'up -- npm');
      }
    });
  });

  describe('the command of dlab up', () => {
    it('can be a script or a batch file, and is reported if it is missing', async () => {
      await (isWindows ? scratch.write('my tools/tool.cmd', '@exit %~1\r\n') : script('my tools/tool', 'exit $1'));
      const run = (...command: string[]): Promise<number> => runCommand(command, process.env, new EventEmitter());
      assert.equal(await withEnvironment({ PATH: scratch.path('my tools') }, () => run('tool', '7')), 7);
      await assert.rejects(run('no-such-tool'), { code: 'command-not-found' });
    });

    /** cross-spawn reads the platform when it loads, so this needs a new process. `shell` stands in for cmd.exe. */
    async function onWindows(program: string, shell: string, kill = 'kill -9 $2'): Promise<string> {
      await script('taskkill', `echo "taskkill $3 $4" > "$0.log"; ${kill}`);
      await chmod(await scratch.write('npm.cmd', ''), 0o755);
      const code = `Object.defineProperty(process, 'platform', { value: 'win32' });
        const { runCommand } = await import(process.argv[1]);
        process.on('SIGUSR2', () => process.emit('stop', 'SIGHUP'));
        console.log(await runCommand([process.argv[2], 'test'], process.env, process).catch(({ code }) => code));`;
      const module = import.meta.resolve('../../../src/cli/inspector/child-command.ts');
      const env = { ...process.env, PATH: scratch.path(''), PATHEXT: '.cmd', comspec: await script('cmd', shell) };
      const { stdout, stderr } = spawnSync(process.execPath, ['-e', code, module, program], { env, timeout: 30_000 });
      return `${stdout}${stderr}`;
    }

    it('runs a batch file through cmd.exe on Windows @posix', async () => {
      assert.match(await onWindows('npm', 'echo "$@"; exit 1'), /\/c "npm .*test.*\n1\n$/);
      assert.equal(await onWindows('missing', 'exit 1'), 'command-not-found\n');
    });

    it('is stopped with its descendants on Windows @posix', async () => {
      assert.equal(await onWindows('npm', 'kill -USR2 $PPID; exec /bin/sleep 20'), '129\n');
      assert.equal(await readFile(scratch.path('taskkill.log'), 'utf8'), 'taskkill /T /F\n');
    });

    it('is stopped on Windows even if taskkill fails @posix', async () => {
      assert.equal(await onWindows('npm', 'kill -USR2 $PPID; /bin/sleep 5 >&- 2>&-; echo survived', 'exit 1'), '129\n');
    });

    it('is recognized as Java behind a shell', () => {
      const commands = [['.\\mvnw.cmd'], ['cmd', '/c', 'mvn', 'test'], ['sh', '-c', 'cd a&&mvn test'], ['npm', 'test']];
      assert.deepEqual(commands.map(mentionsJava), [true, true, true, false]);
    });
  });

  describe("the launcher in the editor's terminal", () => {
    beforeEach(async () => {
      await cp(join(import.meta.dirname, '../../../bin'), scratch.path('my extension/bin'), { recursive: true });
      const main = 'console.log(JSON.stringify([process.argv[2], process.env.NODE_OPTIONS])); process.exitCode = 3;';
      await scratch.write('my extension/dist/dlab.mjs', main);
    });

    /** Returns what the launcher printed before it started `dlab`. */
    async function launch(editor: string, ...folders: string[]): Promise<string> {
      const system = isWindows ? [`${process.env.SystemRoot}\\System32`] : [];
      const PATH = [scratch.path('my extension/bin/terminal'), ...folders, ...system].join(delimiter);
      const env = { DISTRIBUTED_LAB_NODE: editor, PATH, NODE_OPTIONS: '--no-warnings' };
      const { status, stdout, stderr } = await withEnvironment(env, () =>
        spawn.sync(isWindows ? 'dlab.cmd' : 'dlab', ['a b'], { encoding: 'utf8' }),
      );
      const lines = stdout.trim().split('\n');
      assert.deepEqual([status, lines.pop(), stderr], [3, '["a b","--no-warnings"]', '']);
      return lines.join();
    }

    async function launchOn(system: string): Promise<string> {
      await script('uname', `echo ${system}`);
      const editor = await script('editor', `echo "editor($NODE_OPTIONS)"; exec "${process.execPath}" "$@"`);
      return launch(editor, scratch.path(''), dirname(process.execPath));
    }

    it('passes the arguments and the exit code, with or without an installed Node', async () => {
      assert.equal(await launch(process.execPath, dirname(process.execPath)), '');
      assert.equal(await launch(process.execPath, scratch.path('')), '');
    });

    it('hides NODE_OPTIONS from Electron on macOS @posix', async () => {
      assert.equal(await launchOn('Darwin'), 'editor()');
      assert.equal(await launchOn('Linux'), 'editor(--no-warnings)');
    });

    it('prefers an installed Node in Git Bash, unless it is too old @posix', async () => {
      assert.equal(await launchOn('MINGW64_NT-10.0'), '');
      await script('node', 'exit 1');
      assert.equal(await launchOn('MINGW64_NT-10.0'), 'editor(--no-warnings)');
    });

    if (isWindows)
      it('prefers an installed Node in cmd.exe', () => launch('no-such-editor', dirname(process.execPath)));
  });
});
