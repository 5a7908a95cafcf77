/**
 * Stand-ins of the official images, for tests: the same contract, made on this machine from Debian's packages, so no
 * registry has to answer. Where there is no Debian to make them from, the official images get the stand-ins' names.
 */

import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../../src/platform/files/cache-folder.ts';
import { allKinds, type ServerKind, serverKindInfo } from '../../src/protocol/server-kinds.ts';
import { consulExecutable } from '../../src/servers/consul/executable.ts';
import { standInImages } from '../../test/support/images.ts';
import { asRoot, mayInstall } from './apt.ts';
import { fingerprint } from './fingerprint.ts';
import type { Detail } from './progress.ts';
import { run, succeeds } from './run-command.ts';

/** One root file system for all, so that it is made, kept and stored once. */
const base = 'distributed-lab-standin-base';
/** Grows with each change to what follows and to `base.sh`. */
const recipe = 'trixie-3';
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

/** Names what the images are made from. */
const version = (): string => `${recipe}-${fingerprint(['**'], folder)}`;

/** Whether the engine has all of them as they would be made now. */
export async function imagesAreBuilt(): Promise<boolean> {
  const labels = await Promise.all(allKinds.map((kind) => labelOf(standInImages[kind])));
  return labels.every((found) => found === version());
}

/** Makes the images. The root file system stays in the cache. */
export async function buildImages(detail: Detail): Promise<void> {
  const debian = (await mayInstall()) !== undefined;
  const baseImage = `${base}:${recipe}`;
  if (debian && !(await succeeds('docker', ['image', 'inspect', baseImage]))) await importBase(baseImage, detail);
  const build = (kind: ServerKind): Promise<string> => {
    const from = debian ? baseImage : serverKindInfo[kind].image;
    const steps = debian && existsSync(join(folder, kind)) ? kind : 'official';
    const args = ['--build-arg', `BASE=${from}`, '--label', `${label}=${version()}`, '--tag', standInImages[kind]];
    return run('docker', ['build', ...args, join(folder, steps)], {
      line: detail,
      limit: 10 * 60_000,
      // The classic builder takes a local image as its base without asking a registry, and needs no plug-in.
      env: { DOCKER_BUILDKIT: '0' },
    });
  };
  await Promise.all(allKinds.map(build));
  // What had these names before.
  await run('docker', ['image', 'prune', '--force', '--filter', `label=${label}`]);
}

async function importBase(image: string, detail: Detail): Promise<void> {
  const cache = join(cacheFolder(), 'images');
  const file = join(cache, `${base}-${recipe}.tar`);
  if (!existsSync(file)) {
    mkdirSync(cache, { recursive: true });
    // Complete or not there; the suffix tells mmdebstrap what to make.
    const part = file.replace(/\.tar$/, `.${process.pid}.tar`);
    const consul = (await consulExecutable.find()).path;
    const args = [
      // Unpacked and not installed: that takes a third of the time.
      ...['--variant=extract', `--include=${packages.join(',')}`],
      // Debian's current release has no package of Consul.
      ...[
        `--extract-hook=install -D '${consul}' "$1/usr/local/bin/consul"`,
        `--extract-hook=${join(folder, 'base.sh')}`,
      ],
      ...['trixie', part, 'http://deb.debian.org/debian'],
    ];
    await asRoot(['mmdebstrap', ...args], { line: detail, limit: 15 * 60_000 });
    renameSync(part, file);
  }
  detail('docker import');
  await run('docker', ['import', file, image]);
}
