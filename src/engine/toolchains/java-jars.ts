/** Downloads the pinned Java libraries. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fetchJars } from '../../common/platform/downloads/maven.ts';
import type { Text } from '../../common/text/text.ts';
import { buildCached } from './build.ts';
import type { Build } from './builders.ts';
import { type JavaLibrary, pinnedFile } from './pinned-libraries.ts';

/** Downloads the libraries' jars unless they are cached, and returns their paths. */
export async function fetchJavaLibraries(
  libraries: readonly JavaLibrary[],
  report: (message: Text) => void,
  signal: AbortSignal,
): Promise<string[]> {
  const paths = new Map<string, string>();
  for (const { name, pins } of libraries) {
    const jars = pinnedFile(pins);
    const build: Build = ({ folder }) => fetchJars(JSON.parse(jars), folder, signal).then(() => '.');
    const files = new Map([['jars.json', jars]]);
    const folder = await buildCached({ id: `jars-${name.toLowerCase()}`, name, files, build }, report, signal);
    for (const jar of await readdir(folder)) if (jar.endsWith('.jar')) paths.set(jar, join(folder, jar));
  }
  return [...paths.values()];
}
