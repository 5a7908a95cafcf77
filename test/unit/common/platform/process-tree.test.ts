/** Tests that cleanup ends when the system's tools fail. Each case needs its own process to imitate a platform. */
import assert from 'node:assert/strict';
import { chmod } from 'node:fs/promises';
import { runCommand } from '../../../../src/common/platform/processes/run-command.ts';
import { itInFullSuite } from '../../../support/full-suite.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

const load = (path: string): string =>
  `await import(${JSON.stringify(import.meta.resolve(`../../../../src/${path}`))})`;

describe('killing processes @posix', function () {
  this.timeout(30_000);
  const scratch = scratchFolder();

  /** Runs code with one of the system's tools replaced. Returns its output, or 'hung' if it does not exit in time. */
  async function runOn(platform: NodeJS.Platform, tool: string, script: string, code: string): Promise<string> {
    await chmod(await scratch.write(tool, `#!/bin/sh\n${script}\n`), 0o755);
    const main = `const { Program } = ${load('break-my-service/deploy/processes/program.ts')};
      const { ServerProcess } = ${load('servers/runtimes/processes/server-process.ts')};
      const { killMarked } = ${load('common/platform/processes/marked-processes.ts')};
      const [command, ...args] = ['/bin/sh', '-c', 'while kill -0 $PPID; do /bin/sleep 0.1; done'];
      const service = () => new Program({ argv: [command, ...args], cwd: '/', env: {} }, console.log);
      const server = () => ServerProcess.start({ command, args }, '/', () => {});
      Object.defineProperty(process, 'platform', { value: '${platform}' });
      ${code}`;
    const env = { ...process.env, PATH: scratch.path(''), DISTRIBUTED_LAB_CACHE: scratch.path('cache') };
    return runCommand(process.execPath, ['-e', main], { env, timeout: 20_000 }).then(
      ({ stdout }) => stdout.trim(),
      (error) => (error.killed ? 'hung' : String(error.stderr)),
    );
  }

  it('ends a service and a server on Windows if taskkill fails', async () => {
    const code = `const both = [service(), await server()];
      await Promise.all(both.map((one) => one.kill()));
      console.log(both[0].ending.en, await both[1].ended);`;
    assert.equal(await runOn('win32', 'taskkill', 'exit 1', code), 'was killed by SIGKILL SIGKILL');
  });

  it('ends a service and a server on macOS if ps fails', async () => {
    const code = `for (const one of [service(), await server()]) await one.kill();
      console.log('ended');`;
    assert.equal(await runOn('darwin', 'ps', 'exit 1', code), 'ended');
  });

  it('kills a parent last, so that an interruption leaves no child that cleanup cannot find', async () => {
    const code = `const { killTree } = ${load('common/platform/processes/process-tree.ts')};
      const parent = (await import('node:child_process')).spawn('/bin/sh', ['-c', '/bin/sleep 20 & echo; wait']);
      await new Promise((resolve) => parent.stdout.once('data', resolve));
      const { kill } = process;
      process.kill = (pid, name) => {
        if (name === 'SIGKILL') console.log(pid === parent.pid ? 'parent' : 'child');
        return kill(pid, name);
      };
      await killTree(parent.pid);`;
    assert.equal(await runOn(process.platform, 'ps', 'exec /bin/ps "$@"', code), 'child\nparent');
  });

  it('cancels a build whose tool has left a descendant behind', async () => {
    // The descendant writes until the pipe closes, and reports when the tool has been reaped.
    const tool = '(while kill -0 $$; do :; done 2>&-; while echo orphaned; do /bin/sleep 0.1; done) &';
    const code = `const { runIn } = ${load('engine/toolchains/run-build-tool.ts')};
      const stop = new AbortController();
      const run = runIn('/', 'exercise', () => setTimeout(() => stop.abort(), 50), stop.signal);
      console.log(await run('tool').catch(({ name }) => name));
      process.exit();`;
    assert.equal(await runOn('linux', 'tool', tool, code), 'AbortError');
  });

  itInFullSuite('gives up on a service or a server that cannot be killed, and says so', async () => {
    const code = `(await import('node:child_process')).ChildProcess.prototype.kill = function () {
        return !this.emit('error', Object.assign(new Error(), { code: 'EPERM', syscall: 'kill' }));
      };
      const failed = (await server()).kill().catch(({ code }) => code);
      await service().kill();
      console.log(await failed);`;
    assert.match(await runOn('win32', 'taskkill', 'exit 1', code), /^Process \d+ is still running.*\nnot-killed$/);
  });

  itInFullSuite('gives up on macOS if ps does not answer', async () => {
    const code = `console.log(await killMarked('NO_SUCH_MARKER=1').catch(({ signal }) => signal));`;
    assert.equal(await runOn('darwin', 'ps', 'exec /bin/sleep 25', code), 'SIGTERM');
  });
});
