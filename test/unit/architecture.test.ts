/** Which part may know which: imports point one way. ARCHITECTURE.md says why. */
import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';

const root = join(import.meta.dirname, '..', '..');

/** What a part needs to read users' files and to write output safely. */
const userData = [
  'src/redaction',
  'src/platform/files/size-limits.ts',
  'src/platform/files/user-path.ts',
  'src/platform/files/writable-folders.ts',
];

/** The parts of the project, each with those it may import, or the one file. Files that lie in src/ itself are parts of their own. */
const mayImport: Record<string, readonly string[]> = {
  'src/platform/files/cache-folder.ts': ['src/platform/files/user-path.ts'],
  'src/platform/downloads/download.ts': ['src/protocol', 'src/platform/downloads/http-proxy.ts'],
  'src/platform/programming-languages.ts': [],
  'src/platform/downloads/maven.ts': ['src/platform/downloads/download.ts', 'src/protocol'],
  'src/platform/node/polyfills.ts': [],
  'src/platform/node/install-polyfills.ts': ['src/platform/node/polyfills.ts'],
  'src/platform/package-paths.ts': ['src/platform/files/copy-from-node-modules.ts'],
  'src/platform/downloads/http-proxy.ts': [],
  'src/platform/files/text-encoding.ts': ['src/protocol'],
  'src/platform/processes/ipc-server.ts': [...userData, 'src/protocol'],
  'src/platform/node/stack-trace.ts': ['src/protocol'],
  'src/platform/node/event-loop-lag.ts': [],
  'src/platform/files/copy-from-node-modules.ts': ['src/platform/files/cache-folder.ts'],
  'src/platform/files/size-limits.ts': ['src/protocol'],
  'src/platform/files/user-path.ts': ['src/protocol'],
  'src/platform/processes/health-check.ts': ['src/protocol'],
  'src/platform/files/writable-folders.ts': [
    'src/protocol',
    'src/platform/files/cache-folder.ts',
    'src/platform/files/user-path.ts',
  ],
  'src/platform/node/zookeeper-addon.ts': ['src/platform/files/cache-folder.ts'],
  'src/protocol': [],
  'src/patterns': [],
  'src/redaction': ['src/protocol'],
  'src/network': ['src/protocol'],
  'src/checkers': ['src/protocol'],
  'src/history': [...userData, 'src/protocol', 'src/platform/files/text-encoding.ts'],
  'src/servers': [
    ...userData,
    ...[
      'src/protocol',
      'src/network',
      'src/platform/files/cache-folder.ts',
      'src/runtimes/cleanup/sweep.ts',
      'src/platform/free-port.ts',
    ],
    'src/platform/downloads/maven.ts',
  ],
  'src/runtimes': [
    ...userData,
    'src/protocol',
    'src/servers',
    'src/network',
    'src/platform/files/cache-folder.ts',
    'src/platform/node/zookeeper-addon.ts',
  ],
  'src/clients': [
    ...[
      'src/protocol',
      'src/platform/package-paths.ts',
      'src/platform/files/text-encoding.ts',
      'src/platform/node/stack-trace.ts',
      'src/platform/node/event-loop-lag.ts',
    ],
    ...[
      'src/platform/programming-languages.ts',
      'src/platform/processes/health-check.ts',
      'src/platform/node/zookeeper-addon.ts',
    ],
  ],
  'src/engine': [
    ...userData,
    'src/platform/downloads/http-proxy.ts',
    ...['src/protocol', 'src/servers', 'src/runtimes', 'src/network', 'src/checkers', 'src/history'],
    ...[
      'src/platform/package-paths.ts',
      'src/platform/files/cache-folder.ts',
      'src/platform/files/text-encoding.ts',
      'src/platform/node/stack-trace.ts',
      'src/platform/node/event-loop-lag.ts',
      'src/platform/processes/health-check.ts',
    ],
    'src/platform/programming-languages.ts',
  ],
  'src/hooks': ['src/protocol'],
  'src/inspector': [
    ...userData,
    ...['src/protocol', 'src/servers', 'src/runtimes', 'src/network', 'src/clients', 'src/hooks'],
    ...['src/platform/files/cache-folder.ts', 'src/platform/package-paths.ts', 'src/engine/servers/server-set.ts'],
  ],
  'src/inspector-process': ['src/protocol', 'src/inspector', 'src/runtimes', 'src/platform/processes/ipc-server.ts'],
  'src/authoring': [
    ...userData,
    ...['src/protocol', 'src/engine', 'src/checkers', 'src/history', 'src/platform/package-paths.ts'],
    ...['src/workloads/locks/lock-search.ts', 'src/platform/files/text-encoding.ts'],
  ],
  'src/labs': [
    'src/protocol',
    'src/engine',
    'src/patterns',
    'src/checkers',
    'src/clients',
    'src/platform/package-paths.ts',
  ],
  'src/libraries': [
    ...userData,
    'src/platform/downloads/http-proxy.ts',
    ...[
      'src/platform/executables/find-java.ts',
      'src/platform/executables/find-executable.ts',
      'src/platform/files/exercise-paths.ts',
    ],
    'src/protocol',
    'src/platform/files/cache-folder.ts',
    'src/platform/package-paths.ts',
    'src/platform/programming-languages.ts',
    'src/platform/downloads/maven.ts',
    'src/platform/files/text-encoding.ts',
  ],
  'src/lab-process': [
    ...userData,
    'src/platform/downloads/http-proxy.ts',
    ...['src/protocol', 'src/engine', 'src/labs', 'src/authoring', 'src/servers', 'src/runtimes'],
    ...['src/platform/package-paths.ts', 'src/libraries', 'src/platform/processes/ipc-server.ts'],
  ],
  'src/cli': [
    ...userData,
    'src/platform/downloads/http-proxy.ts',
    ...['src/protocol', 'src/engine', 'src/labs', 'src/servers', 'src/runtimes', 'src/history', 'src/checkers'],
    ...[
      'src/platform/package-paths.ts',
      'src/platform/files/cache-folder.ts',
      'src/course/exercises',
      'src/authoring',
      'src/sharing',
      'src/platform/files/text-encoding.ts',
    ],
    ...['src/libraries', 'src/inspector'],
  ],
  'src/course/documents': ['src/protocol'],
  'src/course/exercises': [
    ...userData,
    'src/protocol',
    'src/platform/files/text-encoding.ts',
    'src/platform/programming-languages.ts',
  ],
  'src/host': [
    ...userData,
    'src/protocol',
    'src/history',
    'src/course/exercises',
    'src/course/documents',
    'src/sharing',
    'src/platform/programming-languages.ts',
  ],
  'src/sharing': [
    ...userData,
    'src/platform/files/text-encoding.ts',
    'src/protocol',
    'src/history',
    'src/course/documents',
    'src/platform/programming-languages.ts',
  ],
  'src/extension.ts': ['src/protocol', 'src/host'],
  webview: ['src/protocol'],
};

