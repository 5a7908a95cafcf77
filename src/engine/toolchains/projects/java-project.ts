/** Builds a Java exercise project. */
import { basename, join } from 'node:path';
import { findJdk } from '../../../common/platform/executables/find-java.ts';
import { decodeSource } from '../../../common/platform/files/text-encoding.ts';
import { javaResourceRoot, javaSourceRoot, projectLayouts } from '../../../common/workspace/exercise-projects.ts';
import { buildJavaProgram, type JavaSource, qualified } from '../java-program.ts';
import { buildJavaHost, canShareJvm } from '../program-hosts.ts';
import { classPathOf, pinnedLibrariesOf } from './maven-dependencies.ts';
import type { ProjectBuild } from './project-build.ts';

const { exercise, support, manifest } = projectLayouts.java;

/** Compiles with javac rather than Maven, which takes several seconds to start. */
export async function buildJavaProject({ folder, files, report, signal }: ProjectBuild): Promise<string> {
  const name = basename(exercise);
  const codeOf = (path: string): string => decodeSource(files.get(path) ?? Buffer.alloc(0));
  const tool = await findJdk(name, { code: 'no-builder' });
  const jars = await classPathOf(codeOf(manifest), report, signal);
  const sources = [...files.keys()]
    .filter((path) => path !== manifest)
    .map((path): JavaSource => {
      const isSource = path.startsWith(javaSourceRoot);
      return {
        name: path.slice((isSource ? javaSourceRoot : javaResourceRoot).length),
        code: codeOf(path),
        original: join(folder, path),
        isUserCode: isSource && path !== support,
      };
    });
  const main = qualified(codeOf(exercise), basename(name, '.java'));
  const isKnown = pinnedLibrariesOf(codeOf(manifest)) && sources.every(({ code }) => canShareJvm(code));
  const host = isKnown ? await buildJavaHost(tool, signal) : undefined;
  return buildJavaProgram({ name, sources, main, jars, tool, host }, report, signal);
}
