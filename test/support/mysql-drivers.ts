/** Builds the programs in test/fixtures/mysql-drivers with pinned drivers. Each function returns a command line. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { fetchJars, type Jars } from '../../src/common/platform/downloads/maven.ts';
import { buildCached } from '../../src/engine/toolchains/build.ts';
import { type Build, builders, clientJdk } from '../../src/engine/toolchains/builders.ts';
import { findPythonWithPip } from '../../src/engine/toolchains/find-python.ts';

const fixtures = join(root, 'test', 'fixtures', 'mysql-drivers');

export const connectorJ: Jars = JSON.parse(readFileSync(join(root, 'src/libraries/usual/mysql.json'), 'utf8'));
export const mariaDbConnectorJ: Jars = {
  'org/mariadb/jdbc/mariadb-java-client/3.5.11/mariadb-java-client-3.5.11.jar':
    '42604178b9e57ec08ee0035079961516f086e455d0141f0b22c6eff29fb2fff4',
};

function built(language: string, build: Build, pins: Jars = {}): Promise<string> {
  const folder = join(fixtures, language);
  const files = new Map(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
  files.set('pins.json', JSON.stringify(pins));
  const plan = { id: `test-mysql-${language}`, name: language, files, build };
  return buildCached(plan, () => {}, new AbortController().signal);
}

export async function javaClient(jars: Jars): Promise<string[]> {
  const { path: java } = await clientJdk('Client.java');
  const build: Build = async ({ folder, run, signal }) => {
    await fetchJars(jars, folder, signal);
    await run(java, '-m', 'jdk.compiler/com.sun.tools.javac.Main', '-encoding', 'UTF-8', 'Client.java');
    return '.';
  };
  const folder = await built('java', build, jars);
  const classPath = [folder, ...Object.keys(jars).map((path) => join(folder, basename(path)))].join(delimiter);
  return [
    java,
    '-XX:TieredStopAtLevel=1',
    '-Dfile.encoding=UTF-8',
    '-Dstdout.encoding=UTF-8',
    '-cp',
    classPath,
    'Client',
  ];
}

export async function pythonClient(): Promise<string[]> {
  const python = await findPythonWithPip({});
  const build: Build = async ({ run }) => {
    await run(python, '-m', 'pip', 'install', '--target', '.', '--requirement', 'requirements.txt');
    return 'client.py';
  };
  return [python, '-X', 'utf8', await built('python', build)];
}

export async function goClient(): Promise<string[]> {
  return [await built('go', builders['go.mod'])];
}
