/** Builds the programs in test/fixtures/mysql-drivers with pinned drivers. Each function returns a command line. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { fetchJars, type Jars } from '../../../src/common/platform/downloads/maven.ts';
import { buildCached } from '../../../src/engine/toolchains/build.ts';
import { type Build, builders, clientJdk } from '../../../src/engine/toolchains/builders.ts';
import { findPythonWithPip } from '../../../src/engine/toolchains/find-python.ts';

const fixtures = join(root, 'test', 'fixtures', 'mysql-drivers');

export const connectorJ: Jars = JSON.parse(readFileSync(join(root, 'src/libraries/usual/mysql.json'), 'utf8'));
/** Versions that many projects pin. */
export const olderConnectorJ: Readonly<Record<string, Jars>> = Object.fromEntries(
  Object.entries({
    '5.1.47': 'e4f84048f392b2b37baf46a8d508e4b8ddae286d209ef995b9e11885201c1923',
    '8.0.16': 'd12a94c9ce8617379e2bf013e4bd40f8726ff6933d0c0f7545c32769a8939238',
    '8.0.28': 'a00ccdf537ff50e50067b989108c2235197ffb65e197149bbb669db843cd1c3e',
  }).map(([version, digest]) => [
    version,
    { [`mysql/mysql-connector-java/${version}/mysql-connector-java-${version}.jar`]: digest },
  ]),
);
export const mariaDbConnectorJ: Jars = {
  'org/mariadb/jdbc/mariadb-java-client/3.5.11/mariadb-java-client-3.5.11.jar':
    '42604178b9e57ec08ee0035079961516f086e455d0141f0b22c6eff29fb2fff4',
};

function built(language: string, build: Build, pins: Jars | readonly string[] = {}): Promise<string> {
  const folder = join(fixtures, language);
  const files = new Map(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
  files.set('pins.json', JSON.stringify(pins));
  const plan = { id: `test-mysql-${language}`, name: language, files, build };
  return buildCached(plan, () => {}, new AbortController().signal);
}

/** @param fixture 'java' uses XA, and 'jdbc' uses only what every version of Connector/J supports. */
export async function javaClient(jars: Jars, fixture: 'java' | 'jdbc' = 'java'): Promise<string[]> {
  const { path: java } = await clientJdk('Client.java');
  const build: Build = async ({ folder, run, signal }) => {
    await fetchJars(jars, folder, signal);
    await run(java, '-m', 'jdk.compiler/com.sun.tools.javac.Main', '-encoding', 'UTF-8', 'Client.java');
    return '.';
  };
  const folder = await built(fixture, build, jars);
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

export async function pythonClient(...extraPackages: string[]): Promise<string[]> {
  const python = await findPythonWithPip({});
  const build: Build = async ({ run }) => {
    await run(python, '-m', 'pip', 'install', '--target', '.', '--requirement', 'requirements.txt', ...extraPackages);
    return 'client.py';
  };
  return [python, '-X', 'utf8', await built('python', build, extraPackages)];
}

export async function goClient(): Promise<string[]> {
  return [await built('go', builders['go.mod'])];
}
