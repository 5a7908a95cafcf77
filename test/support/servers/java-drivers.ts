/** Downloads the Java drivers that the tests of the Java agent use. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fetchJars, type Jars } from '../../../src/common/platform/downloads/maven.ts';
import { cacheFolder } from '../../../src/common/platform/files/cache-folder.ts';
import { librariesFolder } from '../../../src/common/platform/package-paths.ts';

const pinned = (file: string): Jars => JSON.parse(readFileSync(join(librariesFolder, file), 'utf8')) as Jars;

export const jedis: Jars = pinned('usual/jedis.json');

/** In class path order. Redisson's JAR also provides Netty and Reactor for Lettuce. */
export const currentDrivers: Jars = {
  ...jedis,
  ...pinned('usual/jdbc.json'),
  ...pinned('usual/mysql.json'),
  ...pinned('redisson/jars.json'),
  ...pinned('curator/jars.json'),
  'io/lettuce/lettuce-core/7.5.2.RELEASE/lettuce-core-7.5.2.RELEASE.jar':
    '86e245a6cfc36a40aaa1f54027e639a70cb4008d12717164041aefe9bbd072c1',
};

/** Versions from the time of Spring Boot 2. Curator is the current version. */
export const olderDrivers: Jars = {
  'redis/clients/jedis/3.10.0/jedis-3.10.0.jar': '84a3914e08810bf6f24f1623695fc8c8262e29e6a5816530af8071a0669a5025',
  'org/postgresql/postgresql/42.2.29/postgresql-42.2.29.jar':
    '4c5d4528527354b2e594f458f0807e710f4d5683491179d2580f3d5ae5e7477c',
  'com/mysql/mysql-connector-j/8.0.33/mysql-connector-j-8.0.33.jar':
    'e2a3b2fc726a1ac64e998585db86b30fa8bf3f706195b78bb77c5f99bf877bd9',
  'io/lettuce/lettuce-core/6.1.10.RELEASE/lettuce-core-6.1.10.RELEASE.jar':
    'bcd280dbe9b084ae36e2d65b7a677c846a4931a475f0d3291dbcdb299d9d04af',
  'org/redisson/redisson-all/3.20.0/redisson-all-3.20.0.jar':
    '6390cc339a431237a612c4ddcf2901eaea2edfb2dbd449bf93ea903228a3ca4c',
  // A program's own copy of ASM must not affect the agent. This version cannot read Java 8 classes.
  'org/ow2/asm/asm/4.0/asm-4.0.jar': 'fb2dde9020a47bb024c43d9de0a94e73abef793bf08f01354cc97cb2d2e2a957',
  ...pinned('curator/jars.json'),
};

/** The loaders of executable Spring Boot JARs, keyed by the name of their main class. */
export const springBootLoaders: Readonly<Record<string, Jars>> = {
  'org.springframework.boot.loader.launch.JarLauncher': {
    'org/springframework/boot/spring-boot-loader/3.5.6/spring-boot-loader-3.5.6.jar':
      'c9864215f50d9710c66f676d819e5a5b93d097a42d51f6c4b6f71eaf546436c6',
  },
  'org.springframework.boot.loader.JarLauncher': {
    'org/springframework/boot/spring-boot-loader/2.7.18/spring-boot-loader-2.7.18.jar':
      '855d80b2d8afc9140036ab20dba5d9333ed427bb1562057265335b244b98ed16',
  },
};

/** Downloads the JARs that are not cached yet, and returns the paths of all of them. */
export async function jarFiles(jars: Jars): Promise<string[]> {
  const folder = join(cacheFolder(), 'test-jars');
  const fileOf = (path: string): string => join(folder, basename(path));
  const missing = Object.entries(jars).filter(([path]) => !existsSync(fileOf(path)));
  await fetchJars(Object.fromEntries(missing), folder, new AbortController().signal);
  return Object.keys(jars).map(fileOf);
}
