/** Libraries that people use, as clients of labs. Each has a folder in `src/libraries/`: a program, and what pins its version. */

export type Manifest = 'requirements.txt' | 'go.mod' | 'jars.json' | 'package.json';

export interface Library {
  /** 'redisson'; also the name of its folder. */
  readonly id: string;
  /** As people call it, in Markdown. */
  readonly title: string;
  /** The labs that it can be played in. */
  readonly labs: readonly string[];
  /** The file that pins it. */
  readonly manifest: Manifest;
  /** By which its version stands in that file. */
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

/** undefined: that client is no library. */
export function libraryIn(lab: string, client: string): Library | undefined {
  return librariesIn(lab).find(({ id }) => id === client);
}

/** The code of its client, relative to the folder of labs. */
export function sourceOf({ id, manifest }: Library): string {
  return `../libraries/${id}/${programs[manifest]}`;
}
