/** Runs Java's HTTP clients and servers through a gateway, with the agent. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { cp, mkdtemp, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { Credentials } from '../../src/break-my-service/deploy/isolation/credentials.ts';
import { type AppCommand, Gateway } from '../../src/break-my-service/deploy/traffic/gateway.ts';
import { findJdk } from '../../src/common/platform/executables/find-java.ts';
import { runCommand } from '../../src/common/platform/processes/run-command.ts';
import { SourceLines } from '../../src/inspector/origins/source-lines.ts';
import { openHooksFolder } from '../../src/servers/driver-hooks/hooks-folder.ts';
import { installJavaAgent } from '../../src/servers/driver-hooks/java/install.ts';
import type { Address } from '../../src/servers/network/link.ts';
import { resolved } from '../support/app/fixture-service.ts';
import { isFullSuite, itInFullSuite } from '../support/full-suite.ts';
import { jarFiles } from '../support/servers/java-drivers.ts';

const fixtures = join(root, 'test', 'fixtures', 'source-lines', 'java');
const quickStart = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];
const faults = isFullSuite ? 'reset,late' : 'reset';

describe('calls of Java programs', function () {
  this.timeout(300_000);
  let folder: string;
  let sourceLines: SourceLines;

  before(async () => {
    folder = await realpath(await mkdtemp(join(tmpdir(), 'java calls ')));
    await cp(fixtures, folder, { recursive: true });
    assert.ok(await installJavaAgent(await openHooksFolder(), new AbortController().signal));
    sourceLines = await SourceLines.open();
  });
  after(async () => {
    await sourceLines?.close();
    await rm(folder, { recursive: true, force: true });
  });

  async function callsOf(main: string, jars: readonly string[]): Promise<AppCommand[]> {
    const { path: java } = await findJdk('The test');
    const classPath = ['-cp', ['.', ...jars].join(delimiter)];
    const javac = ['-m', 'jdk.compiler/com.sun.tools.javac.Main', '-proc:none'];
    await runCommand(java, [...quickStart, ...javac, ...classPath, `${main}.java`], { cwd: folder });
    const address = Promise.withResolvers<Address>();
    const callees = new Map([['echo', { address: () => address.promise, gateway: undefined }]]);
    const credentials = new Credentials(resolved({}, 'no-project'));
    const commands: AppCommand[] = [];
    const late: Promise<void>[] = [];
    const before = async (command: AppCommand): Promise<void> => {
      const { call } = command;
      commands.push(command);
      if (call?.path.endsWith('/reset')) call.route = async () => undefined;
      if (call?.path.endsWith('/late')) late.push(call.closed);
      await Promise.all(late);
    };
    const options = { endpoints: new Map(), services: [], sourceLines, credentials, callees };
    const gateway = await Gateway.open('A', options, { before, after() {}, closed() {} });
    try {
      const properties = [`-Dlink=http://127.0.0.1:${gateway.callPorts.get('echo')}`, `-Dfaults=${faults}`];
      const env = { ...process.env, ...sourceLines.environment(process.env) };
      const args = [...quickStart, '-Xverify:all', ...properties, ...classPath, main];
      const running = runCommand(java, args, { cwd: folder, env, timeout: 240_000 });
      running.child.stdout?.once('data', (port) => address.resolve({ host: '127.0.0.1', port: Number(port) }));
      await running;
      assert.deepEqual(gateway.undecoded, []);
      return commands;
    } finally {
      await gateway.close();
    }
  }

  function lineOf(name: string, marker: string | undefined): { file: string; line: number } {
    const file = join(folder, `${name}.java`);
    const lines = readFileSync(file, 'utf8').split('\n');
    return { file, line: lines.findIndex((line) => line.split('// ')[1]?.includes(`@${marker}`)) + 1 };
  }

  /** @param resending the clients that repeat a POST after a reset */
  function assertCalls(main: string, commands: readonly AppCommand[], resending: readonly string[]): void {
    const resets: unknown[] = [];
    for (const { call, origin } of commands) {
      const [, client, thread, step] = call?.path.split('/') ?? [];
      if (step === 'reset') resets.push(client);
      assert.deepEqual(
        [call?.path, origin?.line, origin?.stack?.[1], origin?.task],
        [call?.path, lineOf(main, client), { ...lineOf('Calls', step), name: 'Calls.check' }, `thread:${thread}`],
      );
    }
    const connections = new Set(commands.map(({ connection }) => connection));
    assert.ok(connections.size < commands.length, 'No connection was reused.');
    assert.deepEqual(new Set(resets.filter((client, i) => client === resets[i - 1])), new Set(resending));
  }

  it("reports the line, stack and thread of each call with the JDK's clients", async () => {
    assertCalls('Calls', await callsOf('Calls', []), ['buffered']);
  });

  itInFullSuite('reports them with Spring, Feign, Hutool, Apache HttpClient and OkHttp', async () => {
    const jars = await jarFiles(JSON.parse(readFileSync(join(fixtures, 'http-clients.json'), 'utf8')));
    assertCalls('LibraryCalls', await callsOf('LibraryCalls', jars), ['hutool', 'okhttp', 'enqueue']);
  });
});
