/** The suites of tests: which files, and what must be on the machine for them. */
import { isFullSuite } from '../../test/support/full-suite.ts';

export type Prerequisite = 'servers' | 'addon' | 'engine' | 'browser' | 'vscode' | 'oldest-vscode' | 'package' | 'pip';

export interface Suite {
  readonly name: string;
  /** Paths from the root of the project, in the order in which they begin. */
  readonly files: readonly string[];
  readonly needs: readonly Prerequisite[];
  /** The default time limit of a test, in ms; one minute if absent. */
  readonly timeout?: number;
  /** The time limit of each Mocha process, in ms; {@link defaultLimit} if absent. */
  readonly limit?: number;
  /** Its files run in a process of their own each, side by side. */
  readonly apart?: boolean;
  /** Its files that keep more than one processor busy, as a pattern: they take two lanes. */
  readonly wide?: string;
  /** It does not begin before this one, which stands above it, is over. */
  readonly after?: string;
  /** Starts only after all earlier suites have finished. Such suites are listed last, so each has the machine to itself. */
  readonly exclusive?: boolean;
  /** Additional environment variables for its tests. */
  readonly env?: Readonly<Record<string, string>>;
}

const minute = 60_000;
export const defaultLimit: number = (isFullSuite ? 240 : 60) * minute;

const libraries: Suite = {
  name: 'libraries',
  files: ['test/libraries/**/*.test.ts'],
  needs: ['servers', 'addon', 'pip', 'package'],
  exclusive: true,
};

/** Those that take long in one process begin first, so that none is left to run alone at the end. */
export const suites: readonly Suite[] = [
  {
    name: 'unit',
    files: ['test/unit/**/*.test.ts', 'src/**/*.test.ts'],
    needs: [],
  },
  {
    name: 'e2e',
    files: ['test/e2e/**/*.test.ts'],
    needs: ['servers', 'browser', 'vscode', 'package', ...(isFullSuite ? (['engine'] as const) : [])],
    timeout: 120_000,
    // An editor and a browser.
    wide: '**',
  },
  {
    name: 'panel',
    files: ['test/panel/**/*.test.ts'],
    needs: ['browser', 'package'],
  },
  {
    name: 'containers',
    files: ['test/containers/{ensemble-*,jar-servers,service}.test.ts', 'test/containers/**/*.test.ts'],
    needs: ['servers', 'addon', 'engine', 'package'],
    apart: true,
    // Each file starts JVMs or keeps clients in endless loops, and the engine works beside it.
    wide: '**',
    // Chromium gives up what it is loading whenever a network comes or goes.
    after: 'e2e',
  },
  {
    name: 'oldest-editor',
    files: [isFullSuite ? 'test/e2e/{first-lab,exercise,break,inspector}.test.ts' : 'test/e2e/first-lab.test.ts'],
    needs: ['servers', 'browser', 'oldest-vscode', 'package'],
    env: { DISTRIBUTED_LAB_EDITOR: 'oldest' },
    timeout: 120_000,
    wide: '**',
    after: 'containers',
  },
  // Mostly waits, which cost nothing beside the editor's work, and much when they are left to the end.
  {
    name: 'contract',
    files: ['test/contract/**/{zookeeper*,published-clients}.test.ts', 'test/contract/**/*.test.ts'],
    needs: ['servers', 'addon'],
    apart: true,
  },
  {
    name: 'labs',
    files: [
      'test/labs/{hostile,languages,services}.test.ts',
      'test/labs/{break,locks,programs,search,search-scenarios,transactions,verify,workspace-lab}.test.ts',
      'test/labs/**/*.test.ts',
    ],
    needs: ['servers', 'addon', 'package'],
    apart: true,
    // Up to eight servers, five of them JVMs, whose talk all goes through the process of the test.
    wide: '**/services.test.ts',
  },
  ...(isFullSuite ? [libraries] : []),
  {
    name: 'search',
    files: ['test/search/**/*.test.ts'],
    needs: ['servers', 'addon', 'package'],
    limit: 2 * defaultLimit,
    exclusive: true,
  },
];
