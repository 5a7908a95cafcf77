/** Enforces the layout and the import directions that ARCHITECTURE.md describes. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { faultKinds } from '../../src/protocol/faults.ts';
import { publishedCaseNames } from '../../src/protocol/published-faults.ts';
import { findCycles, findFiles, type Import, importsOf } from '../support/import-graph.ts';

const base = ['protocol', 'redaction', 'platform'];
const labRunner = [...base, 'runtimes', 'engine', 'course', 'labs', 'workspace-labs', 'libraries'];

/** Maps webview/ and each folder in src/ to the src/ folders that it may import from. */
const mayImport: Record<string, readonly string[]> = {
  protocol: [],
  patterns: [],
  'learner-api': [],
  network: [],
  'driver-hooks': base,
  redaction: ['protocol'],
  checkers: ['protocol'],
  platform: ['protocol', 'redaction'],
  history: base,
  libraries: base,
  instrumentation: [...base, 'learner-api', 'network'],
  servers: [...base, 'learner-api', 'network', 'instrumentation'],
  clients: [...base, 'learner-api', 'network', 'instrumentation', 'servers', 'driver-hooks'],
  runtimes: [...base, 'network', 'servers'],
  engine: [...base, 'network', 'servers', 'runtimes', 'checkers/core', 'driver-hooks'],
  inspector: [...base, 'network', 'servers', 'runtimes', 'instrumentation', 'driver-hooks', 'engine/servers'],
  'app-file': [...base, 'history'],
  'app-testing': [
    ...base,
    'app-file',
    'checkers/core',
    'driver-hooks',
    'engine',
    'history',
    'inspector',
    'instrumentation',
    'network',
    'runtimes',
    'servers',
  ],
  course: [...base, 'servers', 'runtimes', 'checkers/core', 'history', 'engine', 'libraries'],
  workloads: ['protocol', 'platform', 'checkers', 'engine', 'course'],
  labs: ['protocol', 'platform', 'checkers', 'engine', 'course', 'workloads', 'patterns'],
  'workspace-labs': [...base, 'checkers', 'history', 'engine', 'course', 'workloads'],
  sharing: [...base, 'history', 'course/documents'],
  'public-api': ['checkers', 'history', 'patterns'],
  'inspector-process': [...base, 'runtimes', 'inspector'],
  'app-process': [...base, 'runtimes', 'app-file', 'app-testing'],
  'lab-process': labRunner,
  cli: [...labRunner, 'checkers/core', 'history', 'inspector', 'sharing', 'driver-hooks', 'app-file', 'app-testing'],
  host: [...base, 'app-file', 'history', 'sharing', 'course/documents', 'course/exercises'],
  'extension.ts': ['protocol', 'host'],
  webview: ['protocol'],
};

/** Packages that only certain folders may import. */
const packageUsers: Record<string, readonly string[]> = {
  vscode: ['host', 'extension.ts'],
  lit: ['webview'],
  testcontainers: ['runtimes'],
  ioredis: ['servers', 'learner-api'],
  pg: ['servers'],
  mysql2: ['servers'],
  'node-zookeeper-client': ['servers'],
  amaro: ['clients'],
};

const files = findFiles('{src,webview}/**/*.ts').filter((file) => !file.endsWith('.d.ts'));
const imports = files.flatMap(importsOf);
const localImports = imports.filter(({ isPackage }) => !isPackage);

