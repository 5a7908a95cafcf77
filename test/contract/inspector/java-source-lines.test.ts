/**
 * Tests the Java agent by running unmodified programs in a real sandbox. If a command contains a marker such as
 * '@name', the command must be attributed to the source line with the same marker.
 */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, realpathSync } from 'node:fs';
import { cp, mkdir, readdir, rm, utimes, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, delimiter, dirname, join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import type { Jars } from '../../../src/common/platform/downloads/maven.ts';
import { findJdk } from '../../../src/common/platform/executables/find-java.ts';
import { cacheFolder } from '../../../src/common/platform/files/cache-folder.ts';
import { runCommand } from '../../../src/common/platform/processes/run-command.ts';
import type { Command } from '../../../src/inspector/traffic.ts';
import { channelVariable } from '../../../src/servers/driver-hooks/channel.ts';
import { installJavaAgent, javaAgentOption, withJavaAgent } from '../../../src/servers/driver-hooks/java/install.ts';
import { OriginReader } from '../../../src/servers/driver-hooks/origin-reader.ts';
import { isFullSuite, itInFullSuite } from '../../support/full-suite.ts';
import { type TestSandbox, testSandbox, untilSnapshot } from '../../support/inspector/sandbox.ts';
import {
  currentDrivers,
  jarFiles,
  jedis,
  olderDrivers,
  springBootLoaders,
} from '../../support/servers/java-drivers.ts';
import { withEnvironment } from '../../support/with-environment.ts';

type Sent = Pick<Command, 'operation' | 'args' | 'origin'>;

const fixture = (name: string): string => join(root, 'test', 'fixtures', 'source-lines', 'java', name);
const markerOf = ({ args }: Sent): string | undefined => /@[a-z-]+/.exec(JSON.stringify(args))?.[0];
const isRenewal = (command: Sent): boolean => command.args.includes('renewed') && !command.origin;
const quickStart = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];
const never = new AbortController().signal;

function lineOf(file: string, text: string): { file: string; line: number } {
  const lines = readFileSync(file, 'utf8').split('\n');
  return { file, line: lines.findIndex((line) => line.includes(text)) + 1 };
}

