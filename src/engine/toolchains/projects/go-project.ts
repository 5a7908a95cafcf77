/** Builds a Go exercise project. */
import { join } from 'node:path';
import { decodeSource } from '../../../common/platform/files/text-encoding.ts';
import { projectLayouts } from '../../../common/workspace/exercise-projects.ts';
import { buildCached } from '../build.ts';
import { builders } from '../builders.ts';
import type { ProjectBuild } from './project-build.ts';

/** Compiles a UTF-8 copy of the project. Line directives make errors and stack traces refer to the original files. */
export function buildGoProject({ folder, files, report, signal }: ProjectBuild): Promise<string> {
  const originals = new Map(Array.from(files.keys(), (path) => [path, join(folder, path)]));
  const copies = Array.from(files, ([path, bytes]): [string, string] => {
    const directive = path.endsWith('.go') ? `//line ${originals.get(path)}:1:1\n` : '';
    return [path, directive + decodeSource(bytes)];
  });
  const name = projectLayouts.go.exercise;
  return buildCached({ id: 'own', name, files: new Map(copies), originals, build: builders['go.mod'] }, report, signal);
}
