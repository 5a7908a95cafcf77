/** Prepares a Python exercise project. */
import { join } from 'node:path';
import { projectLayouts } from '../../../common/workspace/exercise-projects.ts';
import { programOfCommand } from '../build.ts';
import { canFork, forkServer } from '../program-hosts.ts';
import { runIn } from '../run-build-tool.ts';
import { checkPythonEncoding } from '../source-files.ts';
import type { ProjectBuild } from './project-build.ts';
import { provideEnvironment } from './virtual-environment.ts';

/** Prints each file's syntax error in the format of a compiler error. It neither runs the code nor writes bytecode. */
const checkSyntax = `
import sys
failed = False
for path in sys.argv[1:]:
    try:
        with open(path, "rb") as source:
            compile(source.read(), path, "exec")
    except (SyntaxError, ValueError) as error:
        print("%s:%d: %s" % (path, getattr(error, "lineno", 1) or 1, getattr(error, "msg", error)))
        failed = True
sys.exit(failed)
`;

/** Installs the dependencies, checks the syntax, and returns the program that runs the exercise. */
export async function preparePythonProject(build: ProjectBuild): Promise<string> {
  const { folder, files, signal } = build;
  const { exercise, support } = projectLayouts.python;
  const sources = [...files].filter(([path]) => path.endsWith('.py'));
  for (const [path, bytes] of sources) checkPythonEncoding(path, bytes);
  const python = await provideEnvironment(build);
  const run = runIn(folder, exercise, () => {}, signal);
  await run(python, '-I', '-S', '-X', 'utf8', '-c', checkSyntax, ...sources.map(([path]) => join(folder, path)));
  // Without -B, Python could reuse the bytecode of a module that was edited within the same second.
  const [interpreter, main] = [[python, '-B'], join(folder, exercise)];
  const isForkable = files.has(support) && sources.every(([, bytes]) => canFork(bytes.toString('latin1')));
  const host = isForkable ? [...interpreter, forkServer, main, join(folder, support)] : undefined;
  return programOfCommand([...interpreter, main], signal, host);
}
