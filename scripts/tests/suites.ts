/** Defines each test suite's files and prerequisites. */

import { join } from 'node:path';
import { isFullSuite } from '../../test/support/full-suite.ts';
import { condaFolder } from '../setup/conda-servers.ts';

export type Prerequisite =
  | 'servers'
  | 'mysql'
  | 'rabbitmq'
  | 'addon'
  | 'engine'
  | 'browser'
  | 'vscode'
  | 'oldest-vscode'
  | 'package'
  | 'pip'
  | 'linters';

export interface Suite {
  readonly name: string;
  /** Glob patterns relative to the project root, in the order that the files should start. */
  readonly files: readonly string[];
  /** Glob pattern for files with exhaustive cases, which only the full suite runs. */
  readonly exhaustive?: string;
  /** Files that another suite runs instead. */
  readonly except?: readonly string[];
  readonly needs: readonly Prerequisite[];
  /** Default timeout per test in milliseconds. One minute if omitted. */
  readonly timeout?: number;
  /** Timeout per Mocha process in milliseconds. Defaults to {@link defaultLimit}. */
  readonly limit?: number;
  /** The number of parallel processes that share the files. One if omitted. */
  readonly processes?: number | 'per-file';
  /** Glob pattern for files whose tests are slow and independent. The full suite runs and saves each test separately. */
  readonly perTest?: string;
  /** Glob pattern for files that use more than one core and therefore take two lanes. */
  readonly wide?: string;
  /** Whether the suite gets its lanes before all other stages, because the run would otherwise end waiting for it. */
  readonly isLongest?: boolean;
  /** Name of a suite that must finish first. It must be listed before this suite. */
  readonly after?: string;
  /**
   * Whether the suite waits for all earlier suites to finish. Exclusive suites are listed last, so no other suite runs
   * at the same time.
   */
  readonly exclusive?: boolean;
  /**
   * The part that `npm test` runs without arguments: some of the files, optionally only the tests that name one of
   * `labs`, or nothing. The whole suite if omitted.
   */
  readonly byDefault?: 'nothing' | { readonly files: readonly string[]; readonly labs?: readonly string[] };
  /** A folder to append to the tests' PATH. */
  readonly path?: string;
  /** Additional environment variables for the tests. */
  readonly env?: Readonly<Record<string, string>>;
}

const minute = 60_000;
export const defaultLimit: number = (isFullSuite ? 240 : 60) * minute;

/** The exhaustive cases include timing failures, which a search cannot confirm while other suites load the machine. */
const needIdleMachine: readonly string[] = isFullSuite ? ['test/labs/search/search-mechanisms.test.ts'] : [];

/** The editor tests that follow the main path of a feature. */
const mainPaths: readonly string[] = [
  ...['labs', 'commands', 'step-mode', 'exercise', 'debug', 'test-explorer', 'break'],
  ...['inspector', 'break-my-service', 'recording', 'terminal', 'manual', 'unseen-code'],
];

const oldestEditor: Suite = {
  name: 'oldest-editor',
  files: ['test/e2e/{first-lab,exercise,break,break-my-service,inspector}.test.ts'],
  needs: ['servers', 'browser', 'oldest-vscode', 'package'],
  env: { DISTRIBUTED_LAB_EDITOR: 'oldest' },
  timeout: 120_000,
  wide: '**',
  after: 'containers',
};

const libraries: Suite = {
  name: 'libraries',
  files: ['test/libraries/**/*.test.ts'],
  needs: ['servers', 'pip', 'package'],
  perTest: '**',
  exclusive: true,
};

const apps: Suite = {
  name: 'apps',
  files: ['test/apps/**/*.test.ts'],
  needs: ['servers', 'rabbitmq', 'engine', 'pip'],
  path: join(condaFolder('rabbitmq'), 'bin'),
  perTest: '**',
  exclusive: true,
};

