/**
 * Builds the extension into dist/.
 * usage: node scripts/build.ts [--production] [--watch]
 */
import { execFile } from 'node:child_process';
import { watch } from 'node:fs';
import { chmod, cp, glob, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join, sep } from 'node:path';
import { promisify } from 'node:util';
import type { BuildOptions, BuildResult, Metafile, Plugin } from 'esbuild';
import * as esbuild from 'esbuild';
import { preloadBundle } from '../src/driver-hooks/node/bundle-options.ts';
import { typePackageManifests, writeTypes } from './generate/learner-types.ts';
import { noticesFile, noticesFor } from './generate/license-notices.ts';
import { writeLibrary } from './generate/npm-library.ts';
import { fingerprint } from './setup/fingerprint.ts';
import { root } from './setup/project-paths.ts';

const dist = join(root, 'dist');
const production = process.argv.includes('--production');
const watching = process.argv.includes('--watch');

/** The oldest Node that `dlab` runs on; `engines` of package.json and bin/dlab.mjs say it, too. */
const oldestNode: BuildOptions = { target: 'node20.16', inject: ['src/platform/node/install-polyfills.ts'] };

const common: BuildOptions = {
  absWorkingDir: root,
  bundle: true,
  sourcemap: true,
  metafile: true,
  logLevel: 'warning',
  legalComments: 'none',
  minifySyntax: production,
  minifyWhitespace: production,
};

/**
 * Testcontainers without what it brings and ours never use: addons of ssh2, which does without them when they do not load, and
 * undici, which waits for a server by HTTP and does not load on Node 20.
 */
const lightContainers: Plugin = {
  name: 'light-containers',
  setup(build) {
    build.onResolve({ filter: /\.node$|^undici$/ }, ({ path }) => ({ path, namespace: 'left-out' }));
    build.onLoad({ filter: /\.node$/, namespace: 'left-out' }, () => ({
      contents: "throw new Error('not in the bundle');",
    }));
    build.onLoad({ filter: /^undici$/, namespace: 'left-out' }, () => ({ contents: 'module.exports = {};' }));
  },
};

/** Testcontainers takes a third of a second to load: nothing may load it before a lab starts in containers. */
const keepTestcontainersLazy: Plugin = {
  name: 'keep-testcontainers-lazy',
  setup(build) {
    const entries = Object.values(build.initialOptions.entryPoints as Record<string, string>);
    build.onEnd(({ metafile }) => {
      const path = metafile && eagerPath(metafile, entries, (input) => input.includes('node_modules/testcontainers/'));
      return path ? { errors: [{ text: `Testcontainers is loaded at start: ${path.join(' -> ')}` }] } : {};
    });
  },
};

/** The chain of static imports from an entry to an output that holds a matching input, if there is one. */
function eagerPath(
  { outputs }: Metafile,
  entries: string[],
  matches: (input: string) => boolean,
): string[] | undefined {
  const seen = new Set<string>();
  const follow = (output: string, path: string[]): string[] | undefined => {
    const info = outputs[output];
    if (!info || seen.has(output)) return undefined;
    seen.add(output);
    const chain = [...path, basename(output)];
    if (Object.keys(info.inputs).some(matches)) return chain;
    for (const { kind, path: next } of info.imports) {
      const found = kind === 'import-statement' ? follow(next, chain) : undefined;
      if (found) return found;
    }
    return undefined;
  };
  for (const [output, { entryPoint }] of Object.entries(outputs)) {
    const found = entryPoint && entries.includes(entryPoint) ? follow(output, []) : undefined;
    if (found) return found;
  }
  return undefined;
}

/** A module of Node that is loaded when it is asked for something. */
const lazily = (name: string): string =>
  `const load = () => process.getBuiltinModule('${name}');
  module.exports = new Proxy(() => {}, { get: (_, key) => load()[key], apply: (_, self, args) => load()(...args) });`;

/** What ioredis loads and ours hardly ever use, and what is there in its stead. */
const seldom: Readonly<Record<string, string>> = {
  './cluster': 'exports.default = class Cluster {};',
  './SentinelConnector': 'exports.default = class SentinelConnector {};',
  './connectors/SentinelConnector': 'exports.default = class SentinelConnector {};',
  debug: 'exports.default = () => ({ enabled: false });',
  tls: lazily('tls'),
  assert: lazily('assert'),
};

