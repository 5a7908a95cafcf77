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
} from '../../platform/executables/find-executable.ts';
import { findJava } from '../../platform/executables/find-java.ts';
import type { InstallSource } from '../../platform/executables/install-hints.ts';
import { freePort } from '../../platform/free-port.ts';
import type { Peers, ServerExecutable } from '../core/executable.ts';
import { quickStart } from '../core/jar-server.ts';

/**
 * A tick of half a second, since it is the unit of sessions' ends: ZooKeeper's default of two seconds would have a lab wait.
 * Not forced to disk: a killed server loses nothing by it, and no lab switches off the machine.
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

/** One thread that reads and writes, instead of handing each request to another: a sixth less for each, with few clients. */
export const javaFlags: readonly string[] = [
  ...quickStart,
  '-Dzookeeper.nio.numSelectorThreads=1',
  '-Dzookeeper.nio.numWorkerThreads=0',
];

/**
 * What a member of an ensemble is told beyond that. A leader that is cut off is given up after 5 ticks, and two members
 * that had lost sight of each other look again every second at the latest; ZooKeeper's own limit is a minute.
 * One that is started again while it is cut off has no address to listen at yet, and goes on trying: by itself it would give
 * up after 3 s, and end. And a request waits in the thread that has read it while its server has no leader: with one thread
 * for all, everybody would wait behind it.
 */
export const ensembleFlags: readonly string[] = [
  '-Dzookeeper.nio.numWorkerThreads=4',
  '-Dzookeeper.cnxTimeout=1000',
  '-Dzookeeper.leaderConnectDelayDuringRetryMs=100',
  '-Dzookeeper.fastleader.maxNotificationInterval=1000',
  '-Dzookeeper.electionPortBindRetry=0',
];

/** Warnings, but not the stack traces of questions asked before it was ready to answer. */
const quiet: readonly string[] = [
  '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn',
  '-Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.ServerCnxn=off',
];

const origin: InstallSource = {
  packages: { apt: 'zookeeper default-jre-headless', brew: 'zookeeper' },
  home: 'https://zookeeper.apache.org/releases.html',
  variable: 'ZOOKEEPER_HOME',
};

/** Jars of a ZooKeeper: those of a home (a tarball's or Homebrew's), or a package's, whose own manifest names the rest. */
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
 * Makes it a member of an ensemble. Each member has the others at the addresses of its own links, so no two configurations
 * are alike; they are not compared while `reconfigEnabled` is off, which it is by itself. One with a lower id that calls one
 * with a higher is called back, at the address that it announces, which is its true one; so all goes by the exit.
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
  // Without the last, Java goes to addresses of loopback by itself.
  const proxy = [`-DsocksProxyHost=127.0.0.1`, `-DsocksProxyPort=${await exit()}`, '-DsocksNonProxyHosts='];
  return { settings, flags: [...ensembleFlags, ...proxy] };
}

/**
 * As Java reads them: in Latin-1, with a backslash before what is meant as it stands, and other letters by their numbers.
 * Source: https://docs.oracle.com/en/java/javase/21/docs/api/java.base/java/util/Properties.html#load(java.io.Reader)
 */
export function propertiesOf(settings: Readonly<Record<string, string>>): string {
  const written = (unit: string): string =>
    unit === '\\' ? '\\\\' : `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const line = ([name, value]: [string, string]): string => `${name}=${value.replace(/[^ -[\]-~]/g, written)}\n`;
  return Object.entries(settings).map(line).join('');
}

/**
 * From the server's folder, in which it is started: on Windows Java takes '?' for every letter of its arguments that the system's
 * code page lacks. Source: JDK-8368853, as https://github.com/fortify/fcli/pull/1067 tells of it
 */
const configuration = './zoo.cfg';

/** ZooKeeper on Java, from its jars: its own scripts would fork in between. */
export const zooKeeperExecutable: ServerExecutable = {
  origin,

  async find() {
    const [main = ''] = await jars();
    const command = await findJava();
    return {
      path: main,
      version: async () => {
        // A package's 'zookeeper.jar' lies beside one that has its version in its name.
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
