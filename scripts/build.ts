/**
 * Builds the extension into dist/.
 * usage: node scripts/build.ts [--production] [--watch]
 */
import { execFile } from 'node:child_process';
import { watch } from 'node:fs';
import { chmod, cp, glob, mkdir, rm, writeFile } from 'node:fs/promises';
import { basename, join, sep } from 'node:path';
import { promisify } from 'node:util';
import type { BuildOptions, BuildResult, Plugin } from 'esbuild';
import * as esbuild from 'esbuild';
import { isSampleSource } from '../src/course/exercises/sample-files.ts';
import { sampleProgram, sampleServices } from '../src/extension/app/samples.ts';
import { preloadBundle } from '../src/servers/driver-hooks/node/bundle-options.ts';
import {
  keepTestcontainersLazy,
  lightMySql,
  lightPostgres,
  lightRedis,
  mySqlApart,
  withoutUnusedPackages,
} from './generate/bundle-plugins.ts';
import { extensionBundle } from './generate/extension-bundle.ts';
import { typePackageManifests, writeTypes } from './generate/learner-types.ts';
import { noticesFile, noticesFor } from './generate/license-notices.ts';
import { writeManual } from './generate/manual.ts';
import { writeLibrary } from './generate/npm-library.ts';
import { fingerprint } from './setup/fingerprint.ts';
import { root } from './setup/project-paths.ts';

const dist = join(root, 'dist');
const production = process.argv.includes('--production');
const watching = process.argv.includes('--watch');

/** The oldest Node version that `dlab` supports. Keep it in sync with bin/dlab.mjs and `engines` in package.json. */
const oldestNode: BuildOptions = { target: 'node20.16', inject: ['src/common/platform/node/install-polyfills.ts'] };

const common: BuildOptions = {
  absWorkingDir: root,
  bundle: true,
  // The default UMD build hides its imports from the bundler.
  alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' },
  sourcemap: true,
  metafile: true,
  logLevel: 'warning',
  legalComments: 'none',
  minifySyntax: production,
  minifyWhitespace: production,
};

const extension: BuildOptions = { ...common, ...extensionBundle };

/**
 * Build options for the extension host's child processes, the CLI and their supporting scripts. Shared code is split
 * into chunks in the same output folder.
 */
const programs: BuildOptions = {
  ...common,
  ...oldestNode,
  entryPoints: {
    'lab-process': 'src/course/process/main.ts',
    'inspector-process': 'src/inspector/process/main.ts',
    'app-process': 'src/break-my-service/process/main.ts',
    dlab: 'src/cli/main.ts',
    cleanup: 'src/servers/runtimes/cleanup/cleanup-main.ts',
    'client-watchdog': 'src/engine/clients/watchdog.ts',
    'client-typescript': 'src/engine/clients/typescript/compile-hooks.ts',
  },
  plugins: [withoutUnusedPackages, lightRedis, lightMySql, keepTestcontainersLazy],
  outdir: 'dist',
  outExtension: { '.js': '.mjs' },
  format: 'esm',
  splitting: true,
  platform: 'node',
  banner: {
    // CommonJS dependencies bundled into an ES module still need these three variables.
    js: [
      "import { createRequire as bundleCreateRequire } from 'node:module';",
      'const require = bundleCreateRequire(import.meta.url);',
      'const __filename = import.meta.filename;',
      'const __dirname = import.meta.dirname;',
    ].join('\n'),
  },
};

/**
 * Build options for the client process. The bundle uses CommonJS to start faster. When an ES module imports a built-in
 * module, Node eagerly loads every export.
 */
const client: BuildOptions = {
  ...common,
  ...oldestNode,
  // Minify the bundle, because V8 looks up a command's source location faster in a file with fewer lines.
  minifySyntax: true,
  minifyWhitespace: true,
  entryPoints: {
    client: 'src/engine/clients/bundled-main.ts',
    'client-code': 'src/engine/clients/client-process.ts',
    'client-mysql': 'node_modules/mysql2/promise.js',
  },
  plugins: [lightRedis, lightPostgres, lightMySql, mySqlApart],
  outdir: 'dist',
  outExtension: { '.js': '.cjs' },
  format: 'cjs',
  platform: 'node',
  define: { 'import.meta.dirname': '__dirname', 'import.meta.filename': '__filename', 'import.meta.url': '__filename' },
};

/** The driver hooks that run inside users' Node programs. */
const nodePreload: BuildOptions = {
  ...common,
  ...preloadBundle,
  entryPoints: ['src/servers/driver-hooks/node/preload.ts'],
  outfile: 'dist/node-preload.cjs',
};

const webview: BuildOptions = {
  ...common,
  entryPoints: {
    panel: 'webview/main.ts',
    shared: 'webview/shared-page/main.ts',
    inspector: 'webview/inspector/main.ts',
    'inspector-shared': 'webview/inspector/shared-main.ts',
    'guide-position': 'webview/guide-position.ts',
  },
  outdir: 'dist/webview',
  format: 'iife',
  platform: 'browser',
  target: 'es2024',
  minify: production,
  define: { 'process.env.NODE_ENV': production ? '"production"' : '"development"' },
};

