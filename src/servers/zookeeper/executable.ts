import { existsSync } from 'node:fs';
import { mkdir, realpath, writeFile } from 'node:fs/promises';
import { basename, delimiter, dirname, join } from 'node:path';
import {
  expandGlob,
  firstExecutable,
  inHomebrew,
  notInstalled,
  onPath,
  outputOf,
} from '../../common/platform/executables/find-executable.ts';
import { findJava } from '../../common/platform/executables/find-java.ts';
import type { InstallSource } from '../../common/platform/executables/install-hints.ts';
import { freePort } from '../../common/platform/free-port.ts';
import type { Peers, ServerExecutable } from '../core/executable.ts';
import { quickStart } from '../core/jar-server.ts';

/**
 * ZooKeeper settings for the labs. Sessions expire only on tick boundaries, so the tick is half a second. The default
 * two-second tick would slow the labs down. `forceSync` is off because it only protects against machine failures, which
 * no lab simulates. Killing the server process does not lose unsynced data.
 */
export const zooKeeperConfiguration: Readonly<Record<string, string>> = {
  tickTime: '500',
  initLimit: '10',
  syncLimit: '5',
  minSessionTimeout: '1000',
  maxSessionTimeout: '60000',
  maxClientCnxns: '0',
  'admin.enableServer': 'false',
  '4lw.commands.whitelist': 'srvr,ruok,stat,mntr,cons,wchs',
  forceSync: 'no',
  preAllocSize: '256',
};

/**
 * JVM flags that make ZooKeeper handle I/O on one thread instead of using worker threads. When there are few clients, a
 * single thread reduces the cost per request by one sixth.
 */
export const javaFlags: readonly string[] = [
  ...quickStart,
  '-Dzookeeper.nio.numSelectorThreads=1',
  '-Dzookeeper.nio.numWorkerThreads=0',
];

/**
 * Additional JVM flags for an ensemble member.
 * - Followers disconnect from an unreachable leader after 5 ticks. These flags make disconnected members retry at least
 *   once a second. By default, the retry interval grows to a minute.
 * - If a member restarts during a partition, it cannot bind to its address yet and must keep retrying. By default, the
 *   member would exit after 3 seconds.
 * - While a server has no leader, each incoming request blocks a thread. Worker threads prevent one such request from
 *   blocking all other clients.
 */
export const ensembleFlags: readonly string[] = [
  '-Dzookeeper.nio.numWorkerThreads=4',
  '-Dzookeeper.cnxTimeout=1000',
  '-Dzookeeper.leaderConnectDelayDuringRetryMs=100',
  '-Dzookeeper.fastleader.maxNotificationInterval=1000',
  '-Dzookeeper.electionPortBindRetry=0',
];

/** Logs warnings, except the stack traces caused by requests that arrive before the server is ready. */
const quiet: readonly string[] = [
  '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn',
  '-Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.ServerCnxn=off',
];

const origin: InstallSource = {
  packages: { apt: 'zookeeper default-jre-headless', brew: 'zookeeper' },
  home: 'https://zookeeper.apache.org/releases.html',
  variable: 'ZOOKEEPER_HOME',
};

/**
 * Returns ZooKeeper's classpath, from either an installation folder (tarball or Homebrew) or a distribution package,
 * whose JAR manifest lists its dependencies.
 */
async function jars(): Promise<string[]> {
  const scripts = await firstExecutable([...onPath('zkServer.sh'), ...onPath('zkServer')]);
  const homes = [
    process.env.ZOOKEEPER_HOME,
    scripts && dirname(dirname(await realpath(scripts))),
    ...inHomebrew('opt/zookeeper/libexec'),
    '/opt/zookeeper',
    '/usr/share/zookeeper',
    '/usr/lib/zookeeper',
  ];
  for (const home of homes) {
    if (!home) continue;
    for (const folder of [join(home, 'lib'), home]) {
      const [main] = await expandGlob(join(folder, 'zookeeper-[0-9]*.jar'));
      if (main) return [main, join(home, '*'), join(home, 'lib', '*')];
    }
  }
  const packaged = '/usr/share/java/zookeeper.jar';
  if (existsSync(packaged)) return [packaged, '/usr/share/java/slf4j-simple.jar'];
  throw notInstalled('ZooKeeper', origin);
}

