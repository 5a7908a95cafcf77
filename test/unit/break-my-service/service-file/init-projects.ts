/** Builds projects with several candidates, and reads the service file that `dlab init` writes for them. */
import { readFile } from 'node:fs/promises';
import { parse } from 'jsonc-parser';
import { readCurl } from '../../../../src/break-my-service/setup/init/requests/curl.ts';
import { addScenario } from '../../../../src/break-my-service/setup/init/requests/scenario.ts';
import { readApp } from '../../../../src/break-my-service/setup/service-file/read.ts';
import type { ScratchFolder } from '../../../support/scratch-folder.ts';
import { dependencies, plugin, pom } from './scaffold-projects.ts';

export type Files = Record<string, string>;

export function springModule(name: string, settings: string, code: string, ...libraries: string[]): Files {
  const build = `<build><plugins>${plugin('spring-boot')}</plugins></build>`;
  return {
    [`${name}/pom.xml`]: pom(name, 'spring-boot-starter-parent', dependencies(...libraries) + build),
    [`${name}/src/main/java/App.java`]: '@SpringBootApplication class App { static void main(String[] args) {} }',
    [`${name}/src/main/java/Code.java`]: code,
    [`${name}/src/main/resources/application.yml`]: `spring.application.name: ${name}\n${settings}`,
  };
}

/** A module with a MySQL database of the same name. */
export const shopModule = (name: string, port: number, code = '', ...libraries: string[]): Files =>
  springModule(
    name,
    `server.port: ${port}\nspring.datasource.url: jdbc:mysql://localhost/${name.replace('-', '_')}`,
    code,
    'mysql-connector-j',
    ...libraries,
  );

export const dump = (database: string | undefined, ...tables: string[]): string =>
  [database ? `USE ${database};` : '', ...tables.map((name) => `CREATE TABLE ${name} (id int);`)].join('\n');

export async function writeProject(folder: ScratchFolder, files: Files): Promise<string> {
  for (const [path, content] of Object.entries(files)) await folder.write(path, content);
  return folder.path('');
}

/** Imports a request, and checks that the file is valid. */
export async function initWith(folder: ScratchFolder, files: Files, url = 'shop.test/', answers = {}) {
  const root = await writeProject(folder, files);
  const result = await addScenario({ root, answers }, readCurl(`curl -X POST ${url}`), 'en');
  await readApp(root, result.file);
  const file = parse(await readFile(result.file, 'utf8'));
  return {
    file,
    notes: [...result.projectNotes, ...result.requestNotes].map(({ en }) => en).join('\n'),
    send: file.scenarios[result.scenario].together[0].send,
    sql: file.prepare.flatMap(({ sql }) => sql ?? []),
  };
}
