import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { readApp } from '../../../../src/break-my-service/service-file/read.ts';
import { scaffoldApp } from '../../../../src/break-my-service/service-file/scaffold.ts';
import { findLabs } from '../../../../src/course/workspace-labs/find.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

const pom = `<project>
  <parent><groupId>org.springframework.boot</groupId><artifactId>parent</artifactId><version>3.3.0</version></parent>
  <!-- <artifactId>old</artifactId> -->
  <artifactId>shop</artifactId><version>1.0-SNAPSHOT</version>
  <dependencies><dependency><artifactId>redisson</artifactId></dependency></dependencies>
</project>`;

const projects = [
  { name: 'an empty folder', files: {}, start: 'node server.js' },
  { name: 'a damaged package.json', files: { 'package.json': '{', 'app.js': '' }, start: 'node app.js' },
  {
    name: 'a Node project',
    files: {
      'package.json': JSON.stringify({
        scripts: { start: 'node dist/main.js', build: 'tsc', migrate: 'knex migrate:latest' },
        dependencies: { mysql2: '3', ioredis: '5', zookeeper: '6' },
      }),
    },
    start: 'node dist/main.js',
    prepare: [{ build: 'npm run build' }, { run: 'npm run migrate' }],
    servers: ['mariadb', 'redis', 'zookeeper'],
  },
  {
    name: 'a start script that needs a shell',
    files: { 'package.json': '{ "scripts": { "start": "node a.js && node b.js" } }' },
    start: 'npm start',
  },
  {
    name: 'a Maven project with a front end',
    files: { 'pom.xml': pom, mvnw: '', 'package.json': '{}' },
    start: 'java -jar target/shop-1.0-SNAPSHOT.jar',
    prepare: [{ build: './mvnw -q -DskipTests package' }],
    servers: ['postgres', 'redis'],
  },
  {
    name: 'a Gradle project',
    files: { 'build.gradle.kts': 'version = "2.1"', 'settings.gradle.kts': 'rootProject.name = "shop"' },
    start: 'java -jar build/libs/shop-2.1.jar',
    prepare: [{ build: 'gradle -q assemble' }],
  },
  {
    name: 'a Django project',
    files: { 'manage.py': '', '.venv/bin/python': '' },
    start: `.venv/bin/python manage.py runserver --noreload \${port}`,
    prepare: [{ run: '.venv/bin/python manage.py migrate' }],
  },
  { name: 'a Python script', files: { 'app.py': '' }, start: 'python3 app.py', prepare: [] },
  {
    name: 'a Go module',
    files: { 'go.mod': 'module shop' },
    start: './bin/service',
    prepare: [{ build: 'go build -o ./bin/service .' }],
  },
];

describe('scaffolding a service file', () => {
  const folder = scratchFolder();

  for (const [i, { name, files, start, prepare = [], servers = ['postgres'] }] of projects.entries()) {
    it(`writes a short, valid file for ${name} @posix`, async () => {
      for (const [path, content] of Object.entries(files)) await folder.write(path, content);
      const { file, created } = await scaffoldApp(folder.path(''), i % 2 ? 'zh-cn' : 'en');
      const app = await readApp(folder.path(''), file);
      assert.deepEqual([created, app.config.start, app.config.prepare], [true, start, prepare]);
      assert.deepEqual(app.servers.toSorted(), servers);
      const content = await readFile(file, 'utf8');
      assert.deepEqual(JSON.parse(content), app.config);
      assert.ok(content.split('\n').length < 30);
    });
  }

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
