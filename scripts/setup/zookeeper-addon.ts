/** Compiles the native ZooKeeper client for the running Node, which is the version that VS Code uses. */
import { readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { addonFolder, addonPackage, addonVersion } from '../../src/common/platform/node/zookeeper-addon.ts';
import { text } from '../../src/common/protocol/text.ts';
import { install, mayInstall, missing } from './apt.ts';
import { interrupted } from './cleanup-on-exit.ts';
import { installNodeHeaders } from './node-headers.ts';
import { makeFolder, npm } from './npm-packages.ts';
import { type Detail, step } from './progress.ts';
import { run } from './run-command.ts';

/** The Debian packages needed to compile the addon. */
export const addonIsMadeWith = ['g++', 'make', 'python3'];

/**
 * Compiles the addon unless the cache has a copy that loads.
 * @throws CommandFailed if compilation fails or the compiled addon does not load.
 */
export async function installZooKeeperAddon(): Promise<void> {
  try {
    await verifyAddon(addonFolder());
    return;
  } catch {
    interrupted.throwIfAborted();
    await rm(addonFolder(), { recursive: true, force: true });
  }
  const needed = (await mayInstall()) ? await missing(addonIsMadeWith) : [];
  if (needed.length > 0) {
    await step(text(`Installing ${needed.join(', ')}`, `安装 ${needed.join('、')}`), (detail) =>
      install(needed, detail),
    );
  }
  await step(
    text(
      'Compiling the native ZooKeeper client (first run only, about 30 seconds)',
      '编译 ZooKeeper 原生客户端（约 30 秒，仅此一次）',
    ),
    (detail) => makeFolder(addonFolder(), (dir) => compileIn(dir, detail)),
  );
}

/**
 * Loads the addon in a child process, because an incompatible addon can crash Node.
 * @throws CommandFailed if the addon is missing or does not load.
 */
async function verifyAddon(folder: string): Promise<void> {
  await run(process.execPath, ['--eval', 'require(process.argv[1])', addonPackage(folder)], { limit: 60_000 });
}

async function compileIn(dir: string, detail: Detail): Promise<void> {
  // Install a separate node-gyp. The copy in Debian's npm always links addons against Debian's Node, regardless of the
  // target version.
  await npm(dir, ['install', '--ignore-scripts', 'node-gyp@13.1.0', `zookeeper@${addonVersion}`], detail);
  applyPatches(addonPackage(dir));
  const headers = join(dir, 'headers');
  await npm(dir, ['rebuild', '--foreground-scripts'], detail, {
    ...(await installNodeHeaders(headers, detail)),
    npm_config_node_gyp: join(dir, 'node_modules', 'node-gyp', 'bin', 'node-gyp.js'),
    npm_config_ignore_scripts: 'false',
    MAKEFLAGS: `-j${availableParallelism()}`,
  });
  await rm(headers, { recursive: true });
  await verifyAddon(dir);
}

interface Patch {
  /** Path relative to the package root. */
  readonly file: string;
  readonly was: string;
  readonly is: string;
}

/**
 * Patches for a stale file descriptor bug. The C client closes its socket, but the addon keeps polling the descriptor
 * until it reconnects. If another socket has reused the descriptor by then, that socket is removed from the event loop
 * and stops receiving data, or Node aborts. Node also aborts if the descriptor is still closed when the event loop
 * starts polling it.
 */
const patches: readonly Patch[] = [
  {
    // Stop polling the descriptor when the client closes the socket after a timeout.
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
    // The client may request a reconnect delay of 1/60 of the session timeout. Honor that delay. The unpatched addon
    // waits for a third of the timeout.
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
    // Keep the socket open after a failed send, and let the event loop report the broken connection as usual.
    file: 'scripts/prepublish.js',
    was: 'shell.echo("Decompressed file");',
    is: `const client = \`\${env.sourceFolder}/src/zookeeper.c\`;
        const source = shell.cat(client).toString();
        const [was, is] = ["if (adaptor_send_queue(zh, 0) < 0) {", "if (adaptor_send_queue(zh, 0), 0) {"];
        if (!source.includes(was)) throw new Error("Cannot patch zookeeper.c: the expected code was not found.");
        shell.ShellString(source.replace(was, is)).to(client);`,
  },
];

function applyPatches(packageRoot: string): void {
  for (const { file, was, is } of patches) {
    const path = join(packageRoot, file);
    const source = readFileSync(path, 'utf8');
    if (!source.includes(was)) throw new Error(`Cannot patch ${path}: the expected code was not found.`);
    writeFileSync(
      path,
      source.replace(was, () => is),
    );
  }
}
