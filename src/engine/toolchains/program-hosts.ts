/**
 * Decides whether an exercise can run in a host that outlives its runs. Like the check for TypeScript modules, these
 * checks are conservative and are not a security boundary. Code that fails them gets a new process for every run.
 */
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Jdk } from '../../common/platform/executables/find-java.ts';
import { hostsFolder } from '../../common/platform/package-paths.ts';
import { buildCached } from './build.ts';
import type { Build } from './builders.ts';
import { compileJava } from './java/compile-java.ts';

/** The packages and classes whose shared state an exercise can change only in the ways that `javaLeaks` matches. */
const javaNames =
  /^(exercise|org\.json|redis\.clients\.jedis|org\.postgresql\.util|com\.mysql\.cj\.jdbc|java\.(sql|math|text|time|io|nio\.charset|security|net\.(URI|Proxy|HttpURLConnection|\w+Exception)$|util(?!\.(logging|prefs))))\b/;

const javaLeaks = [
  // Static setters, such as Locale.setDefault and DriverManager.registerDriver, and assignments to other classes' fields.
  /\b[A-Z]\w*\s*(\.|::)\s*(set|add|remove|insert|(de)?register)(?!Params)[A-Z]|\b[A-Z]\w*\.\w+\s*=[^=]/,
  /\bSystem\s*(\.|::)(?!\s*(in|out|err|getenv|getProperty|nanoTime|currentTimeMillis|exit|arraycopy|lineSeparator)\b)/,
  /\b(Runtime|ProcessBuilder|ClassLoader|forName|setAccessible|FileDescriptor|intern)\b/,
  // A wildcard hides which static methods are called. The project's own classes are checked like this one.
  /\bimport\s+static\s+(?!\s|exercise\.)[^;]*\*/,
];

/** Returns whether Java code keeps its state in its own classes and threads, which `ProgramHost.java` can discard. */
export function canShareJvm(source: string): boolean {
  const imported = source.matchAll(/\bimport\s+(?:static\s+)?([\w.]+)\*?\s*;/g);
  const qualified = source.matchAll(/\b((?:javax?|jdk|sun|com|org)\.(?:[a-z]\w*\.)+[A-Z]\w*)/g);
  const isKnown = [...imported, ...qualified].every(([, name = '']) => javaNames.test(name));
  return isKnown && !javaLeaks.some((pattern) => pattern.test(source));
}

/** Returns the folder of the compiled `ProgramHost.java`. */
export async function buildJavaHost(tool: Jdk, signal: AbortSignal): Promise<string> {
  const name = 'ProgramHost.java';
  const files = new Map([[name, await readFile(join(hostsFolder, 'java', name), 'utf8')]]);
  const build: Build = (context) => compileJava(context, [name], '', []);
  return dirname(await buildCached({ id: 'host', name, files, tool, build }, () => {}, signal));
}

export const forkServer: string = join(hostsFolder, 'python', 'fork_server.py');

/**
 * Returns whether Python code can run in a forked process. It must not start processes of its own, which could outlive
 * it, or patch libraries before they are imported. On macOS, system libraries can crash after a fork.
 * Source: https://docs.python.org/3/library/multiprocessing.html#contexts-and-start-methods
 */
export function canFork(source: string): boolean {
  const unsafe =
    /\b(fork|multiprocessing|ProcessPoolExecutor|subprocess|popen|posix_spawnp?|gevent|eventlet)\b|\bsystem\(/;
  return process.platform === 'linux' && !unsafe.test(source);
}