/** Copies labs, patterns and library clients without bundling them, because clients run them and users read them. */
async function copySources(): Promise<void> {
  const wanted = (file: string): boolean => !/^\.|\.tmp$/.test(basename(file));
  for (const folder of ['labs', 'patterns', 'libraries', 'engine/toolchains/hosts']) {
    await rm(join(dist, basename(folder)), { recursive: true, force: true });
    await cp(join(root, 'src', folder), join(dist, basename(folder)), { recursive: true, filter: wanted });
  }
  // The Java and Python hooks are installed from their sources.
  const isHookSource = (file: string): boolean => !file.endsWith('.ts') && basename(file) !== '__pycache__';
  await rm(join(dist, 'driver-hooks'), { recursive: true, force: true });
  for (const language of ['java', 'python']) {
    const folder = join('driver-hooks', language);
    await cp(join(root, 'src', 'servers', folder), join(dist, folder), { recursive: true, filter: isHookSource });
  }
  const about = { type: 'module', version: fingerprint(['{labs,patterns}/**'], dist) };
  await writeFile(join(dist, 'package.json'), `${JSON.stringify(about)}\n`);
}

async function copySamples(): Promise<void> {
  await rm(join(dist, 'samples'), { recursive: true, force: true });
  for (const { folder } of [sampleProgram, ...sampleServices])
    await cp(join(root, 'sample', folder), join(dist, 'samples', folder), { recursive: true, filter: isSampleSource });
  await rm(join(dist, 'incidents'), { recursive: true, force: true });
  await cp(join(root, 'incidents'), join(dist, 'incidents'), { recursive: true, filter: isSampleSource });
}

/** Also applies the lessons' patches. Runs in child processes, so that watch mode never uses a stale module. */
async function writeCatalogue(): Promise<void> {
  const run = promisify(execFile);
  await Promise.all([
    run(process.execPath, ['scripts/generate/catalogue.ts', join(dist, 'catalogue.json')], { cwd: root }),
    run(process.execPath, ['scripts/generate/lab-schema.ts', dist], { cwd: root }),
  ]);
}

/** Removes stale output from earlier builds. Keeps the folder itself, because programs may be running from it. */
async function removeStale(results: readonly BuildResult[]): Promise<void> {
  const made = new Set(results.flatMap(({ metafile }) => Object.keys(metafile?.outputs ?? {})));
  for await (const file of glob('dist/{*.*js,*.map,webview/*}', { cwd: root })) {
    if (!made.has(file.replaceAll(sep, '/').replace(/\.map$/, ''))) await rm(join(root, file));
  }
}

async function writeNotices(results: readonly BuildResult[]): Promise<void> {
  const outputs = results.flatMap(({ metafile }) => Object.values(metafile?.outputs ?? {}));
  const bundled = outputs.flatMap(({ inputs }) => Object.keys(inputs));
  await writeFile(join(root, noticesFile), await noticesFor([...bundled, ...typePackageManifests]));
}

async function buildOnce(): Promise<void> {
  await mkdir(dist, { recursive: true });
  const bundles = Promise.all(
    [extension, programs, client, nodePreload, webview].map((options) => esbuild.build(options)),
  );
  const others = [
    writeCatalogue().then(copySources),
    copySamples(),
    writeManual(dist),
    writeTypes(join(dist, 'types')),
    writeLibrary(),
  ];
  await Promise.all([bundles, ...others]);
  await removeStale(await bundles);
  await writeNotices(await bundles);
  await chmod(join(dist, 'dlab.mjs'), 0o755);
}

async function keepBuilding(): Promise<void> {
  let building = 0;
  const announce: Plugin = {
    name: 'announce',
    setup(build) {
      // The background task in .vscode/tasks.json watches for these exact messages.
      build.onStart(() => {
        if (building++ === 0) console.log('[watch] build started');
      });
      build.onEnd(() => {
        if (--building === 0) console.log('[watch] ready');
      });
    },
  };
  for (const options of [extension, programs, client, nodePreload, webview]) {
    const context = await esbuild.context({ ...options, plugins: [...(options.plugins ?? []), announce] });
    await context.watch();
  }
  let pending: NodeJS.Timeout | undefined;
  watch(join(root, 'src'), { recursive: true }, (_event, file) => {
    if (!file || !/^(labs|patterns|servers|engine|course)$/.test(file.split(sep)[0] ?? '')) return;
    clearTimeout(pending);
    pending = setTimeout(() => {
      writeCatalogue()
        .then(copySources)
        .catch((error: Error) => console.error(error.message));
    }, 100);
  });
}

const started = performance.now();
try {
  await buildOnce();
} catch (error) {
  // esbuild has already printed its errors, with source lines.
  if (!(error instanceof Error && 'errors' in error)) throw error;
  process.exit(1);
}
console.log(`Built dist/ in ${Math.round(performance.now() - started)} ms.`);
if (watching) await keepBuilding();
