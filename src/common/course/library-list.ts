/**
 * Third-party libraries that can run as lab clients. Each has a folder in `src/libraries/` with a program and a
 * manifest.
 */

export type Manifest = 'requirements.txt' | 'go.mod' | 'jars.json' | 'package.json';

export interface Library {
  /** The library's ID and folder name, such as 'redisson'. */
  readonly id: string;
  /** The display name, in Markdown. */
  readonly title: string;
  /** The labs that the library can run in. */
  readonly labs: readonly string[];
  /** The file that pins the library's version. */
  readonly manifest: Manifest;
  /** The text that precedes the version number in the manifest. */
  readonly package: string;
}

const labs = ['redis-lock'];

export const libraries: readonly Library[] = [
  { id: 'redisson', title: 'Redisson `RLock`', labs, manifest: 'jars.json', package: 'redisson-all-' },
  { id: 'redis-py', title: 'redis-py `Lock`', labs, manifest: 'requirements.txt', package: 'redis==' },
  { id: 'redsync', title: 'redsync `Mutex`', labs, manifest: 'go.mod', package: 'redsync/v4 v' },
  { id: 'redislock', title: 'redislock', labs, manifest: 'go.mod', package: 'bsm/redislock v' },
  { id: 'redlock', title: 'redlock', labs, manifest: 'package.json', package: '"redlock": "' },
  {
    id: 'redis-semaphore',
    title: 'redis-semaphore `Mutex`',
    labs,
    manifest: 'package.json',
    package: '"redis-semaphore": "',
  },
  {
    id: 'redisson-fenced',
    title: 'Redisson `RFencedLock`',
    labs: ['lease-pause'],
    manifest: 'jars.json',
    package: 'redisson-all-',
  },
  {
    id: 'curator',
    title: 'Curator `InterProcessMutex`',
    labs: ['zk-sequential-lock'],
    manifest: 'jars.json',
    package: 'curator-recipes-',
  },
  { id: 'seata', title: 'Seata `useTCCFence`', labs: ['tcc'], manifest: 'jars.json', package: 'seata-all-' },
];

const programs: Readonly<Record<Manifest, string>> = {
  'requirements.txt': 'lock.py',
  'go.mod': 'lock.go',
  'jars.json': 'Client.java',
  'package.json': 'lock.mjs',
};

export function librariesIn(lab: string): Library[] {
  return libraries.filter((library) => library.labs.includes(lab));
}

/** Returns the library with this client ID, or undefined if the lab has no such library. */
export function libraryIn(lab: string, client: string): Library | undefined {
  return librariesIn(lab).find(({ id }) => id === client);
}

/** Returns the path of the library's client source, relative to the labs folder. */
export function sourceOf({ id, manifest }: Library): string {
  return `../libraries/${id}/${programs[manifest]}`;
}
