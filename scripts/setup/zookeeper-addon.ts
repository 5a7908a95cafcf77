/** The native client of ZooKeeper, compiled for the Node of VS Code, which is the one that runs this. */
import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { addonFolder, addonPackage, addonVersion } from '../../src/platform/node/zookeeper-addon.ts';
import { text } from '../../src/protocol/text.ts';
import { install, mayInstall, missing } from './apt.ts';
import { nodeHeaders } from './node-headers.ts';
import { makeFolder, npm } from './npm-packages.ts';
import { type Detail, step } from './progress.ts';

/** The packages of Debian that it is compiled with. */
export const addonIsMadeWith = ['g++', 'make', 'python3'];

/**
 * Makes it in the cache, unless it is there.
 * @throws CommandFailed with the compiler's last lines
 */
export async function installZooKeeperAddon(): Promise<void> {
  if (addonPackage()) return;
  const needed = (await mayInstall()) ? await missing(addonIsMadeWith) : [];
  if (needed.length > 0) {
    await step(text(`Installing ${needed.join(', ')}`, `安装 ${needed.join('、')}`), (detail) =>
      install(needed, detail),
    );
  }
  await step(
    text(
      'Compiling the native client of ZooKeeper (20 seconds, once)',
      '编译 ZooKeeper 原生客户端（约 20 秒，仅此一次）',
    ),
    (detail) => makeFolder(addonFolder(), (dir) => compileIn(dir, detail)),
  );
}

async function compileIn(dir: string, detail: Detail): Promise<void> {
  // Debian's npm brings a node-gyp that links addons with Debian's own Node, whatever Node it is for.
  await npm(dir, ['install', '--ignore-scripts', 'node-gyp@13.1.0', `zookeeper@${addonVersion}`], detail);
  const modules = join(dir, 'node_modules');
  mend(modules);
  await npm(dir, ['rebuild', '--foreground-scripts'], detail, {
    ...nodeHeaders(),
    npm_config_node_gyp: join(modules, 'node-gyp', 'bin', 'node-gyp.js'),
    npm_config_ignore_scripts: 'false',
    MAKEFLAGS: `-j${availableParallelism()}`,
  });
}

interface Mend {
  /** Below the package. */
  readonly file: string;
  readonly was: string;
  readonly is: string;
}

/**
 * The C client closes its socket by itself, and the addon goes on watching the number of it until it connects again.
 * Whatever socket of the process gets that number meanwhile is taken out of the event loop then: it hears nothing any more,
 * or Node aborts. Node aborts as well when the number is free and the loop is about to wait for it.
 */
const mends: readonly Mend[] = [
  {
    // After too long a silence the number is forgotten with the socket.
    file: 'src/node-zk.cpp',
    was: `        if (rc) {
            LOG_ERROR("yield:zookeeper_interest returned error`,
    is: `        if (rc) {
            if (zk_io) {
                uv_close((uv_handle_t*) zk_io, delete_on_close);
                zk_io = NULL;
            }
            fd = -1;
            LOG_ERROR("yield:zookeeper_interest returned error`,
  },
  {
    // Before it connects anew the client may ask for a pause, of a sixtieth of the session timeout; the addon let a third go by.
    file: 'src/node-zk.cpp',
    was: `                zk_io = NULL;
            }
            return;
        }`,
    is: `                zk_io = NULL;
            }
            int64_t pause = tv.tv_sec * 1000 + tv.tv_usec / 1000.;
            uv_timer_start(&zk_timer, &zk_timer_cb, pause, pause);
            return;
        }`,
  },
  {
    // After a request that could not be sent the socket stays; that it is broken is heard from the event loop, as otherwise.
    file: 'scripts/prepublish.js',
    was: 'shell.echo("Decompressed file");',
    is: `const client = \`\${env.sourceFolder}/src/zookeeper.c\`;
        const source = shell.cat(client).toString();
        const [was, is] = ["if (adaptor_send_queue(zh, 0) < 0) {", "if (adaptor_send_queue(zh, 0), 0) {"];
        if (!source.includes(was)) throw new Error("zookeeper.c is not the source that we know how to mend");
        shell.ShellString(source.replace(was, is)).to(client);`,
  },
];

function mend(modules: string): void {
  for (const { file, was, is } of mends) {
    const path = join(modules, 'zookeeper', file);
    const source = readFileSync(path, 'utf8');
    if (!source.includes(was)) throw new Error(`${path} is not the source that we know how to mend`);
    writeFileSync(
      path,
      source.replace(was, () => is),
    );
  }
}