/** ioredis in a third of the time, which is a good part of a client's start. */
const lightRedis: Plugin = {
  name: 'light-redis',
  setup(build) {
    build.onResolve({ filter: /^(\.\/cluster|\.\/(connectors\/)?SentinelConnector|debug|tls|assert)$/ }, (asked) =>
      /[\\/](ioredis|redis-errors)[\\/]/.test(asked.importer) ? { path: asked.path, namespace: 'seldom' } : undefined,
    );
    build.onLoad({ filter: /.*/, namespace: 'seldom' }, ({ path }) => ({ contents: seldom[path] ?? '' }));
    build.onLoad({ filter: /[\\/]@ioredis[\\/]commands[\\/].*\.json$/ }, async ({ path }) => ({
      contents: `module.exports = JSON.parse(${JSON.stringify(await readFile(path, 'utf8'))});`,
    }));
    build.onLoad({ filter: /[\\/]ioredis[\\/]built[\\/]utils[\\/]Commander\.js$/ }, async ({ path }) => {
      const source = await readFile(path, 'utf8');
      const adding = 'commands.forEach(';
      if (!source.includes(adding)) throw new Error(`${path} has another way to add its commands.`);
      // For each of 500 methods V8 copies the list of those before, but not where one was deleted.
      const first = 'Commander.prototype.a = Commander.prototype.b = 0; delete Commander.prototype.a;';
      return { contents: source.replace(adding, `${first} delete Commander.prototype.b; ${adding}`) };
    });
  },
};

/** mysql2 without Amazon's certificates. Its tables of encodings stay: it reads the names of columns with them. */
const lightMySql: Plugin = {
  name: 'light-mysql',
  setup(build) {
    build.onResolve({ filter: /^aws-ssl-profiles$/ }, ({ path, importer }) =>
      /[\\/]mysql2[\\/]/.test(importer) ? { path, namespace: 'unused' } : undefined,
    );
    build.onLoad({ filter: /.*/, namespace: 'unused' }, () => ({ contents: 'module.exports = {};' }));
  },
};

/** What speaks to MariaDB is as large as all the rest of a client, and few need it: it has a file of its own. */
const mySqlApart: Plugin = {
  name: 'mysql-apart',
  setup(build) {
    const file = './client-mysql.cjs';
    build.onResolve({ filter: /^mysql2\/promise$/ }, ({ path }) => ({ path, namespace: 'apart' }));
    build.onLoad({ filter: /.*/, namespace: 'apart' }, () => ({ contents: `module.exports = require('${file}');` }));
    build.onResolve({ filter: /^\.\/client-mysql\.cjs$/ }, () => ({ path: file, external: true }));
  },
};

/** VS Code loads an extension with `require`. */
const extension: BuildOptions = {
  ...common,
  entryPoints: { extension: 'src/extension.ts' },
  outdir: 'dist',
  outExtension: { '.js': '.cjs' },
  format: 'cjs',
  platform: 'node',
  // The Node version of VS Code 1.104.
  target: 'node22.18',
  external: ['vscode'],
  define: { 'import.meta.dirname': '__dirname', 'import.meta.filename': '__filename' },
};

/** The lab process, the command line and the clients; what several of them need is in chunks beside them. */
const programs: BuildOptions = {
  ...common,
  ...oldestNode,
  entryPoints: {
    'lab-process': 'src/lab-process/main.ts',
    'inspector-process': 'src/inspector-process/main.ts',
    dlab: 'src/cli/main.ts',
    cleanup: 'src/runtimes/cleanup/cleanup-main.ts',
    'client-watchdog': 'src/clients/watchdog.ts',
    'client-typescript': 'src/clients/typescript/compile-hooks.ts',
  },
  plugins: [lightContainers, lightRedis, lightMySql, keepTestcontainersLazy],
  outdir: 'dist',
  outExtension: { '.js': '.mjs' },
  format: 'esm',
  splitting: true,
  platform: 'node',
  banner: {
    // CommonJS dependencies in an ES module still expect these three.
    js: [
      "import { createRequire as bundleCreateRequire } from 'node:module';",
      'const require = bundleCreateRequire(import.meta.url);',
      'const __filename = import.meta.filename;',
      'const __dirname = import.meta.dirname;',
    ].join('\n'),
  },
};

