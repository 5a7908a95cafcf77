/** esbuild plugins that keep the bundles small and quick to load. */
import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import type { Metafile, Plugin } from 'esbuild';

/**
 * Excludes unused dependencies: the optional native addons in ssh2, the JavaScript engine that proxy-agent needs only
 * for PAC files, and undici. Testcontainers needs undici only for HTTP wait strategies, and it fails to load on Node 20.
 */
export const withoutUnusedPackages: Plugin = {
  name: 'without-unused-packages',
  setup(build) {
    build.onResolve({ filter: /\.node$|^(undici|pac-proxy-agent)$/ }, ({ path }) => ({ path, namespace: 'left-out' }));
    // The mail sink has its own key, and a package with smtp-server's sample key fails the scan for secrets.
    build.onLoad({ filter: /[\\/]smtp-server[\\/].*tls-options\.js$/ }, async ({ path }) => ({
      contents: (await readFile(path, 'utf8')).replace(/key: '-----BEGIN.*END CERTIFICATE-----',/s, ''),
    }));
    build.onLoad({ filter: /.*/, namespace: 'left-out' }, ({ path }) => ({
      contents: path.endsWith('.node') ? "throw new Error('not in the bundle');" : 'module.exports = {};',
    }));
  },
};

/**
 * Fails the build if Testcontainers is imported eagerly. It takes a third of a second to load and is needed only when a
 * lab runs in containers.
 */
export const keepTestcontainersLazy: Plugin = {
  name: 'keep-testcontainers-lazy',
  setup(build) {
    const entries = Object.values(build.initialOptions.entryPoints as Record<string, string>);
    build.onEnd(({ metafile }) => {
      const path = metafile && eagerPath(metafile, entries, (input) => input.includes('node_modules/testcontainers/'));
      return path
        ? {
            errors: [
              { text: `Testcontainers must be loaded lazily, but is imported at startup: ${path.join(' -> ')}` },
            ],
          }
        : {};
    });
  },
};

/**
 * Finds a chain of static imports from an entry point to a bundle that contains a matching source file. Returns
 * undefined if there is no such chain.
 */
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

/** Returns the source of a proxy that loads a built-in Node module on first use. */
const lazily = (name: string): string =>
  `const load = () => process.getBuiltinModule('${name}');
  module.exports = new Proxy(() => {}, { get: (_, key) => load()[key], apply: (_, self, args) => load()(...args) });`;

/** Stubs for modules that ioredis imports but this project rarely or never uses. */
const redisStubs: Readonly<Record<string, string>> = {
  './cluster': 'exports.default = class Cluster {};',
  './SentinelConnector': 'exports.default = class SentinelConnector {};',
  './connectors/SentinelConnector': 'exports.default = class SentinelConnector {};',
  debug: 'exports.default = () => ({ enabled: false });',
  tls: lazily('tls'),
  assert: lazily('assert'),
};

/** Reduces ioredis's load time by two thirds. Loading ioredis accounts for much of a client's startup time. */
export const lightRedis: Plugin = {
  name: 'light-redis',
  setup(build) {
    build.onResolve({ filter: /^(\.\/cluster|\.\/(connectors\/)?SentinelConnector|debug|tls|assert)$/ }, (request) =>
      /[\\/](ioredis|redis-errors)[\\/]/.test(request.importer)
        ? { path: request.path, namespace: 'seldom' }
        : undefined,
    );
    build.onLoad({ filter: /.*/, namespace: 'seldom' }, ({ path }) => ({ contents: redisStubs[path] ?? '' }));
    build.onLoad({ filter: /[\\/]@ioredis[\\/]commands[\\/].*\.json$/ }, async ({ path }) => ({
      contents: `module.exports = JSON.parse(${JSON.stringify(await readFile(path, 'utf8'))});`,
    }));
    build.onLoad({ filter: /[\\/]ioredis[\\/]built[\\/]utils[\\/]Commander\.js$/ }, async ({ path }) => {
      const source = await readFile(path, 'utf8');
      const adding = 'commands.forEach(';
      if (!source.includes(adding))
        throw new Error(`${path} no longer registers its commands as expected. Update the light-redis plugin.`);
      // ioredis adds 500 methods to this prototype, and V8 copies the property list each time. V8 stops making these
      // copies once a property has been deleted, so add and delete dummy properties first.
      const first = 'Commander.prototype.a = Commander.prototype.b = 0; delete Commander.prototype.a;';
      return { contents: source.replace(adding, `${first} delete Commander.prototype.b; ${adding}`) };
    });
  },
};

/** The functions of pg's login that {@link lightPostgres} replaces. */
const quickLogin = `const keys = new Map();
Object.assign(module.exports, {
  randomBytes: nodeCrypto.randomBytes,
  sha256: async (text) => nodeCrypto.createHash('sha256').update(text).digest(),
  hmacSha256: async (key, text) => nodeCrypto.createHmac('sha256', key).update(text).digest(),
  async deriveKey(password, salt, iterations) {
    const id = JSON.stringify([password, salt.toString('base64'), iterations]);
    if (!keys.has(id)) keys.set(id, nodeCrypto.pbkdf2Sync(password, salt, iterations, 32, 'sha256'));
    return keys.get(id);
  },
});`;

/**
 * Makes pg log in faster. A client logs in to the same few servers in every run, and pg uses the Web Crypto API, which
 * is slow to load and derives the key each time. RFC 5802, section 5.1, allows a client to cache that key.
 */
export const lightPostgres: Plugin = {
  name: 'light-postgres',
  setup(build) {
    const edit = (filter: RegExp, from: string, to: string, addition = ''): void =>
      build.onLoad({ filter }, async ({ path }) => {
        const source = await readFile(path, 'utf8');
        if (!source.includes(from)) throw new Error(`${path} has changed. Update the light-postgres plugin.`);
        return { contents: source.replace(from, to) + addition };
      });
    edit(/[\\/]pg[\\/]lib[\\/]crypto[\\/]utils\.js$/, 'nodeCrypto.webcrypto || globalThis.crypto', '{}', quickLogin);
    // On Node 20, this test loads the whole of fetch.
    edit(/[\\/]pg[\\/]lib[\\/]stream\.js$/, 'if (isCloudflareRuntime())', 'if (false)');
  },
};

/**
 * Excludes the AWS certificates from mysql2. The encoding tables stay because they are needed to decode column names.
 */
export const lightMySql: Plugin = {
  name: 'light-mysql',
  setup(build) {
    build.onResolve({ filter: /^aws-ssl-profiles$/ }, ({ path, importer }) =>
      /[\\/]mysql2[\\/]/.test(importer) ? { path, namespace: 'unused' } : undefined,
    );
    build.onLoad({ filter: /.*/, namespace: 'unused' }, () => ({ contents: 'module.exports = {};' }));
  },
};

/** Moves the MariaDB driver to a separate bundle. It is as large as the rest of the client, and few labs need it. */
export const mySqlApart: Plugin = {
  name: 'mysql-apart',
  setup(build) {
    const file = './client-mysql.cjs';
    build.onResolve({ filter: /^mysql2\/promise$/ }, ({ path }) => ({ path, namespace: 'apart' }));
    build.onLoad({ filter: /.*/, namespace: 'apart' }, () => ({ contents: `module.exports = require('${file}');` }));
    build.onResolve({ filter: /^\.\/client-mysql\.cjs$/ }, () => ({ path: file, external: true }));
  },
};
