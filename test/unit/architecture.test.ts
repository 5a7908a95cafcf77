/** Enforces the layout and the import directions that ARCHITECTURE.md describes. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { faultKinds } from '../../src/common/faults/faults.ts';
import { publishedCaseNames } from '../../src/common/faults/published-faults.ts';
import { findCycles, findFiles, type Import, importsOf } from '../support/import-graph.ts';

/** The modules that also run in the browser. */
const vocabulary = ['common/text', 'common/sql', 'common/commands', 'common/servers', 'common/faults'];
const formats = [...vocabulary, 'common/protocol'];
const portable = [...formats, 'common/run-model', 'common/verdicts', 'common/course', 'common/inspector'];
const base = [...portable, 'common/redaction', 'common/platform', 'common/workspace'];
const tracing = ['servers/network', 'servers/instrumentation'];
const running = ['servers', 'servers/network', 'servers/runtimes', 'servers/driver-hooks'];
const labParts = [...portable, 'common/platform', 'common/workspace', 'engine/checkers', 'engine', 'course'];
const labRunner = [
  ...base,
  'servers/runtimes',
  'engine',
  'engine/toolchains',
  'course',
  'course/workspace-labs',
  'labs',
];
const inService = (...paths: string[]): string[] => paths.map((path) => `break-my-service/${path}`);
const liveService = [...base, ...running, ...tracing, 'common/history', 'engine', 'engine/checkers/core', 'inspector'];
/** The files of the earlier phases that only describe and read plain data. */
const recordedService = inService(
  'setup/service-file',
  'deploy/traffic/statements',
  'deploy/traffic/response',
  'run/record',
  'search/findings',
);

/**
 * Maps each module to the folders that it may import from. A module is a folder without the subfolders that are modules
 * themselves, so access to `engine` does not include `engine/checkers`.
 */
const mayImport: Record<string, readonly string[]> = {
  'common/sql': [],
  'common/commands': [],
  'common/text': [],
  'common/servers': ['common/text', 'common/sql', 'common/commands'],
  'common/faults': ['common/text', 'common/servers'],
  'common/protocol': vocabulary,
  'common/run-model': formats,
  'common/verdicts': formats,
  'common/course': [...formats, 'common/verdicts'],
  'common/inspector': [...formats, 'common/verdicts'],
  'common/learner-api': [],
  'common/redaction': portable,
  'common/platform': [...portable, 'common/redaction'],
  'common/workspace': [...portable, 'common/platform'],
  'common/history': base,
  patterns: [],
  'servers/network': [],
  'servers/driver-hooks': base,
  'servers/instrumentation': [...base, 'common/learner-api', 'servers/network'],
  servers: [...base, ...tracing, 'common/learner-api'],
  'servers/runtimes': [...base, 'servers/network', 'servers'],
  'engine/checkers': portable,
  'engine/toolchains': base,
  'engine/clients': [...base, ...tracing, 'common/learner-api', 'servers', 'servers/driver-hooks'],
  engine: [...base, ...running, 'engine/checkers/core'],
  inspector: [...base, ...running, ...tracing, 'engine/servers'],
  'inspector/process': [...base, 'servers/runtimes', 'inspector'],
  // Each phase of Break My Service sees only the earlier ones.
  'break-my-service/setup': [...base, 'common/history'],
  'break-my-service/deploy': [...liveService, ...inService('setup')],
  'break-my-service/run': [...liveService, ...inService('setup', 'deploy')],
  'break-my-service/search': [...liveService, ...inService('setup', 'deploy', 'run')],
  'break-my-service/record': [...liveService, ...inService('setup', 'deploy', 'run', 'search')],
  'break-my-service/report': [
    ...portable,
    'common/redaction',
    'inspector/abbreviate',
    'inspector/command-text',
    'inspector/locks/warning-messages',
    ...recordedService,
  ],
  'break-my-service/session': [...liveService, ...inService('setup', 'deploy', 'run', 'search', 'record', 'report')],
  'break-my-service/process': [...base, 'servers/runtimes', ...inService('setup', 'deploy', 'session')],
  course: [
    ...base,
    'common/history',
    'servers',
    'servers/runtimes',
    'engine',
    'engine/checkers/core',
    'engine/toolchains',
  ],
  'course/workloads': labParts,
  'course/workspace-labs': [...base, ...labParts, 'common/history', 'course/workloads'],
  'course/sharing': [...base, 'common/history', 'course/documents'],
  'course/process': labRunner,
  labs: [...labParts, 'course/workloads', 'patterns'],
  'cli/public-api': ['engine/checkers', 'common/history', 'common/run-model', 'patterns'],
  cli: [
    ...labRunner,
    'common/history',
    'servers/driver-hooks',
    'engine/checkers/core',
    'course/sharing',
    'inspector',
    ...inService('setup', 'deploy', 'run/record', 'session'),
  ],
  extension: [
    ...base,
    'break-my-service/setup',
    'common/history',
    'course/sharing',
    'course/documents',
    'course/exercises',
    'course/incidents',
  ],
  webview: portable,
};

