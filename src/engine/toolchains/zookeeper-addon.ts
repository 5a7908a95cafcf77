/** Downloads, patches and compiles the `zookeeper` package for the running Node or Electron. */
import { readFileSync, writeFileSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { createAtomically } from '../../common/platform/files/create-atomically.ts';
import { addonFolder, addonPackage, addonVersion } from '../../common/platform/node/zookeeper-addon.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { runIn } from './run-build-tool.ts';

const name = `zookeeper ${addonVersion}`;
const requirements = text(
  'Install Python 3, a C++ compiler and make (CMake on Windows), then retry. Until then, labs use the JavaScript driver.',
  '请安装 Python 3、C++ 编译器和 make（Windows 上是 CMake），然后重试。在此之前，实验会使用 JavaScript 驱动。',
);

/**
 * Compiles the addon unless the cache has a copy that loads. A failed or canceled build leaves nothing in the cache.
 * @throws HumanError 'no-builder' or 'not-built', or the signal's abort reason.
 */
export async function buildZooKeeperAddon(report: (message: Text) => void, signal: AbortSignal): Promise<void> {
  const folder = addonFolder();
  try {
    return await verifyAddon(folder, signal);
  } catch {
    signal.throwIfAborted();
  }
  report(text(`Compiling ${name} (about a minute)`, `正在编译 ${name}（约一分钟）`));
  await rm(folder, { recursive: true, force: true });
  await createAtomically(folder, async (staging) => {
    await compileIn(staging, signal);
    await verifyAddon(staging, signal);
  }).finally(() => signal.throwIfAborted());
}

/** Loads the addon in a child process, because an incompatible addon can crash Node. */
function verifyAddon(folder: string, signal: AbortSignal): Promise<void> {
  return runIn(folder, name, () => {}, signal)(
    process.execPath,
    '--eval',
    'require(process.argv[1])',
    addonPackage(folder),
  );
}

async function compileIn(folder: string, signal: AbortSignal): Promise<void> {
  const { electron, node } = process.versions;
  // On Linux, take Node's headers from the npm registry, which is often mirrored. Elsewhere, node-gyp downloads them.
  const nodePackage = process.platform === 'linux' && !electron ? `node-linux-${process.arch}` : undefined;
  const headers = nodePackage && join(folder, 'node_modules', nodePackage);
  // Install a separate node-gyp. The copy in Debian's npm always links addons against Debian's Node, regardless of the
  // target version.
  const dependencies = { 'node-gyp': '11.5.0', zookeeper: addonVersion, ...(nodePackage && { [nodePackage]: node }) };
  await writeFile(join(folder, 'package.json'), JSON.stringify({ private: true, dependencies }));
  await runIn(folder, name, () => {}, signal)('npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund');
  applyPatches(addonPackage(folder));
  // These variables override any headers that npm has been configured with for a different Node.
  const run = runIn(addonPackage(folder), name, () => {}, signal, {
    npm_config_nodedir: headers,
    npm_config_target: electron ?? node,
    ...(electron && { npm_config_disturl: 'https://electronjs.org/headers' }),
    MAKEFLAGS: `-j${availableParallelism()}`,
  });
  // Bypass the package's install script, which prefers the unpatched prebuilt binaries.
  await run(process.execPath, join('scripts', 'prepublish.js'));
  await run(process.execPath, join('..', 'node-gyp', 'bin', 'node-gyp.js'), 'rebuild').catch((error: unknown) => {
    throw error instanceof HumanError ? new HumanError('not-built', error.text, requirements) : error;
  });
  if (headers) await rm(headers, { recursive: true });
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
