/** Generates the type declarations that accompany an exercise: the learner API, ioredis and Node. */
import { createHash } from 'node:crypto';
import { cp, glob, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { root } from '../setup/project-paths.ts';

/** The declaration files to copy from each package. Excludes the @types/node variants for older compilers. */
const packages: Readonly<Record<string, string>> = {
  ioredis: 'built/**/*.d.ts',
  '@ioredis/commands': '**/*.d.ts',
  'standard-as-callback': '**/*.d.ts',
  denque: '**/*.d.ts',
  '@types/node': '{*,!(ts5*)/**/*}.d.ts',
  'undici-types': '*.d.ts',
};

export const typePackageManifests: readonly string[] = Object.keys(packages).map(
  (name) => `node_modules/${name}/package.json`,
);

interface Manifest {
  readonly version: string;
}

/** Builds the types-only `distributed-lab` package in `folder` from the installed dependencies. */
export async function writeTypes(folder: string): Promise<void> {
  await rm(folder, { recursive: true, force: true });
  const api = await readFile(join(root, 'src/common/learner-api/api.ts'), 'utf8');
  const hash = createHash('sha256').update(api);
  for (const [name, files] of Object.entries(packages)) {
    const [from, to] = [join(root, 'node_modules', name), join(folder, 'node_modules', name)];
    hash.update(`${name}@${(await manifest(from)).version}`);
    const wanted = ['package.json', '{LICENSE,LICENCE,license}*', files];
    for await (const file of glob(wanted, { cwd: from })) await cp(join(from, file), join(to, file));
  }
  await writeFile(join(folder, 'index.d.ts'), api);
  const { version } = await manifest(root);
  const about = {
    name: 'distributed-lab',
    version: `${version}+${hash.digest('hex').slice(0, 8)}`,
    types: 'index.d.ts',
  };
  await writeFile(join(folder, 'package.json'), `${JSON.stringify({ ...about, type: 'module' }, null, 2)}\n`);
}

async function manifest(folder: string): Promise<Manifest> {
  return JSON.parse(await readFile(join(folder, 'package.json'), 'utf8')) as Manifest;
}
