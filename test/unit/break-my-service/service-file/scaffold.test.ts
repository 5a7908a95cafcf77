import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { checkConfiguration } from '../../../../src/break-my-service/isolation/configuration-check.ts';
import { readApp } from '../../../../src/break-my-service/service-file/read.ts';
import {
  findServices,
  isExampleScenario,
  scaffoldApp,
} from '../../../../src/break-my-service/service-file/scaffold.ts';
import { findLabs } from '../../../../src/course/workspace-labs/find.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';
import { boot, projects, reactor } from './scaffold-projects.ts';

describe('scaffolding a service file', () => {
  const folder = scratchFolder();
  const write = async (files: Record<string, string>, prefix = ''): Promise<string> => {
    for (const [path, content] of Object.entries(files)) await folder.write(prefix + path, content);
    return folder.path(prefix);
  };
  // The commands depend on the tools that are installed.
  const { PATH } = process.env;
  before(() => Object.assign(process.env, { PATH: '' }));
  after(() => Object.assign(process.env, { PATH }));

  for (const [i, { name, files, has, lacks = [] }] of projects.entries()) {
    it(`writes an isolated file without secrets for ${name} @posix`, async () => {
      const root = await write(files);
      const language = i % 2 ? 'zh-cn' : 'en';
      const { file, notes } = await scaffoldApp(root, language);
      const app = await readApp(root, file);
      checkConfiguration(app, {});
      const content = (await readFile(file, 'utf8')).replace(/\$\{([\w.]+)\}/g, '<$1>').replace(/\s+/g, ' ');
      for (const part of has) assert.ok(content.includes(part), `${part} is missing from ${content}`);
      for (const part of [...lacks, 'hunter2']) assert.ok(!content.includes(part), `${part} is in ${content}`);
      assert.equal(content.split(' // ').length - 1, notes.length);
      for (const scenario of Object.values(app.config.scenarios))
        assert.deepEqual([scenario, { ...scenario, before: [] }].map(isExampleScenario), [true, false]);
    });
  }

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

  it('chooses among services by route, port or name', async () => {
    const root = await write(reactor);
    const first = async (path: string, port?: number) => (await findServices(root, { path, port }))[0]?.id;
    assert.deepEqual([await first('/'), await first('/', 8081), await first('/users/7')], ['web', 'admin', 'admin']);
    await assert.rejects(scaffoldApp(root, 'en', { service: 'db' }), { code: 'unknown-service' });
    const { config } = await readApp(root, (await scaffoldApp(root, 'en', { service: './admin/' })).file);
    assert.match(String(config.start), /-cp admin\/target\/classes.admin\/target\/dependency\/\* com\.test\.App$/);
    assert.match(JSON.stringify(config.prepare), /-pl admin -am package dependency:copy-dependencies/);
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
    for (const [i, { files }] of [...projects, ...projects, ...projects].entries()) {
      const root = await write(
        Object.fromEntries(Object.entries(files).map(([path, content]) => [path, damage(content)])),
        `${i}/`,
      );
      await readApp(root, (await scaffoldApp(root, 'en')).file);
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