describe('source lines of Java programs', function () {
  this.timeout(300_000);
  let sandbox: TestSandbox;
  let folder: string;
  let java: string;
  let agent: string;
  let env: NodeJS.ProcessEnv;
  let program: ChildProcess | undefined;
  let commands: Sent[] = [];

  before(async () => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'java lines+ ')));
    ({ path: java } = await findJdk('The test'));
    sandbox = await testSandbox(['redis', 'postgres', 'zookeeper', ...(isFullSuite ? (['mariadb'] as const) : [])]);
    const installed = await installJavaAgent(join(cacheFolder(), 'source-lines'), never);
    assert.ok(installed);
    // The copy has no patched classes yet, and its path has spaces and both kinds of quotation marks.
    const home = join(folder, process.platform === 'win32' ? "the 'agent'" : `the "agent's" folder`);
    await cp(dirname(installed), home, { recursive: true, filter: (file) => !file.endsWith('.patched') });
    agent = join(home, basename(installed));
    env = { ...process.env, ...sandbox.environment(process.env), JAVA_TOOL_OPTIONS: withJavaAgent(undefined, agent) };
    const { traffic } = sandbox.inspector;
    const forward = traffic.command;
    traffic.command = (command) => {
      commands.push(command);
      if (isRenewal(command)) program?.stdin?.end();
      forward(command);
    };
  });
  after(async () => {
    await sandbox?.close();
    await rm(folder, { recursive: true, force: true });
  });

  /** Runs Java with the agent. The only permitted output is the JVM's own notice and the notices of libraries. */
  async function run(args: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<void> {
    commands = [];
    const running = runCommand(java, [...quickStart, ...args], { env: { ...env, ...variables }, timeout: 240_000 });
    program = running.child;
    const { stdout, stderr } = await running;
    assert.equal(stdout + stderr.replace(/^(Picked up JAVA_TOOL_OPTIONS|SLF4J|WARNING).*\r?\n|^\r?\n/gm, ''), '');
    await untilSnapshot(sandbox, ({ clients }) => clients.every(({ connections }) => connections === 0));
  }

  /** Copies a fixture to `source` and compiles it. The compiler inherits the agent, as it does in a user's terminal. */
  async function compile(source: string, output: string, jars: readonly string[]): Promise<void> {
    await cp(fixture(basename(source)), source);
    const options = ['-encoding', 'UTF-8', '-proc:none', '-d', output, '-cp', jars.join(delimiter), source];
    await runCommand(java, [...quickStart, '-m', 'jdk.compiler/com.sun.tools.javac.Main', ...options], { env });
  }

  function assertMarkedLines(file: string, prefix: string, sent: readonly Sent[] = commands): void {
    const marked = sent.filter((command) => markerOf(command)?.startsWith(prefix));
    const markers = readFileSync(file, 'utf8').match(new RegExp(`${prefix}[a-z-]*`, 'g'));
    assert.deepEqual(new Set(marked.map(markerOf)), new Set(markers));
    assert.deepEqual(
      marked.map((command) => [markerOf(command), command.origin?.line]),
      marked.map((command) => [markerOf(command), lineOf(file, markerOf(command) ?? '')]),
    );
  }

  /** Runs `action` with an HTTP server that reads the channel as the call gateway does. Returns the requests. */
  async function withGateway(action: (url: string) => Promise<void>): Promise<Sent[]> {
    const requests: Sent[] = [];
    const connections = new Map<Socket, { reader: OriginReader; offset: number }>();
    const server = createServer((request, response) => {
      const { socket } = request;
      const known = connections.get(socket);
      const reader = known?.reader ?? new OriginReader(records, socket.remotePort ?? 0, undefined);
      const origin = reader.originAt(known?.offset ?? 0);
      requests.push({ operation: 'http', args: [request.url], ...(origin && { origin }) });
      request.resume().on('end', () => {
        connections.set(socket, { reader, offset: socket.bytesRead });
        response.end('{}');
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const records = join(env[channelVariable] ?? '', String(port));
    try {
      await mkdir(records, { recursive: true });
      await action(`http://127.0.0.1:${port}`);
      return requests;
    } finally {
      for (const { reader } of connections.values()) reader.close();
      server.close();
      await rm(records, { recursive: true, force: true });
    }
  }

  function describeDrivers(title: string, jars: Jars, isLabProgram = false): void {
    describe(title, () => {
      const drivers = [
        'jedis',
        'postgres',
        'lettuce',
        'redisson',
        'curator',
        'http',
        ...(isFullSuite ? ['mysql'] : []),
      ];
      let source: string;
      const tasksOf = (marker: string): Set<string | undefined> =>
        new Set(commands.filter((command) => markerOf(command) === marker).map(({ origin }) => origin?.task));

      before(async () => {
        const classes = mkdtempSync(join(folder, 'classes '));
        source = join(isLabProgram ? folder : classes, 'Drivers.java');
        const files = await jarFiles(jars);
        await compile(source, classes, files);
        if (isLabProgram) await writeFile(join(classes, 'distributed-lab-sources.txt'), `Drivers.java\t${source}\n`);
        const args = ['-cp', [classes, ...files].join(delimiter), 'Drivers', ...drivers];
        const requests = await withGateway((url) => run(args, { CALL_URL: url }));
        commands.push(...requests);
      });

      for (const driver of drivers) {
        it(`locates every marked command of ${driver}`, () => assertMarkedLines(source, `@${driver}-`));
      }

      it('locates the implicit BEGIN and the COMMIT of JDBC', () => {
        const implicit = commands.filter(({ args }) => /^(BEGIN|COMMIT)/.test(String(args[0])));
        assert.deepEqual(
          implicit.map(({ origin }) => origin?.line),
          [lineOf(source, '@postgres-prepared'), lineOf(source, 'jdbc.commit()')],
        );
      });

      it('names the calling thread on a shared connection, but not in a callback', () => {
        const [main] = tasksOf('@jedis-set');
        assert.match(main ?? '', /^thread:\d+$/);
        for (const driver of ['lettuce', 'redisson', 'curator']) {
          const [other, ...more] = tasksOf(`@${driver}-other-thread`);
          assert.deepEqual([...tasksOf(`@${driver}-one-thread`), ...more], [main]);
          assert.ok(other && other !== main);
        }
        assert.deepEqual([...tasksOf('@lettuce-callback')], [undefined]);
      });

      it("locates Redisson's lock and unlock calls, but not its renewals", () => {
        const lines = commands.filter(({ args }) => args.includes('renewed')).map(({ origin }) => origin?.line);
        assert.deepEqual(
          [...new Set(lines.map((line) => line?.line))],
          [lineOf(source, 'renewed.lock()').line, undefined, lineOf(source, 'renewed.unlock()').line],
        );
      });
    });
  }

  describeDrivers('with current drivers', currentDrivers);
  if (isFullSuite) {
    describeDrivers('with older drivers', olderDrivers);
    describeDrivers('with the source list of a lab program', currentDrivers, true);
  }

  describe('installation', () => {
    it('returns no agent and leaves no files if the download fails', async () => {
      const mirror = createServer((_request, response) => response.writeHead(404).end());
      await once(mirror.listen(0, '127.0.0.1'), 'listening');
      const DISTRIBUTED_LAB_MAVEN = `http://127.0.0.1:${(mirror.address() as AddressInfo).port}`;
      const target = join(folder, 'offline');
      try {
        assert.equal(
          await withEnvironment({ DISTRIBUTED_LAB_MAVEN }, () => installJavaAgent(target, never)),
          undefined,
        );
      } finally {
        mirror.close();
      }
      assert.deepEqual(await readdir(target), []);
    });

    itInFullSuite('returns an agent in a non-ASCII folder only if Java can start with it', async () => {
      const usable = await withEnvironment({ LC_ALL: 'C.UTF-8' }, () => installJavaAgent(join(folder, '张三'), never));
      assert.ok(usable);
      await cp(join(folder, '张三'), join(folder, '李四'), { recursive: true });
      await withEnvironment({ LC_ALL: 'C' }, async () => {
        const jar = await installJavaAgent(join(folder, '李四'), never);
        const starting = runCommand(java, [javaAgentOption(usable), '-version']);
        assert.equal(jar !== undefined, await starting.then(Boolean, () => false));
      });
    });
  });

  describe('project layouts', () => {
    let jars: string[];
    let project: string;
    let source: string;
    let classes: string;
    const runShop = (location: string, ...args: string[]): Promise<void> =>
      run(['-cp', [location, ...jars].join(delimiter), 'shop.Shop', ...args]);
    const orderLines = (): unknown[] => commands.filter(markerOf).map(({ origin }) => origin?.line);
    const orderStack = (): unknown => commands.find(markerOf)?.origin?.stack;
    const shopFrames = (): object[] => [
      { ...lineOf(source, '@shop'), name: 'Shop.order' },
      { ...lineOf(source, 'Shop::order'), name: 'Shop.main' },
    ];
    const runJarTool = (...args: string[]): Promise<unknown> =>
      runCommand(java, [...quickStart, '-m', 'jdk.jartool/sun.tools.jar.Main', ...args], { cwd: project });

    before(async () => {
      jars = await jarFiles(jedis);
      project = join(folder, 'project');
      source = join(project, 'src', 'main', 'java', 'shop', 'Shop.java');
      classes = join(project, 'target', 'classes');
      await compile(source, classes, jars);
    });

    it('finds the source of a Maven project, and patches a class again if its cached copy is damaged', async () => {
      const cached = (await readdir(dirname(agent))).filter((name) => name.endsWith('.patched'));
      for (const name of cached) await writeFile(join(dirname(agent), name), 'damaged');
      await runShop(classes);
      assertMarkedLines(source, '@shop');
      assert.deepEqual(orderStack(), shopFrames());
    });

    it('runs the program normally without the channel', async () => {
      await run(['-cp', [classes, ...jars].join(delimiter), 'shop.Shop'], { [channelVariable]: join(folder, 'none') });
      assert.deepEqual(orderLines(), [undefined]);
    });

    itInFullSuite('finds the source of a Gradle project and of a JAR', async () => {
      const output = join(project, 'build', 'classes', 'java', 'main');
      const jar = join(project, 'build', 'libs', 'shop.jar');
      await cp(classes, output, { recursive: true });
      await mkdir(dirname(jar));
      await runJarTool('cf', jar, '-C', classes, '.');
      for (const location of [output, jar]) {
        await runShop(location);
        assertMarkedLines(source, '@shop');
      }
    });

    for (const [launcher, loader] of Object.entries(springBootLoaders)) {
      itInFullSuite(`finds the source of a Spring Boot JAR with ${launcher}`, async () => {
        const content = mkdtempSync(join(folder, 'boot '));
        const jar = join(project, 'target', 'boot.jar');
        await cp(classes, join(content, 'BOOT-INF', 'classes'), { recursive: true });
        for (const file of jars) await cp(file, join(content, 'BOOT-INF', 'lib', basename(file)));
        await writeFile(join(project, 'manifest.txt'), `Main-Class: ${launcher}\nStart-Class: shop.Shop\n`);
        await runJarTool('xf', ...(await jarFiles(loader)));
        await runJarTool('c0fm', jar, 'manifest.txt', 'org', 'META-INF', '-C', content, 'BOOT-INF');
        await run(['-jar', jar]);
        assertMarkedLines(source, '@shop');

        // The same classes, as a module that a sibling module packages.
        const sibling = join(folder, 'web', 'target', 'web.jar');
        await mkdir(dirname(sibling), { recursive: true });
        await writeFile(join(folder, 'pom.xml'), '<project/>');
        await runJarTool('cf', join(content, 'BOOT-INF', 'lib', 'project-1.0-SNAPSHOT.jar'), '-C', classes, '.');
        await runJarTool('c0fm', sibling, 'manifest.txt', 'org', 'META-INF', '-C', content, 'BOOT-INF/lib');
        for (const name of ['org', 'META-INF']) await rm(join(project, name), { recursive: true });
        await run(['-jar', sibling]);
        assert.deepEqual(orderStack(), shopFrames());
      });
    }

    itInFullSuite('works with the source launcher', async () => {
      await run(['-cp', jars.join(delimiter), source]);
      assertMarkedLines(source, '@shop');
    });

    itInFullSuite('shows only correct lines during a flood of reads, and still locates a lock', async () => {
      await runShop(classes, 'flood');
      assertMarkedLines(source, '@shop');
      assertMarkedLines(
        source,
        '@flood',
        commands.filter(({ origin }) => origin),
      );
    });

    itInFullSuite('shows no line for classes outside a known layout, or after the source was edited', async () => {
      await cp(classes, join(project, 'elsewhere'), { recursive: true });
      await runShop(join(project, 'elsewhere'));
      assert.deepEqual(orderLines(), [undefined]);
      assert.deepEqual(
        orderStack(),
        shopFrames().map((frame) => ({ ...frame, file: 'Shop.java', library: true })),
      );
      await utimes(source, new Date(), new Date());
      await runShop(classes);
      assert.deepEqual(orderLines(), [undefined]);
    });
  });
});
