/** Servers that are jars: fetched once, and started by a few lines of Java, on this machine's Java or in an image that has one. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { access, writeFile } from 'node:fs/promises';
import { basename, delimiter, join } from 'node:path';
import { fetchJars, type Jars } from '../../platform/downloads/maven.ts';
import { findJava, findJdk, oldestJava } from '../../platform/executables/find-java.ts';
import { javaPackages as origin } from '../../platform/executables/install-hints.ts';
import { cacheFolder } from '../../platform/files/cache-folder.ts';
import { runCommand } from '../../platform/processes/run-command.ts';
import { serialQueue } from '../../platform/serial-queue.ts';
import { unlessAborted } from '../../platform/timeouts.ts';
import { serverKindInfo } from '../../protocol/server-kinds.ts';
import { text } from '../../protocol/text.ts';
import type { ServerAdmin } from './admin.ts';
import type { ServerExecutable } from './executable.ts';
import type { ServerDefinition } from './server.ts';
import { cachedTemplate, templateError } from './template-cache.ts';

/** For a quick start rather than a long life: the first compiler alone, classes shared where they are, a small heap. */
export const quickStart: readonly string[] = [
  '-XX:TieredStopAtLevel=1',
  '-Xshare:auto',
  '-XX:+UseSerialGC',
  '-Xms32m',
  '-Xmx256m',
];

/** Where a server is, and where the others of its group are. */
export interface JarLaunchContext {
  readonly host: string;
  readonly port: number;
  /** For its data and logs. */
  readonly folder: string;
  /** 'host:port' */
  readonly peers: readonly string[];
}

interface JarServer {
  readonly admin: ServerAdmin;
  readonly version: string;
  readonly jars: Jars;
  /** Of all of them. */
  readonly megabytes: number;
  /** Its own, in a container. */
  readonly port: number;
  /** Where its official image has its own jars, which go before the fetched ones. */
  readonly inImage?: string;
  /** Source of the class `Main`. */
  readonly main: string;
  readonly flags?: readonly string[];
  /** System properties. */
  properties(site: JarLaunchContext): Readonly<Record<string, string | number | boolean>>;
}

/** What it makes runs on any Java that is new enough, whichever has made it. */
const compiler = ['com.sun.tools.javac.Main', '-proc:none', '-source', `${oldestJava}`, '-target', `${oldestJava}`];

const digestOf = (content: unknown): string =>
  createHash('sha256').update(JSON.stringify(content)).digest('hex').slice(0, 12);

/** An image may have Java 8, which runs no file of source, has its compiler in tools.jar, and knows no `--add-opens`. */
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
  port: usual,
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
    // Pools of threads grow with the processors, beyond what a container may have.
    ...[...quickStart, '-XX:ActiveProcessorCount=2', ...flags],
    ...Object.entries(properties(site)).map(([key, value]) => `-D${key}=${value}`),
  ];
  const serially = serialQueue();

  /** The folder of the class `Main`: compiled once, and not at each start. */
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
      const ways = group?.members.filter((id) => id !== group.id).map((id) => group.reach(id, 'peer'));
      const peers = (await Promise.all(ways ?? [])).map((way) => `${way.host}:${way.port}`);
      const path = [await unlessAborted(signal, compiled(command)), join(home(), '*')].join(delimiter);
      return { command, args: [...argumentsAt({ ...endpoint, folder: '.', peers }), '-cp', path, 'Main'], endpoint };
    },
  };

  return {
    admin: admin,
    executable: program,
    container(_own, group) {
      const peers = [...(group?.addresses ?? [])].flatMap(([id, host]) => (id === group?.id ? [] : `${host}:${usual}`));
      return {
        port: usual,
        command: ['sh', '/start.sh', ...argumentsAt({ host: '0.0.0.0', port: usual, folder: '/tmp', peers })],
        files: [
          { target: '/Main.java', content: main },
          { target: '/start.sh', content: startScript(inImage) },
        ],
        folders: [{ source: home(), target: '/jars' }],
        access: {},
      };
    },
    fetch(signal, progress) {
      const words = text(`Fetching ${name} (${megabytes} MB, once)`, `正在下载 ${name}（${megabytes} MB，仅此一次）`);
      // One after the other: the second server of a group finds all there.
      const fetched = serially(() =>
        fetchJars(Object.fromEntries(missing()), home(), signal, (fraction) => progress({ text: words, fraction })),
      );
      return unlessAborted(signal, fetched);
    },
  };
}
