/**
 * Prepares a learner's file to be run. This module selects the Python or Java runtime, and compiles Go and Java files
 * against the client libraries pinned in `usual/`. Each version of a file is compiled only once.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, extname, join } from 'node:path';
import { fetchJars } from '../platform/downloads/maven.ts';
import { findJava } from '../platform/executables/find-java.ts';
import { readUserFile } from '../platform/files/size-limits.ts';
import { decodeSource, encodingOf, guessEncoding, notUtf8 } from '../platform/files/text-encoding.ts';
import { librariesFolder } from '../platform/package-paths.ts';
import { commandFile, extensionOf, languages } from '../platform/programming-languages.ts';
import { serialQueue } from '../platform/serial-queue.ts';
import { HumanError } from '../protocol/errors.ts';
import { type Text, text } from '../protocol/text.ts';
import { buildCached } from './build.ts';
import { type Build, builders, clientJdk, writeCommand } from './builders.ts';
import { findPython, type PythonChoice } from './find-python.ts';
import { compileJava } from './java/compile-java.ts';

type ProgressListener = (message: Text) => void;

const pinned = (name: string): [string, string] => [name, readFileSync(join(librariesFolder, 'usual', name), 'utf8')];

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
  if (!languages.includes(extension)) return file;
  if (extension === '.jar') return programOfCommand([await findJava(), '-jar', file], signal);
  const name = basename(file);
  const bytes = await readUserFile(file).catch((cause: Error) => {
    if (cause instanceof HumanError) throw cause;
    throw new HumanError(
      'no-file',
      text(`Cannot read ${file}: ${cause.message}.`, `无法读取 ${file}：${cause.message}。`),
      text('Check that it is a readable file.', '请确认它是可读的文件。'),
      { cause },
    );
  });
  const source = decodeSource(bytes);
  if (extension === '.java')
    return (await buildJava(name, source, report, signal)) ?? javaLauncher(file, bytes, signal);
  const compiled = extension === '.go' && buildGo(name, source, report, signal);
  if (compiled) return compiled;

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
  const declaresEncoding = /^(?:.*\n)?[ \t]*#.*coding[:=]/.test(source);
  if (guessEncoding(bytes) !== 'utf-8' && !declaresEncoding) throw notUtf8(name);
  return programOfCommand([await findPython(python, file), file], signal);
}

/**
 * Returns a command file that runs a file with Java's source launcher. The launcher requires a lowercase extension and
 * UTF-8 without a byte-order mark, so a converted copy is used if necessary.
 */
async function javaLauncher(file: string, bytes: Buffer, signal: AbortSignal): Promise<string> {
  const tool = await clientJdk(basename(file));
  const launcher = [tool.path, '-Dfile.encoding=UTF-8'];
  const isPlain = guessEncoding(bytes) === 'utf-8' && !bytes.toString().startsWith('\ufeff');
  if (isPlain && extname(file) === '.java') return programOfCommand([...launcher, file], signal);
  const name = `${basename(file, extname(file))}.java`;
  const build: Build = ({ folder, home }) => writeCommand(folder, [...launcher, join(home, name)]);
  return buildCached({ id: 'own', name, files: new Map([[name, decodeSource(bytes)]]), tool, build }, () => {}, signal);
}

function buildGo(
  name: string,
  source: string,
  report: ProgressListener,
  signal: AbortSignal,
): Promise<string> | undefined {
  // If the file imports a library that is not in the bundled go.mod, assume that the learner has their own Go module.
  const libraries = [...source.matchAll(/^\s*(?:import\s+)?(?:\w+\s+)?"(\w+\.\w+\/[^"]+)"\s*$/gm)].map(
    ([, path]) => path,
  );
  if (libraries.some((path) => !pinned('go.mod')[1].includes(`${path} v`))) return undefined;
  const files = new Map([pinned('go.mod'), pinned('go.sum'), ['lock.go', source]]);
  return buildCached({ id: 'own', name, files, build: builders['go.mod'] }, report, signal);
}

/** Libraries that are provided automatically when a Java file refers to them. */
const javaLibraries = [
  { name: 'Jedis', used: /\bredis\.clients\./, pins: 'jedis.json' },
  { name: 'JDBC', used: /\bjava\.sql\./, pins: 'jdbc.json' },
  { name: 'Curator', used: /\borg\.apache\.(curator|zookeeper)\./, pins: '../curator/jars.json' },
];

/** Downloads the JARs that the source needs and returns their paths. */
async function jarsFor(source: string, report: ProgressListener, signal: AbortSignal): Promise<string[]> {
  const paths = new Map<string, string>();
  for (const { name, pins } of javaLibraries.filter(({ used }) => used.test(source))) {
    const [, jars] = pinned(pins);
    const build: Build = ({ folder }) => fetchJars(JSON.parse(jars), folder, signal).then(() => '.');
    const files = new Map([['jars.json', jars]]);
    const folder = await buildCached({ id: `jars-${name.toLowerCase()}`, name, files, build }, report, signal);
    for (const jar of readdirSync(folder)) if (jar.endsWith('.jar')) paths.set(jar, join(folder, jar));
  }
  return [...paths.values()];
}

async function buildJava(
  name: string,
  source: string,
  report: ProgressListener,
  signal: AbortSignal,
): Promise<string | undefined> {
  const classPath = await jarsFor(source, report, signal);
  if (classPath.length === 0) return undefined;
  // Match the behavior of `java File.java`, which runs the first class in the file. That class may be public even if
  // its name differs from the file name.
  const [, inPackage] = /^package\s+([\w.]+)/m.exec(source) ?? [];
  const [, first] = /^(?:\w+ +)*class\s+([^\s{]+)/m.exec(source) ?? [];
  const files = new Map([
    ['jars.txt', classPath.join('\n')],
    ['lock.java', source.replace(/^public +(?=(?:\w+ +)*class\b)/m, '')],
  ]);
  const main = [inPackage ?? [], first].flat().join('.');
  return buildCached(
    {
      id: 'own',
      name,
      files,
      tool: await clientJdk(name),
      build: (context) => compileJava(context, ['lock.java'], main, classPath),
    },
    report,
    signal,
  );
}

/** Saves a command line in a command file and returns the path, which can be used in place of a client file. */
export function programOfCommand(argv: readonly string[], signal: AbortSignal): Promise<string> {
  const files = new Map([[commandFile, JSON.stringify(argv)]]);
  return buildCached(
    { id: 'command', name: argv.join(' '), files, kept: 200, build: async () => commandFile },
    () => {},
    signal,
  );
}
