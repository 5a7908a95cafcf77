/**
 * Runs servers that are distributed as JARs. The JARs are downloaded once and launched by a small Java main class,
 * either on the local JVM or in an image that includes Java. Eureka has no official image, and RocketMQ's own scripts
 * request gigabytes of memory and listen on every interface. Each `jars.json` lists the Maven dependencies of
 * `rocketmq-broker` or `spring-cloud-starter-netflix-eureka-server`, without gRPC, TLS, AWS and the dashboard.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { access, writeFile } from 'node:fs/promises';
import { basename, delimiter, join } from 'node:path';
import { fetchJars, type Jars } from '../../common/platform/downloads/maven.ts';
import { findJava, findJdk, oldestJava } from '../../common/platform/executables/find-java.ts';
import { javaPackages as origin } from '../../common/platform/executables/install-hints.ts';
import { cacheFolder } from '../../common/platform/files/cache-folder.ts';
import { runCommand } from '../../common/platform/processes/run-command.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import { serverKindInfo } from '../../common/servers/server-kinds.ts';
import { text } from '../../common/text/text.ts';
import type { ServerAdmin } from './admin.ts';
import type { ServerExecutable } from './executable.ts';
import type { ServerDefinition } from './server.ts';
import { cachedTemplate, templateError } from './template-cache.ts';

/** JVM options that favor fast startup: the C1 compiler only, class data sharing if available, and a small heap. */
export const quickStart: readonly string[] = [
  '-XX:TieredStopAtLevel=1',
  '-Xshare:auto',
  '-XX:+UseSerialGC',
  '-Xms32m',
  '-Xmx256m',
];

/** The address, data folder and peer addresses needed to launch a server. */
export interface JarLaunchContext {
  readonly host: string;
  readonly port: number;
  /** Folder for the server's data and logs. */
  readonly folder: string;
  /** Addresses of the other members, as 'host:port'. */
  readonly peers: readonly string[];
}

interface JarServer {
  readonly admin: ServerAdmin;
  readonly version: string;
  readonly jars: Jars;
  /** Total size of the JARs. */
  readonly megabytes: number;
  /** The server's port inside a container. */
  readonly port: number;
  /** Folder of the JARs bundled with the official image. They precede the downloaded JARs on the classpath. */
  readonly inImage?: string;
  /** Source code of the `Main` class. */
  readonly main: string;
  readonly flags?: readonly string[];
  /** Returns the Java system properties for a launch. */
  properties(site: JarLaunchContext): Readonly<Record<string, string | number | boolean>>;
}

/**
 * Targets the oldest supported Java version, so the output runs on any supported JVM regardless of the JDK that built
 * it.
 */
const compiler = ['com.sun.tools.javac.Main', '-proc:none', '-source', `${oldestJava}`, '-target', `${oldestJava}`];

const digestOf = (content: unknown): string =>
  createHash('sha256').update(JSON.stringify(content)).digest('hex').slice(0, 12);

/**
 * Returns the container's start script. It must work on Java 8, which cannot run source files directly, keeps its
 * compiler in tools.jar, and does not recognize `--add-opens`.
 */
const startScript = (inImage?: string): string => `set -e
jars="${inImage ? `${inImage}/*:` : ''}/jars/*"
[ -f /tmp/compiled ] || java ${quickStart.join(' ')} -cp "$JAVA_HOME/lib/tools.jar:$jars" com.sun.tools.javac.Main -proc:none -encoding UTF-8 -d /tmp /Main.java
: > /tmp/compiled
exec java -XX:+IgnoreUnrecognizedVMOptions "$@" -cp "/tmp:$jars" Main
`;

export function jarServer({
  admin,
  version,
  jars,
  megabytes,
  port: containerPort,
  inImage,
  main,
  flags = [],
  properties,
}: JarServer): ServerDefinition {
  const { kind } = admin;
  const name = `${serverKindInfo[kind].name} ${version}`;
  const home = (): string => join(cacheFolder(), 'jars', `${kind}-${digestOf(jars)}`);
  const missing = (): [string, string][] =>
    Object.entries(jars).filter(([path]) => !existsSync(join(home(), basename(path))));
  const argumentsAt = (site: JarLaunchContext): string[] => [
    // Thread pools scale with the processor count and could exceed the container's limits.
    ...[...quickStart, '-XX:ActiveProcessorCount=2', ...flags],
    ...Object.entries(properties(site)).map(([key, value]) => `-D${key}=${value}`),
  ];
  const serially = serialQueue();

  /** Compiles the `Main` class, unless it is cached, and returns its folder. */
  const compiled = (command: string): Promise<string> =>
    cachedTemplate({
      of: [kind, digestOf([jars, main])],
      account: undefined,
      load: (folder) => access(join(folder, 'Main.class')).then(() => folder),
      async make(folder) {
        await writeFile(join(folder, 'Main.java'), main);
        const args = [...quickStart, '-cp', join(home(), '*'), ...compiler, '-d', '.', 'Main.java'];
        await runCommand(command, args, { cwd: folder, timeout: 120_000, windowsHide: true }).catch(
          (cause: unknown) => {
            throw templateError('no-server-binary', name, [command, ...args].join(' '), cause);
          },
        );
      },
    });

  const program: ServerExecutable = {
    origin,
    async find() {
      await findJava();
      return { path: home(), version: async () => version, ...(missing().length > 0 && { toFetch: megabytes }) };
    },
    async prepare(_folder, port, _secret, signal, group) {
      const { path: command } = await findJdk(name);
      const endpoint = { host: '127.0.0.1', port };
      group?.listens('peer', endpoint);
      const links = group?.members.filter((id) => id !== group.id).map((id) => group.reach(id, 'peer'));
      const peers = (await Promise.all(links ?? [])).map((link) => `${link.host}:${link.port}`);
      const path = [await unlessAborted(signal, compiled(command)), join(home(), '*')].join(delimiter);
      return { command, args: [...argumentsAt({ ...endpoint, folder: '.', peers }), '-cp', path, 'Main'], endpoint };
    },
  };

  return {
    admin: admin,
    executable: program,
    container(_secret, group) {
      const peers = [...(group?.addresses ?? [])].flatMap(([id, host]) =>
        id === group?.id ? [] : `${host}:${containerPort}`,
      );
      return {
        port: containerPort,
        command: ['sh', '/start.sh', ...argumentsAt({ host: '0.0.0.0', port: containerPort, folder: '/tmp', peers })],
        files: [
          { target: '/Main.java', content: main },
          { target: '/start.sh', content: startScript(inImage) },
        ],
        folders: [{ source: home(), target: '/jars' }],
        access: {},
      };
    },
    fetch(signal, progress) {
      const message = text(
        `Downloading ${name} (${megabytes} MB, first use only)`,
        `正在下载 ${name}（${megabytes} MB，仅此一次）`,
      );
      // Downloads run one at a time, so the second server of a cluster finds the JARs already cached.
      const fetched = serially(() =>
        fetchJars(Object.fromEntries(missing()), home(), signal, (fraction) => progress({ text: message, fraction })),
      );
      return unlessAborted(signal, fetched);
    },
  };
}
