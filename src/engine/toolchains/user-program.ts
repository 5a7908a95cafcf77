/**
 * Prepares a learner's file to be run. A file that belongs to an exercise project is built with that project. For a
 * standalone file, this module selects the Python or Java runtime, and compiles Go and Java against the pinned client
 * libraries. Each version of a file is compiled only once.
 */
import { basename, dirname, extname, join } from 'node:path';
import { findJava } from '../../common/platform/executables/find-java.ts';
import { readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeSource, encodingOf, guessEncoding, notUtf8 } from '../../common/platform/files/text-encoding.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { registerSource } from '../../common/redaction/process-secrets.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { projectLayouts, projectOf } from '../../common/workspace/exercise-projects.ts';
import { extensionOf, isReadable, languages } from '../../common/workspace/programming-languages.ts';
import { buildCached, programOfCommand } from './build.ts';
import { writeCommand } from './build-context.ts';
import { type Build, clientJdk } from './builders.ts';
import { findPython, type PythonChoice } from './find-python.ts';
import { utf8Options } from './java/jvm-options.ts';
import { fetchJavaLibraries } from './java-jars.ts';
import { buildJavaProgram, qualified } from './java-program.ts';
import { javaLibrariesForStandalone, pinnedFile } from './pinned-libraries.ts';
import { buildProject } from './projects/build-project.ts';
import { buildGoProject } from './projects/go-project.ts';
import { checkPythonEncoding, readSourceFile } from './source-files.ts';

type ProgressListener = (message: Text) => void;

/** Serializes builds, so that when several scenes start together, only the first compiles the file. */
const serially = serialQueue();

/**
 * Returns the program to run for a file, or the file itself if it needs no preparation.
 * @throws HumanError 'does-not-compile', 'no-builder', 'not-built', 'not-fetched', 'not-unicode' or 'bad-setting', or
 * the signal's abort reason.
 */
export function prepareProgram(
  file: string,
  report: ProgressListener,
  signal: AbortSignal,
  python: PythonChoice = {},
): Promise<string> {
  return serially(() => prepare(file, report, signal, python));
}

/**
 * Selects the Python or Java runtime for a file listed in a lab definition. Unlike {@link prepareProgram}, this
 * function does not add any libraries.
 */
export async function withInterpreter(file: string, signal: AbortSignal, python: PythonChoice): Promise<string> {
  const extension = extensionOf(file);
  if (extension === '.java') return javaLauncher(file, await readUserFile(file), signal);
  return extension === '.py' || extension === '.jar' ? prepareProgram(file, () => {}, signal, python) : file;
}

async function prepare(
  file: string,
  report: ProgressListener,
  signal: AbortSignal,
  python: PythonChoice,
): Promise<string> {
  const extension = extensionOf(file);
  // A later step reports a file that cannot be read.
  if (isReadable(file)) registerSource(await readUserFile(file).then(decodeSource, () => ''));
  if (!languages.includes(extension)) return file;
  const project = projectOf(file);
  if (project) return buildProject(project, report, signal, python);
  if (extension === '.jar') return programOfCommand([await findJava(), ...utf8Options, '-jar', file], signal);
  const name = basename(file);
  const bytes = await readSourceFile(file);
  const source = decodeSource(bytes);
  if (extension === '.java')
    return (await buildJava(file, source, report, signal)) ?? javaLauncher(file, bytes, signal);
  if (extension === '.go' && usesPinnedModules(source)) {
    const files = new Map<string, Buffer>(['go.mod', 'go.sum'].map((one) => [one, Buffer.from(pinnedFile(one))]));
    files.set(projectLayouts.go.exercise, bytes);
    return buildGoProject({ folder: dirname(file), files, report, signal, python }, file);
  }

  // All other files are run without being converted to UTF-8, so reject encodings that the interpreter cannot read.
  if (encodingOf(bytes) !== 'utf-8') throw notUtf8(name);
  if (extension === '.go' && extname(file) !== extension) {
    throw new HumanError(
      'does-not-compile',
      text(`Go does not accept the extension of ${name}.`, `Go 不接受 ${name} 的扩展名。`),
      text('Rename the file so that it ends in lower-case .go.', '请把扩展名改为小写的 .go。'),
    );
  }
  if (extension !== '.py') return file;
  checkPythonEncoding(name, bytes);
  return programOfCommand([await findPython(python, file), file], signal);
}

/**
 * Returns a command file that runs a file with Java's source launcher. The launcher requires a lowercase extension and
 * UTF-8 without a byte-order mark, so a converted copy is used if necessary.
 */
async function javaLauncher(file: string, bytes: Buffer, signal: AbortSignal): Promise<string> {
  const tool = await clientJdk(basename(file));
  const launcher = [tool.path, ...utf8Options];
  const isPlain = guessEncoding(bytes) === 'utf-8' && !bytes.toString().startsWith('\ufeff');
  if (isPlain && extname(file) === '.java') return programOfCommand([...launcher, file], signal);
  const name = `${basename(file, extname(file))}.java`;
  const build: Build = ({ folder, home }) => writeCommand(folder, [...launcher, join(home, name)]);
  return buildCached({ id: 'own', name, files: new Map([[name, decodeSource(bytes)]]), tool, build }, () => {}, signal);
}

/** If the file imports a library that is not in the bundled go.mod, the learner probably has their own Go module. */
function usesPinnedModules(source: string): boolean {
  const imports = [...source.matchAll(/^\s*(?:import\s+)?(?:\w+\s+)?"(\w+\.\w+\/[^"]+)"\s*$/gm)];
  return imports.every(([, path]) => pinnedFile('go.mod').includes(`${path} v`));
}

async function buildJava(
  file: string,
  source: string,
  report: ProgressListener,
  signal: AbortSignal,
): Promise<string | undefined> {
  const libraries = javaLibrariesForStandalone(source);
  if (libraries.length === 0) return undefined;
  const tool = await clientJdk(basename(file));
  // Match the behavior of `java File.java`, which runs the first class in the file. That class may be public even if
  // its name differs from the file name.
  const [, first = ''] = /^(?:\w+ +)*class\s+([^\s{]+)/m.exec(source) ?? [];
  const code = source.replace(/^public +(?=(?:\w+ +)*class\b)/m, '');
  const sources = [{ name: 'lock.java', code, original: file, isUserCode: true }];
  const jars = await fetchJavaLibraries(libraries, report, signal);
  return buildJavaProgram(
    { name: basename(file), sources, main: qualified(source, first), jars, tool },
    report,
    signal,
  );
}
