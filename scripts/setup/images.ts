/**
 * Builds stand-ins for the official container images, so that tests do not depend on a registry. The stand-ins have the
 * same interface and are built locally from Debian's packages and conda-forge's servers. If apt cannot be used, the
 * official images are tagged with the stand-ins' names.
 */

import { cpSync, existsSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { type ServerKind, serverKindInfo } from '../../src/common/servers/server-kinds.ts';
import { consulExecutable } from '../../src/servers/consul/executable.ts';
import { standInImages } from '../../test/support/servers/images.ts';
import { asRoot, mayInstall } from './apt.ts';
import { condaFolder, isFromConda } from './conda-servers.ts';
import { fingerprint } from './fingerprint.ts';
import type { Detail } from './progress.ts';
import { run, succeeds } from './run-command.ts';

/** All images share one root file system, so it is built and stored only once. */
const base = 'distributed-lab-standin-base';
/** Increment this whenever the base image's build steps below or `base.sh` change. */
const recipe = 'trixie-4';
const packages = [
  ...['redis-server', 'postgresql-17', 'libzookeeper-java', 'default-jre-headless'],
  ...['mariadb-server-core', 'mariadb-client-core'],
  ...['base-files', 'dash', 'coreutils', 'grep', 'sed', 'util-linux'],
];

const label = 'distributed-lab.recipe';
const folder = join(import.meta.dirname, '..', 'images');

async function labelOf(image: string): Promise<string | undefined> {
  const format = `{{index .Config.Labels "${label}"}}`;
  return run('docker', ['image', 'inspect', '--format', format, image]).then(
    (value) => value.trim(),
    () => undefined,
  );
}

/** Returns a version string that identifies the images' build inputs. */
const version = (): string => `${recipe}-${fingerprint(['**'], folder)}`;

/** Returns whether the images exist and are up to date. */
export async function imagesAreBuilt(kinds: readonly ServerKind[]): Promise<boolean> {
  const labels = await Promise.all(kinds.map((kind) => labelOf(standInImages[kind])));
  return labels.every((found) => found === version());
}

/** Builds the images and caches the root file system. */
export async function buildImages(kinds: readonly ServerKind[], detail: Detail): Promise<void> {
  const debian = (await mayInstall()) !== undefined;
  const baseImage = `${base}:${recipe}`;
  if (debian && !(await succeeds('docker', ['image', 'inspect', baseImage]))) await importBase(baseImage, detail);
  const build = async (kind: ServerKind): Promise<string> => {
    const from = debian ? baseImage : serverKindInfo[kind].image;
    const steps = debian && existsSync(join(folder, kind)) ? kind : 'official';
    const args = ['--build-arg', `BASE=${from}`, '--label', `${label}=${version()}`, '--tag', standInImages[kind]];
    return run('docker', ['build', ...args, await contextOf(steps)], {
      line: detail,
      limit: 10 * 60_000,
      // The classic builder uses a local base image without contacting a registry, and needs no plugin.
      env: { DOCKER_BUILDKIT: '0' },
    });
  };
  await Promise.all(kinds.map(build));
  // Remove the images that these builds replaced.
  await run('docker', ['image', 'prune', '--force', '--filter', `label=${label}`]);
}

/** Returns an image's build context. The servers that the base image lacks are part of their contexts. */
async function contextOf(steps: string): Promise<string> {
  if (!isFromConda(steps) && steps !== 'consul') return join(folder, steps);
  const context = isFromConda(steps) ? condaFolder(steps) : join(cacheFolder(), 'images', steps);
  cpSync(join(folder, steps), context, { recursive: true });
  if (steps === 'consul') cpSync((await consulExecutable.find()).path, join(context, steps), { dereference: true });
  return context;
}

async function importBase(image: string, detail: Detail): Promise<void> {
  const cache = join(cacheFolder(), 'images');
  const file = join(cache, `${base}-${recipe}.tar`);
  if (!existsSync(file)) {
    mkdirSync(cache, { recursive: true });
    // Write to a temporary file so that the cache never contains a partial archive. Keep the `.tar` extension, because
    // mmdebstrap uses it to choose the output format.
    const part = file.replace(/\.tar$/, `.${process.pid}.tar`);
    const args = [
      // Extracting the packages is three times as fast as installing them.
      ...['--variant=extract', `--include=${packages.join(',')}`],
      `--extract-hook=${join(folder, 'base.sh')}`,
      ...['trixie', part, 'http://deb.debian.org/debian'],
    ];
    await asRoot(['mmdebstrap', ...args], { line: detail, limit: 15 * 60_000 });
    renameSync(part, file);
  }
  detail('docker import');
  await run('docker', ['import', file, image]);
}