/**
 * Configures the server as an ensemble member. Each member connects to its peers through its own links, so every
 * member's configuration is different. ZooKeeper allows these differences as long as `reconfigEnabled` is off, which is
 * the default.
 * When a member connects to a peer with a higher ID, the peer connects back to the member's advertised address. That
 * second connection would bypass the links, so all peer traffic is routed through the SOCKS proxy.
 * Source: ZooKeeper 3.8 and 3.9, QuorumCnxManager.handleConnection, QuorumPeer.processReconfig.
 */
async function joinEnsemble(
  data: string,
  { id, members, listens, reach, socksPort: exit }: Peers,
): Promise<{ readonly settings: Record<string, string>; readonly flags: readonly string[] }> {
  const settings: Record<string, string> = {};
  for (const [i, member] of members.entries()) {
    const ports: number[] = [];
    for (const name of ['quorum', 'election']) {
      const port = member === id ? await freePort() : (await reach(member, name)).port;
      if (member === id) listens(name, { host: '127.0.0.1', port });
      ports.push(port);
    }
    settings[`server.${i + 1}`] = ['127.0.0.1', ...ports].join(':');
  }
  await mkdir(data, { recursive: true });
  await writeFile(join(data, 'myid'), `${members.indexOf(id) + 1}\n`);
  // Unless socksNonProxyHosts is empty, Java bypasses the proxy for loopback addresses.
  const proxy = [`-DsocksProxyHost=127.0.0.1`, `-DsocksProxyPort=${await exit()}`, '-DsocksNonProxyHosts='];
  return { settings, flags: [...ensembleFlags, ...proxy] };
}

/**
 * Formats settings as a Java properties file. Java reads the file as Latin-1 with backslash escapes, so backslashes are
 * doubled and characters outside printable ASCII become Unicode escapes.
 * Source: https://docs.oracle.com/en/java/javase/21/docs/api/java.base/java/util/Properties.html#load(java.io.Reader)
 */
export function propertiesOf(settings: Readonly<Record<string, string>>): string {
  const written = (unit: string): string =>
    unit === '\\' ? '\\\\' : `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const line = ([name, value]: [string, string]): string => `${name}=${value.replace(/[^ -[\]-~]/g, written)}\n`;
  return Object.entries(settings).map(line).join('');
}

/**
 * Path of the configuration file, relative to the server's working directory. An absolute path could contain characters
 * outside the system code page. Java on Windows replaces such characters in arguments with '?'.
 * Source: JDK-8368853, as described in https://github.com/fortify/fcli/pull/1067
 */
const configuration = './zoo.cfg';

/** Runs ZooKeeper directly from its JARs, because its startup scripts would fork an intermediate process. */
export const zooKeeperExecutable: ServerExecutable = {
  origin,

  async find() {
    const [main = ''] = await jars();
    const command = await findJava();
    return {
      path: main,
      version: async () => {
        // Distribution packages install 'zookeeper.jar' next to a JAR that has the version in its name.
        const folder = dirname(main);
        const named = (await expandGlob(join(folder, 'zookeeper-[0-9]*.jar')))[0] ?? main;
        const javaVersion = /version "([^"]+)"/.exec(await outputOf(command, ['-version']))?.[1] ?? '?';
        return `${/-(\d[\d.]*)\.jar$/.exec(basename(named))?.[1] ?? ''} (Java ${javaVersion})`.trim();
      },
    };
  },

  async prepare(folder, port, _secret, _signal, peers) {
    const data = join(folder, 'data');
    const ensemble = peers && (await joinEnsemble(data, peers));
    const settings = {
      ...zooKeeperConfiguration,
      ...ensemble?.settings,
      dataDir: data,
      clientPort: String(port),
      clientPortAddress: '127.0.0.1',
    };
    await writeFile(join(folder, 'zoo.cfg'), propertiesOf(settings));
    const [command, classPath] = await Promise.all([findJava(), jars()]);
    const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
    const args = [
      ...javaFlags,
      ...(ensemble?.flags ?? []),
      ...quiet,
      '-cp',
      classPath.join(delimiter),
      main,
      configuration,
    ];
    return { command, args, endpoint: { host: '127.0.0.1', port } };
  },
};