/** Packages that only some parts may know. */
const packages: Record<string, readonly string[]> = {
  vscode: ['src/host', 'src/extension.ts'],
  lit: ['webview'],
  '@vscode/webview-ui-toolkit': ['webview'],
  testcontainers: ['src/runtimes'],
  ioredis: ['src/servers', 'src/clients'],
  pg: ['src/servers', 'src/clients'],
  mysql2: ['src/servers', 'src/clients'],
  'node-zookeeper-client': ['src/servers', 'src/clients'],
  amaro: ['src/clients'],
};

interface Import {
  readonly file: string;
  readonly specifier: string;
  /** Whether the imported module is loaded with the importing one. */
  readonly eager: boolean;
}

function partOf(file: string): string {
  // It lies with its server, and runs in a client's process.
  if (/^src\/servers\/\w+\/connector[./]/.test(file)) return 'src/clients';
  const [top = '', folder = ''] = file.split('/');
  return top === 'src' ? `src/${folder}` : top;
}

function importsOf(file: string): Import[] {
  const code = readFileSync(join(root, file), 'utf8');
  const fixed = code.matchAll(/^\s*(import|export)\b(\s+type\b)?(?:[^;'"]*?\bfrom)?\s*'([^']+)'/gm);
  const dynamic = code.matchAll(/\bimport\(\s*'([^']+)'/g);
  return [
    ...Array.from(fixed, ([, , type, specifier = '']) => ({ file, specifier, eager: type === undefined })),
    ...Array.from(dynamic, ([, specifier = '']) => ({ file, specifier, eager: false })),
  ];
}

const files = globSync(['src/**/*.ts', 'webview/**/*.ts'], { cwd: root })
  .map((file) => file.replaceAll(sep, '/'))
  .filter((file) => !file.endsWith('.test.ts') && !file.endsWith('.d.ts'));
const imports = files.flatMap(importsOf);

/** 'redis.ts imports ../labs/x.ts', for each import that `wrong` picks. */
function list(wrong: (found: Import) => boolean): string[] {
  return imports.filter(wrong).map(({ file, specifier }) => `${file} imports ${specifier}`);
}

describe('architecture', () => {
  it('reads imports (or everything below would hold of nothing)', () => {
    assert.ok(files.length > 50, `${files.length} files`);
    assert.ok(imports.length > 200, `${imports.length} imports`);
    const known = importsOf('src/protocol/lab-process-messages.ts').map(({ specifier }) => specifier);
    assert.ok(known.includes('valibot') && known.includes('./view.ts'), known.join(', '));
  });

  it('has a rule for every part', () => {
    const parts = new Set(files.map(partOf));
    assert.deepEqual(
      [...parts].filter((part) => !(part in mayImport)),
      [],
    );
  });

  it('lets a part import only those it may know', () => {
    const wrong = list(({ file, specifier }) => {
      if (!specifier.startsWith('.')) return false;
      const target = relative(root, join(root, dirname(file), specifier)).replaceAll(sep, '/');
      if (file.endsWith('/connector.ts') && dirname(file) === dirname(target)) return false;
      const own = partOf(file);
      return partOf(target) !== own && ![target, partOf(target)].some((known) => mayImport[own]?.includes(known));
    });
    assert.deepEqual(wrong, []);
  });

  it('keeps packages where they belong', () => {
    const wrong = list(({ file, specifier }) => {
      const name = Object.keys(packages).find((known) => specifier === known || specifier.startsWith(`${known}/`));
      return name !== undefined && !packages[name]?.includes(partOf(file));
    });
    assert.deepEqual(wrong, []);
  });

  it('gives the protocol nothing but valibot, and patterns nothing but Node', () => {
    const outside = list(({ file, specifier }) => {
      if (specifier.startsWith('.')) return false;
      if (file.startsWith('src/protocol/')) return specifier !== 'valibot';
      return file.startsWith('src/patterns/') && !specifier.startsWith('node:');
    });
    assert.deepEqual(outside, []);
  });

  it('loads Testcontainers only when it is needed', () => {
    const wrong = list(({ specifier, eager }) => eager && specifier.startsWith('testcontainers'));
    assert.deepEqual(wrong, []);
  });

  it('registers the controls of the toolkit in one module', () => {
    const users = imports.filter(({ specifier }) => specifier.startsWith('@vscode/webview-ui-toolkit'));
    assert.deepEqual([...new Set(users.map(({ file }) => file))], ['webview/toolkit.ts']);
  });

  it('has an engine that knows no lab and no kind of server by name', () => {
    const named = files.filter((file) => {
      if (!file.startsWith('src/engine/')) return false;
      const code = readFileSync(join(root, file), 'utf8').replace(/\/\*[\s\S]*?\*\/|\/\/.*/g, '');
      return /redis|zookeeper|postgres/i.test(code);
    });
    assert.deepEqual(named, []);
  });

  it('is written down with files that are there', () => {
    const pages = ['ARCHITECTURE.md', 'CONTRIBUTING.md', 'README.md', ...globSync('docs/*.md', { cwd: root })];
    const named = pages.flatMap((page) =>
      Array.from(
        readFileSync(join(root, page), 'utf8').matchAll(/`((?:src|test|scripts|webview|docs)\/[\w./-]+)`/g),
        ([, path]) => path ?? '',
      ),
    );
    assert.ok(named.length > 20, `${named.length} files`);
    assert.deepEqual(
      named.filter((path) => !existsSync(join(root, path))),
      [],
    );
  });
});
