/**
 * A learner's single file in Go or Java that uses its language's usual clients of our servers. It is compiled with them, which
 * `usual/` pins, once for each text: not by each client of each run.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, extname, join } from 'node:path';
import { commandFile } from '../languages.ts';
import { fetchJars } from '../maven.ts';
import { librariesFolder } from '../paths.ts';
import { HumanError } from '../protocol/errors.ts';
import { type Text, text } from '../protocol/text.ts';
import { savedText } from '../saved-text.ts';
import { builtOnce } from './build.ts';
import { type Build, builders, compileJava } from './builders.ts';

type Told = (words: Text) => void;

const pinned = (name: string): [string, string] => [name, readFileSync(join(librariesFolder, 'usual', name), 'utf8')];

/** Scenes that are asked for at once wait for one another here, and all but the first find it built. */
let building: Promise<unknown> = Promise.resolve();

/**
 * What is run in the place of a file: the file itself, where there is nothing to compile.
 * @throws HumanError 'does-not-compile', 'no-builder', 'not-built', 'not-fetched'; the signal's reason
 */
export function programOf(file: string, told: Told, signal: AbortSignal): Promise<string> {
  const built = building.then(() => compiled(file, told, signal));
  building = built.catch(() => {});
  return built;
}

async function compiled(file: string, told: Told, signal: AbortSignal): Promise<string> {
  const compile = { '.go': ofGo, '.java': ofJava }[extname(file).toLowerCase()];
  if (!compile) return file;
  const name = basename(file);
  try {
    return (await compile(name, savedText(await readFile(file), file), told, signal)) ?? file;
  } catch (error) {
    // Compilers know the file by the name that it has where it is built.
    const [, where] = (error instanceof HumanError && /\block\.(?:go|java)(:\d+:.*)/.exec(error.text.en)) || [];
    if (where === undefined || /dial tcp|reading http/.test(where)) throw error;
    throw new HumanError(
      'does-not-compile',
      text(`The code does not compile: ${name}${where}`, `代码无法编译：${name}${where}`),
      text('Mend that line, and run it again.', '请改正这一行，再重新运行。'),
    );
  }
}

function ofGo(name: string, source: string, told: Told, signal: AbortSignal): Promise<string> | undefined {
  // With any other library it belongs to a module of the learner's own.
  const libraries = [...source.matchAll(/^\s*(?:import\s+)?(?:\w+\s+)?"(\w+\.\w+\/[^"]+)"\s*$/gm)].map(
    ([, path]) => path,
  );
  if (libraries.some((path) => !pinned('go.mod')[1].includes(`${path} v`))) return undefined;
  const files = new Map([pinned('go.mod'), pinned('go.sum'), ['lock.go', source]]);
  return builtOnce({ id: 'own', name, files, build: builders['go.mod'] }, told, signal);
}

/** What is brought along for a file in Java that names it. */
const javaLibraries = [
  { name: 'Jedis', used: /\bredis\.clients\./, pins: 'jedis.json' },
  { name: 'JDBC', used: /\bjava\.sql\./, pins: 'jdbc.json' },
  { name: 'Curator', used: /\borg\.apache\.(curator|zookeeper)\./, pins: '../curator/jars.json' },
];

/** Paths of the jars that it needs. */
async function jarsFor(source: string, told: Told, signal: AbortSignal): Promise<string[]> {
  const paths = new Map<string, string>();
  for (const { name, pins } of javaLibraries.filter(({ used }) => used.test(source))) {
    const [, jars] = pinned(pins);
    const build: Build = ({ folder }) => fetchJars(JSON.parse(jars), folder, signal).then(() => '.');
    const files = new Map([['jars.json', jars]]);
    const folder = await builtOnce({ id: `jars-${name.toLowerCase()}`, name, files, build }, told, signal);
    for (const jar of readdirSync(folder)) if (jar.endsWith('.jar')) paths.set(jar, join(folder, jar));
  }
  return [...paths.values()];
}

async function ofJava(name: string, source: string, told: Told, signal: AbortSignal): Promise<string | undefined> {
  const classPath = await jarsFor(source, told, signal);
  if (classPath.length === 0) return undefined;
  // As with `java File.java`: the first class is run, and may be public whatever its file is called.
  const [, inPackage] = /^package\s+([\w.]+)/m.exec(source) ?? [];
  const [, first] = /^(?:\w+ +)*class\s+([^\s{]+)/m.exec(source) ?? [];
  const files = new Map([
    ['jars.txt', classPath.join('\n')],
    ['lock.java', source.replace(/^public +(?=(?:\w+ +)*class\b)/m, '')],
  ]);
  const main = [inPackage ?? [], first].flat().join('.');
  return builtOnce(
    { id: 'own', name, files, build: (site) => compileJava(site, 'lock.java', main, classPath) },
    told,
    signal,
  );
}

/** A file that stands for a command, where a client's file is asked for. */
export function programOfCommand(words: readonly string[], signal: AbortSignal): Promise<string> {
  const files = new Map([[commandFile, JSON.stringify(words)]]);
  return builtOnce({ id: 'command', name: words.join(' '), files, build: async () => commandFile }, () => {}, signal);
}