const folderOf = (file: string): string => file.replace(/^src\//, '').split('/')[0] ?? '';
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const codeOf = (file: string): string => read(file).replace(/\/\*[\s\S]*?\*\/|\/\/.*/g, '');
const assertNone = (found: readonly string[]): void => assert.deepEqual(found, []);

function forbidImports(isForbidden: (found: Import) => boolean): void {
  assertNone(imports.filter(isForbidden).map(({ file, target }) => `${file} imports ${target}`));
}

function cyclesBetween(groupOf: (file: string) => string): string[] {
  return findCycles(localImports.map(({ file, target }) => ({ file: groupOf(file), target: groupOf(target) })));
}

describe('architecture', () => {
  it('finds package, type-only and computed imports', () => {
    const targets = (file: string) => importsOf(file).map(({ target }) => target);
    assert.ok(targets('src/protocol/history.ts').includes('valibot'));
    assert.ok(targets('src/engine/plan.ts').includes('src/protocol/history.ts'));
    assert.ok(targets('src/labs/index.ts').includes('src/labs/saga/lab.ts'));
  });

  it('has a rule for every folder, and no other loose file in src/', () => {
    assert.deepEqual(new Set(files.map(folderOf)), new Set(Object.keys(mayImport)));
  });

  it('allows only the listed imports between folders', () => {
    forbidImports(({ file, target, isPackage }) => {
      if (isPackage || folderOf(file) === folderOf(target)) return false;
      return !mayImport[folderOf(file)]?.some((folder) => target.startsWith(`src/${folder}/`));
    });
  });

  it('has no import cycle between files', () => {
    assertNone(findCycles([...localImports, ...findFiles('{scripts,test/support}/**/*.ts').flatMap(importsOf)]));
    const backEdge = { file: 'src/protocol/text.ts', target: 'src/engine/plan.ts' };
    assert.notDeepEqual(findCycles([...localImports, backEdge]), []);
  });

  it('has no import cycle between top-level folders, or between the layers of the engine', () => {
    assertNone(cyclesBetween(folderOf));
    assertNone(cyclesBetween((file) => /^src\/engine\/[^/]+/.exec(file)?.[0] ?? file));
  });

  it('keeps the course out of the engine', () => {
    const courseProtocol = /^src\/protocol\/(catalogue|panel-|interview-|client-choices|lab-)/;
    forbidImports(({ file, target }) => folderOf(file) === 'engine' && courseProtocol.test(target));
    const specific = /redis|zookeeper|postgres|labsFolder/i;
    assertNone(files.filter((file) => folderOf(file) === 'engine' && specific.test(codeOf(file))));
  });

  it('keeps the engine out of the extension host', () => {
    const reached = new Set(['src/extension.ts']);
    for (const file of reached) for (const found of localImports) if (found.file === file) reached.add(found.target);
    assert.ok(reached.has('src/course/exercises/progress.ts'));
    assertNone([...reached].filter((file) => ['engine', 'servers', 'runtimes'].includes(folderOf(file))));
  });

  it('has only labs in src/labs/, and no tests or fixtures in src/', () => {
    const others = findFiles('src/labs/*').filter((path) => !existsSync(join(root, path, 'lab.ts')));
    // frames/ holds the shared parts of the labs' Go, Java and Python exercises.
    assert.deepEqual(others.sort(), ['src/labs/frames', 'src/labs/index.ts']);
    assertNone(findFiles('src/**/{answers,recorded,*.test.ts}'));
  });

  it('defines the published fault case names in only one file', () => {
    // Skip single-word names such as 'outage', which would match unrelated code.
    const names = publishedCaseNames.filter((name) => name.includes('-') && !faultKinds.some((kind) => kind === name));
    const pattern = new RegExp(`'(${names.join('|')})'`);
    const users = files.filter((file) => !file.endsWith('/lab.ts') && pattern.test(codeOf(file)));
    assert.deepEqual(users, ['src/protocol/published-faults.ts']);
  });

  it('restricts drivers and frameworks to their folders', () => {
    forbidImports(
      ({ file, target, isPackage }) => isPackage && packageUsers[folderOf(target)]?.includes(folderOf(file)) === false,
    );
  });

  it('allows only valibot in the protocol, and only Node modules in patterns', () => {
    forbidImports(({ file, target, isPackage }) => isPackage && folderOf(file) === 'protocol' && target !== 'valibot');
    forbidImports(
      ({ file, target, isPackage }) => isPackage && folderOf(file) === 'patterns' && !/^node:/.test(target),
    );
  });

  it('loads Testcontainers lazily', () => {
    forbidImports(({ target, eager }) => eager && target.startsWith('testcontainers'));
  });

  it("registers the toolkit's controls in one module", () => {
    const users = imports.filter(({ target }) => target.startsWith('@vscode/webview-ui-toolkit'));
    assert.deepEqual([...new Set(users.map(({ file }) => file))], ['webview/toolkit.ts']);
  });

  it('is documented with paths that exist', () => {
    const paths = findFiles('{ARCHITECTURE,CONTRIBUTING,README}.md', 'docs/**/*.md').flatMap(
      (page) => read(page).match(/(?<=`)(src|test|scripts|webview|docs)\/[\w./-]+(?=`)/g) ?? [],
    );
    assert.ok(paths.length > 20, `${paths.length} paths`);
    assertNone(paths.filter((path) => !existsSync(join(root, path))));
  });
});