/** A client. Not as ES modules, which load all that a module of Node offers when they import one thing of it. */
const client: BuildOptions = {
  ...common,
  ...oldestNode,
  // The fewer lines, the sooner V8 knows the line of a command.
  minifySyntax: true,
  minifyWhitespace: true,
  entryPoints: {
    client: 'src/clients/bundled-main.ts',
    'client-code': 'src/clients/client-process.ts',
    'client-mysql': 'node_modules/mysql2/promise.js',
  },
  plugins: [lightRedis, lightMySql, mySqlApart],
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
  entryPoints: ['src/driver-hooks/node/preload.ts'],
  outfile: 'dist/node-preload.cjs',
};

const webview: BuildOptions = {
  ...common,
  entryPoints: {
    panel: 'webview/main.ts',
    shared: 'webview/shared-page/main.ts',
    inspector: 'webview/inspector/main.ts',
    'inspector-shared': 'webview/inspector/shared-main.ts',
  },
  outdir: 'dist/webview',
  format: 'iife',
  platform: 'browser',
  target: 'es2024',
  minify: production,
  define: { 'process.env.NODE_ENV': production ? '"production"' : '"development"' },
};

/** Clients run these files as they are, and people read them: no bundling. */
async function copySources(): Promise<void> {
  const wanted = (file: string): boolean => !basename(file).startsWith('.');
  for (const folder of ['labs', 'patterns']) {
    await rm(join(dist, folder), { recursive: true, force: true });
    await cp(join(root, 'src', folder), join(dist, folder), { recursive: true, filter: wanted });
  }
  const libraries = join(root, 'src', 'libraries');
  await rm(join(dist, 'libraries'), { recursive: true, force: true });
  await cp(libraries, join(dist, 'libraries'), { recursive: true, filter: (file) => !file.endsWith('.ts') });
  const about = { type: 'module', version: fingerprint(['{labs,patterns}/**'], dist) };
  await writeFile(join(dist, 'package.json'), `${JSON.stringify(about)}\n`);
}

/** In a process of its own, so that a watching build never sees a stale module. */
async function writeCatalogue(): Promise<void> {
  const run = promisify(execFile);
  await Promise.all([
    run(process.execPath, ['scripts/generate/catalogue.ts', join(dist, 'catalogue.json')], { cwd: root }),
    run(process.execPath, ['scripts/generate/lab-schema.ts', dist], { cwd: root }),
  ]);
}

/** Removes what an earlier build left; the folder itself stays, as programs of it may be running. */
async function removeStale(results: readonly BuildResult[]): Promise<void> {
  const made = new Set(results.flatMap(({ metafile }) => Object.keys(metafile?.outputs ?? {})));
  for await (const file of glob('dist/{*.*js,*.map,webview/*}', { cwd: root })) {
    if (!made.has(file.replaceAll(sep, '/'))) await rm(join(root, file));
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
  const others = [copySources(), writeCatalogue(), writeTypes(join(dist, 'types')), writeLibrary()];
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
      // The words that the background task in .vscode/tasks.json waits for.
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
    if (!file || !/^(labs|patterns|engine|course|workloads|workspace-labs)$/.test(file.split(sep)[0] ?? '')) return;
    clearTimeout(pending);
    pending = setTimeout(() => {
      Promise.all([copySources(), writeCatalogue()]).catch((error: Error) => console.error(error.message));
    }, 100);
  });
}

const started = performance.now();
try {
  await buildOnce();
} catch (error) {
  // esbuild has printed its own errors, with the lines of the source.
  if (!(error instanceof Error && 'errors' in error)) throw error;
  process.exit(1);
}
console.log(`Built dist/ in ${Math.round(performance.now() - started)} ms.`);
if (watching) await keepBuilding();