/** Packages that only certain modules may import. */
const packageUsers: Record<string, readonly string[]> = {
  vscode: ['extension'],
  lit: ['webview'],
  testcontainers: ['servers/runtimes'],
  ioredis: ['servers', 'common/learner-api'],
  pg: ['servers'],
  mysql2: ['servers'],
  'node-zookeeper-client': ['servers'],
  amaro: ['engine/clients'],
};

const files = findFiles('{src,webview}/**/*.ts').filter((file) => !file.endsWith('.d.ts'));
const imports = files.flatMap(importsOf);
const localImports = imports.filter(({ isPackage }) => !isPackage);

function moduleOf(path: string): string {
  const [folder = '', subfolder] = path.replace(/^src\//, '').split('/');
  return `${folder}/${subfolder}` in mayImport ? `${folder}/${subfolder}` : folder;
}

const isIn = (file: string, path: string): boolean => file.startsWith(`src/${path}/`) || file === `src/${path}.ts`;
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
    assert.ok(targets('src/common/protocol/history.ts').includes('valibot'));
    assert.ok(targets('src/engine/plan.ts').includes('src/common/protocol/history.ts'));
    assert.ok(targets('src/labs/index.ts').includes('src/labs/saga/lab.ts'));
  });

  it('has a rule for every folder, and no other loose file in src/', () => {
    assert.deepEqual(new Set(files.map(moduleOf)), new Set(Object.keys(mayImport)));
  });

  it('allows only the listed imports between folders', () => {
    forbidImports(({ file, target, isPackage }) => {
      if (isPackage || moduleOf(file) === moduleOf(target)) return false;
      return !mayImport[moduleOf(file)]?.some(
        (folder) => moduleOf(folder) === moduleOf(target) && isIn(target, folder),
      );
    });
  });

  it('has no import cycle between files', () => {
    assertNone(findCycles([...localImports, ...findFiles('{scripts,test/support}/**/*.ts').flatMap(importsOf)]));
    const backEdge = { file: 'src/common/text/text.ts', target: 'src/engine/plan.ts' };
    assert.notDeepEqual(findCycles([...localImports, backEdge]), []);
  });

  it('has no import cycle between modules, or between the layers of the engine', () => {
    assertNone(cyclesBetween(moduleOf));
    assertNone(cyclesBetween((file) => /^src\/engine\/[^/]+/.exec(file)?.[0] ?? file));
  });

  it('reports on a service from recorded runs, without files, processes or the clock', () => {
    const pure = files.filter((file) => inService('report', 'run/record').some((path) => isIn(file, path)));
    assert.ok(pure.length > 20, `${pure.length} files`);
    assertNone(pure.filter((file) => /\b(await|async|Date\.now|performance|Math\.random)\b|'node:/.test(codeOf(file))));
  });

  it('keeps the course out of the engine', () => {
    const courseProtocol = /^src\/common\/(course\/(?!library-list)|protocol\/(catalogue|panel-|lab-))/;
    forbidImports(({ file, target }) => moduleOf(file) === 'engine' && courseProtocol.test(target));
    const specific = /redis|zookeeper|postgres|labsFolder/i;
    assertNone(files.filter((file) => moduleOf(file) === 'engine' && specific.test(codeOf(file))));
  });

  it('keeps the engine out of the extension host', () => {
    const reached = new Set(['src/extension/main.ts']);
    for (const file of reached) for (const found of localImports) if (found.file === file) reached.add(found.target);
    assert.ok(reached.has('src/course/exercises/progress.ts'));
    assertNone([...reached].filter((file) => ['engine', 'servers', 'servers/runtimes'].includes(moduleOf(file))));
  });

  it('has only labs in src/labs/, and no tests or fixtures in src/', () => {
    const others = findFiles('src/labs/*').filter((path) => !existsSync(join(root, path, 'lab.ts')));
    // frames/ holds the shared parts of the labs' Go, Java and Python exercises.
    assert.deepEqual(others.sort(), ['src/labs/frames', 'src/labs/index.ts']);
    assertNone(findFiles('src/**/{answers,recorded,*.test.ts}'));
  });

  it('defines the published fault case names only in the fault tables', () => {
    // Skip single-word names such as 'outage', which would match unrelated code.
    const names = publishedCaseNames.filter((name) => name.includes('-') && !faultKinds.some((kind) => kind === name));
    const pattern = new RegExp(`'(${names.join('|')})'`);
    const users = files.filter((file) => !file.endsWith('/lab.ts') && pattern.test(codeOf(file)));
    assert.deepEqual(
      users,
      ['call-', '', 'message-'].map((kind) => `src/common/faults/${kind}fault-table.ts`),
    );
  });

  it('restricts drivers and frameworks to their folders', () => {
    forbidImports(
      ({ file, target, isPackage }) => isPackage && packageUsers[moduleOf(target)]?.includes(moduleOf(file)) === false,
    );
  });

  it('allows only valibot in portable modules, and only Node modules in patterns', () => {
    forbidImports(
      ({ file, target, isPackage }) => isPackage && portable.includes(moduleOf(file)) && target !== 'valibot',
    );
    forbidImports(
      ({ file, target, isPackage }) => isPackage && moduleOf(file) === 'patterns' && !/^node:/.test(target),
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
