import assert from 'node:assert/strict';
import { chmod, cp, readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { root as repository } from '../../../../scripts/setup/project-paths.ts';
import { withAnswers } from '../../../../src/break-my-service/setup/init/project/choices.ts';
import { isExampleScenario, scaffoldApp } from '../../../../src/break-my-service/setup/init/scaffold.ts';
import { readApp } from '../../../../src/break-my-service/setup/service-file/read.ts';
import { findLabs } from '../../../../src/course/workspace-labs/find.ts';
import { sampleProgram, sampleServices } from '../../../../src/extension/app/samples.ts';
import { golden, keepGolden, sameAsGolden } from '../../../support/golden.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';
import { boot, type ExampleProject, projects, reactor } from './scaffold-projects.ts';

describe('scaffolding a service file', () => {
  const folder = scratchFolder();
  const write = async (files: Record<string, string>, prefix = ''): Promise<string> => {
    for (const [path, content] of Object.entries(files)) await folder.write(prefix + path, content);
    return folder.path(prefix);
  };
  // The commands depend on the tools that are installed.
  const { PATH } = process.env;
  beforeEach(() => Object.assign(process.env, { PATH: folder.path('tools/bin') }));
  after(() => Object.assign(process.env, { PATH }));

  const withFirstOptions = async (root: string) => {
    const result = await withAnswers(
      (answers) => scaffoldApp(root, 'en', answers),
      async ({ options }) => options[0]?.answer,
    );
    assert.ok(result);
    return result;
  };

  const matchesSnapshot = async (
    root: string,
    { name, tools = [], language, service }: Omit<ExampleProject, 'files'>,
  ) => {
    await folder.write('tools/release', 'JAVA_VERSION="21"');
    for (const tool of ['java', ...tools]) await chmod(await folder.write(`tools/bin/${tool}`, ''), 0o755);
    const { file, notes } = await scaffoldApp(root, language ?? 'en', { service });
    const content = await readFile(file, 'utf8');
    const snapshot = join(repository, 'test/fixtures/scaffolds', `${name.toLowerCase().replace(/\W+/g, '-')}.txt`);
    keepGolden(snapshot, content);
    sameAsGolden(snapshot, content, golden(snapshot));

    assert.doesNotMatch(content, /hunter2/);
    assert.equal(content.split(' // ').length - 1, notes.length);
    const app = await readApp(root, file);
    for (const scenario of Object.values(JSON.parse(app.json).scenarios))
      assert.deepEqual([scenario, { ...scenario, before: [] }].map(isExampleScenario), [true, false]);
  };

  for (const project of projects) {
    it(`writes an isolated file without secrets for ${project.name} @posix`, async () => {
      await matchesSnapshot(await write(project.files, 'shop/'), project);
    });
  }

  for (const { folder: name } of [sampleProgram, ...sampleServices]) {
    it(`writes an isolated file for the sample ${name} @posix`, async () => {
      const filter = (path: string): boolean => !/^(?:node_modules|target|\.distributed-lab)$/.test(basename(path));
      await cp(join(repository, 'sample', name), folder.path(name), { recursive: true, filter });
      await matchesSnapshot(folder.path(name), { name: `sample ${name}` });
    });
  }

  it('checks readiness under a Chinese context path that a properties file escapes', async () => {
    const root = await write({
      ...boot('', 'postgresql', 'spring-boot-starter-actuator'),
      'src/main/resources/application.properties': 'server.servlet.context-path=/\\u5546\\u57CE',
    });
    const { file } = await scaffoldApp(root, 'en');
    assert.match(await readFile(file, 'utf8'), /"ready": "GET \/商城\/actuator\/health"/);
  });

  it('does not assume that a command creates the tables at startup', async () => {
    const notesFor = async (prefix, code) => {
      const root = await write(
        { 'requirements.txt': 'flask\npymysql', 'app.py': `app = Flask(__name__)\n${code}` },
        prefix,
      );
      return (await scaffoldApp(root, 'en')).notes.map(({ en }) => en).join();
    };
    assert.match(await notesFor('a/', '@click.command()\ndef createdb():\n    db.create_all()'), /migration/);
    assert.doesNotMatch(await notesFor('b/', 'db.create_all()'), /migration/);
  });

  it('finds a service by its folder', async () => {
    const root = await write(reactor);
    await assert.rejects(scaffoldApp(root, 'en', { service: 'db' }), { code: 'unknown-service' });
    const { config } = await readApp(root, (await scaffoldApp(root, 'en', { service: './admin/' })).file);
    assert.match(config.start.join(' '), /-cp admin\/target\/classes.admin\/target\/dependency\/\* com\.test\.App$/);
    assert.match(config.prepare[0].build.join(' '), /-pl admin -am package dependency:copy-dependencies/);
  });

  it('loads seed data after an ORM has created the tables', async () => {
    const sql = 'src/main/resources/import.sql';
    const root = await write({
      ...boot('spring.jpa.hibernate.ddl-auto=create', 'postgresql'),
      [sql]: 'INSERT INTO a VALUES (1);',
    });
    const { file } = await scaffoldApp(root, 'en', { scenarios: { one: { together: [{ send: 'POST /a' }] } } });
    assert.deepEqual((await readApp(root, file)).config.scenarios['one']?.before, [{ sql }]);
  });

  it('writes a valid file however the project is damaged', async () => {
    let seed = 1;
    const below = (limit: number): number => {
      seed = (seed * 48271) % 2147483647;
      return seed % limit;
    };
    const damage = (content: string): string => {
      const at = below(content.length + 1);
      return content.slice(0, at) + ['', '"', '<', '\r\n', '${', '\\'][below(6)] + content.slice(at + below(9));
    };
    for (const [i, { files }] of [...projects, ...projects].entries()) {
      const root = await write(
        Object.fromEntries(Object.entries(files).map(([path, content]) => [path, damage(content)])),
        `${i}/`,
      );
      await readApp(root, (await withFirstOptions(root)).file);
    }
  });

  it('never overwrites a file', async () => {
    const file = await folder.write('.distributed-lab/app.json', 'mine');
    assert.deepEqual(await scaffoldApp(folder.path(''), 'en'), { file, created: false, notes: [] });
    assert.equal(await readFile(file, 'utf8'), 'mine');
  });

  it('reports a folder that cannot be created', async () => {
    await folder.write('.distributed-lab', '');
    await assert.rejects(scaffoldApp(folder.path(''), 'en'), { code: 'not-writable' });
  });

  it('is not mistaken for a workspace lab, and neither are regression tests', async () => {
    await scaffoldApp(folder.path(''), 'en');
    await folder.write('.distributed-lab/app-tests/one.json', '{}');
    assert.deepEqual(await findLabs([folder.path('')], []), { labs: [], broken: [] });
  });
});
