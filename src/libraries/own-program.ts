/**
 * A learner's single file in Go or Java that uses its language's usual client of Redis. It is compiled with that library, which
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
import { builders, compileJava } from './builders.ts';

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
  if (libraries.some((path) => path !== 'github.com/redis/go-redis/v9')) return undefined;
  const files = new Map([pinned('go.mod'), pinned('go.sum'), ['lock.go', source]]);
  return builtOnce({ id: 'own', name, files, build: builders['go.mod'] }, told, signal);
}

async function ofJava(name: string, source: string, told: Told, signal: AbortSignal): Promise<string | undefined> {
  if (!source.includes('redis.clients.jedis')) return undefined;
  const jars = pinned('jars.json');
  const fetch = ({ folder }: { folder: string }): Promise<string> =>
    fetchJars(JSON.parse(jars[1]), folder, signal).then(() => '.');
  const jedis = await builtOnce({ id: 'jedis', name: 'Jedis', files: new Map([jars]), build: fetch }, told, signal);
  const classPath = readdirSync(jedis).flatMap((one) => (one.endsWith('.jar') ? join(jedis, one) : []));
  // As with `java File.java`: the first class is run, and may be public whatever its file is called.
  const [, inPackage] = /^package\s+([\w.]+)/m.exec(source) ?? [];
  const [, first] = /^(?:\w+ +)*class\s+([^\s{]+)/m.exec(source) ?? [];
  const files = new Map([jars, ['lock.java', source.replace(/^public +(?=(?:\w+ +)*class\b)/m, '')]]);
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
