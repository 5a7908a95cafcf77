/** Builds a Go exercise project. A standalone file is built as a project with the pinned libraries. */
import { basename, join } from 'node:path';
import { decodeSource } from '../../../common/platform/files/text-encoding.ts';
import { projectLayouts } from '../../../common/workspace/exercise-projects.ts';
import { buildCached } from '../build.ts';
import { builders } from '../builders.ts';
import type { ProjectBuild } from './project-build.ts';

const { exercise } = projectLayouts.go;

/**
 * Compiles a UTF-8 copy of the project. Line directives make errors and stack traces refer to the original files.
 * @param own the path of the learner's file
 */
export function buildGoProject(
  { folder, files, report, signal }: ProjectBuild,
  own: string = join(folder, exercise),
): Promise<string> {
  const originals = new Map(Array.from(files.keys(), (path) => [path, path === exercise ? own : join(folder, path)]));
  const copies = Array.from(files, ([path, bytes]): [string, string] => {
    const directive = path.endsWith('.go') ? `//line ${originals.get(path)}:1:1\n` : '';
    return [path, directive + decodeSource(bytes)];
  });
  const name = basename(own);
  return buildCached({ id: 'own', name, files: new Map(copies), originals, build: builders['go.mod'] }, report, signal);
}