/** The suites in start order. Slow single-process suites start first so that they do not delay the end of the run. */
export const suites: readonly Suite[] = [
  {
    name: 'unit',
    files: ['test/unit/**/*.test.ts'],
    needs: [],
    processes: 2,
  },
  {
    name: 'e2e',
    files: ['test/e2e/**/*.test.ts'],
    needs: ['servers', 'browser', 'vscode', 'package', ...(isFullSuite ? (['engine'] as const) : [])],
    timeout: 120_000,
    exhaustive:
      'test/e2e/{first-lab,lesson-sample,multiple-services,privacy,redis-deployment,unconfirmed-finding}.test.ts',
    // These tests run both an editor and a browser.
    wide: '**',
    isLongest: true,
    byDefault: { files: [`test/e2e/{${mainPaths.join(',')}}.test.ts`] },
  },
  {
    name: 'panel',
    files: ['test/panel/**/*.test.ts'],
    needs: ['browser', 'package'],
  },
  {
    name: 'containers',
    files: ['test/containers/{ensemble-*,jar-servers,service}.test.ts', 'test/containers/**/*.test.ts'],
    needs: ['servers', 'engine', 'package', ...(isFullSuite ? (['mysql'] as const) : [])],
    processes: 'per-file',
    perTest: '**/labs.test.ts',
    // These tests are CPU-intensive, because they start JVMs or run clients in infinite loops. The container engine
    // adds further load.
    wide: '**',
    // Chromium aborts its pending requests whenever a network is added or removed.
    after: 'e2e',
    byDefault: 'nothing',
  },
  ...(isFullSuite ? [oldestEditor] : []),
  // The contract tests spend most of their time waiting. Run them alongside the editor tests, which is much faster
  // overall than running them last.
  {
    name: 'contract',
    files: ['test/contract/**/{zookeeper*,published-clients}.test.ts', 'test/contract/**/*.test.ts'],
    exhaustive: 'test/contract/patterns/{conditions/**,published-clients.test.ts}',
    needs: ['servers', 'addon', 'pip'],
    // Loading the modules takes longer than running many of these files, so several files share a process.
    processes: 12,
  },
  {
    name: 'labs',
    files: [
      'test/labs/{engine/hostile,languages/languages,course/services}.test.ts',
      'test/labs/{cli/{break,verify},course/{locks,transactions},languages/programs}.test.ts',
      'test/labs/{search/{search,search-mechanisms},workspace/workspace-lab}.test.ts',
      'test/labs/**/*.test.ts',
    ],
    needs: ['servers', 'addon', 'package'],
    processes: 'per-file',
    except: needIdleMachine,
    exhaustive:
      'test/labs/*/{starters,ports,fixes,solution-client,concurrent-requests,late-fencing-token,call-findings,overlaps,*-extra-scenes}.test.ts',
    perTest: '**/course/{locks,native-driver,services,transactions}.test.ts',
    // services.test.ts is CPU-intensive. It runs up to eight servers (including five JVMs) and proxies all of their
    // traffic in the test process.
    wide: '**/course/services.test.ts',
    byDefault: {
      files: ['test/labs/course/{locks,transactions}.test.ts'],
      labs: ['redis-lock', 'zk-sequential-lock', 'two-phase-commit'],
    },
  },
  {
    name: 'mysql',
    files: [
      'test/mysql/**/*.test.ts',
      'test/contract/{mariadb-wire,inspector/mariadb-transactions,inspector/sql-causes}.test.ts',
    ],
    needs: ['servers', 'mysql', 'engine', 'pip'],
    env: { DISTRIBUTED_LAB_TEST_MYSQL: '1' },
    path: join(condaFolder('mysql'), 'bin'),
    timeout: 240_000,
    processes: 3,
    after: 'containers',
    byDefault: 'nothing',
  },
  {
    name: 'rabbitmq',
    files: ['test/rabbitmq/**/*.test.ts'],
    exhaustive: 'test/rabbitmq/{causes,drivers,listeners,outlines,own-queue,slow-disk,spring-outlines}.test.ts',
    needs: ['servers', 'rabbitmq', 'engine', 'pip', ...(isFullSuite ? (['mysql', 'addon'] as const) : [])],
    path: join(condaFolder('rabbitmq'), 'bin'),
    timeout: 240_000,
    processes: 'per-file',
    after: 'containers',
    byDefault: 'nothing',
  },
  ...(isFullSuite ? [libraries, apps] : []),
  {
    name: 'search',
    files: [...needIdleMachine, 'test/search/**/*.test.ts'],
    needs: ['servers', 'browser', 'vscode', 'package'],
    perTest: '**/{busy-machine,sample-answers,solutions,reviews,incidents}.test.ts',
    exclusive: true,
    byDefault: 'nothing',
  },
];
