/** Finds Java for servers, libraries and learners' programs. */
import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { HumanError } from '../../text/errors.ts';
import { text } from '../../text/text.ts';
import { expandHome } from '../files/user-path.ts';
import { expandGlob, firstExecutable, notInstalled, onPath, outputOf } from './find-executable.ts';
import { javaPackages as origin } from './install-hints.ts';
import { toolchainHint } from './toolchains.ts';

export const oldestJava = 17;

export interface Jdk {
  /** The `java` executable. */
  readonly path: string;
  /** The major version, or 0 if the installation does not include the compiler module. */
  readonly version: number;
}

/** Returns the possible locations of Java, in order of preference. */
function candidates(): string[] {
  const home = process.env.JAVA_HOME;
  return [
    ...(home ? [resolve(join(expandHome(home), 'bin', process.platform === 'win32' ? 'java.exe' : 'java'))] : []),
    // Try Homebrew before the PATH. On macOS, the `java` on the PATH may be a stub that only reports that Java is
    // missing.
    '/opt/homebrew/opt/openjdk/bin/java',
    '/usr/local/opt/openjdk/bin/java',
    ...onPath('java'),
    '/usr/lib/jvm/*/bin/java',
  ];
}

/**
 * Returns the preferred Java executable, regardless of its version.
 * @throws HumanError 'no-server-binary' if Java is not installed.
 */
export async function findJava(): Promise<string> {
  const found = await firstExecutable(candidates());
  if (!found) throw notInstalled('Java', origin);
  return found;
}

/** Compiler versions by executable. The key changes when the executable is replaced. */
const versions = new Map<string, number>();

/** Starting Java to ask for its version would take a third of a warm build, so the answer is cached. */
async function compilerVersion(java: string): Promise<number> {
  const { ino, mtimeMs } = await stat(java);
  const key = `${ino} ${mtimeMs} ${java}`;
  const known = versions.get(key);
  // Check again if there was no compiler, because the user may have installed one since.
  if (known) return known;
  const modules = await outputOf(java, ['--list-modules'], 30_000);
  const version = Number(/^jdk\.compiler@(\d+)/m.exec(modules)?.[1] ?? 0);
  versions.set(key, version);
  return version;
}

/** Asks Java itself, because the executable may be a link or a launcher outside its JDK. */
export async function homeOf({ path }: Jdk): Promise<string> {
  const settings = await outputOf(path, ['-XshowSettings:properties', '-version'], 30_000);
  const home = /^\s*java\.home = (.+)$/m.exec(settings)?.[1];
  // The output is not UTF-8 on every system, which can garble the path.
  return home && existsSync(home) ? home : resolve(path, '../..');
}

interface JdkSearch {
  /** The error code to use if no JDK is found. */
  readonly code?: string;
  /** A lower minimum version, used only if all installed JDKs are older than {@link oldestJava}. */
  readonly fallback?: number;
  readonly locations?: readonly string[];
}

/**
 * Returns the first Java installation that has a compiler and is recent enough. JAVA_HOME often points to Java 8 for
 * other projects, so unsuitable installations are skipped.
 * @param name the program that needs the JDK, for the error message
 * @throws HumanError with the given code, which defaults to 'no-server-binary'.
 */
export async function findJdk(
  name: string,
  { code = 'no-server-binary', fallback = oldestJava, locations = candidates() }: JdkSearch = {},
): Promise<Jdk> {
  const skipped: Jdk[] = [];
  for (const path of new Set((await Promise.all(locations.map(expandGlob))).flat())) {
    if (!(await firstExecutable([path]))) continue;
    const jdk = { path, version: await compilerVersion(path) };
    if (jdk.version >= oldestJava) return jdk;
    skipped.push(jdk);
  }
  const older = skipped.find(({ version }) => version >= fallback);
  if (older) return older;
  const path = skipped[0]?.path;
  const found = path
    ? text(`${path} is too old or has no compiler`, ` ${path} 版本过低或不含编译器`)
    : text('Java was not found in JAVA_HOME or on the PATH', '在 JAVA_HOME 和 PATH 中都没有找到 Java');
  const hint = toolchainHint('javac');
  throw new HumanError(
    code,
    text(
      `${name} needs JDK ${oldestJava} or later, but ${found.en}.`,
      `${name} 需要 JDK ${oldestJava} 或更高版本，但${found['zh-cn']}。`,
    ),
    text(
      `If you have a suitable JDK, set JAVA_HOME to it. ${hint.en}`,
      `如果已有符合要求的 JDK，请把 JAVA_HOME 指向它。${hint['zh-cn']}`,
    ),
  );
}
