import assert from 'node:assert/strict';
import fc from 'fast-check';
import { variable } from '../../../../src/break-my-service/setup/init/project/service.ts';
import { plainCommand } from '../../../../src/break-my-service/setup/init/project/workers.ts';
import { shellSyntaxIn } from '../../../../src/break-my-service/setup/service-file/syntax.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';
import { type Files, initWith, shopModule, writeProject } from './init-projects.ts';
import { pom } from './scaffold-projects.ts';

describe('workers in dlab init', () => {
  const folder = scratchFolder();
  const django: Files = {
    'manage.py': '',
    'requirements.txt': 'Django\ncelery\npsycopg2-binary',
    'library/settings.py': 'CELERY_BROKER_URL = os.environ["CELERY_BROKER_URL"]',
  };
  const within = (parent: string, files: Files): Files =>
    Object.fromEntries(Object.entries(files).map(([path, content]) => [`${parent}/${path}`, content]));
  const compose = (services: object): string => JSON.stringify({ services });
  const init = (files: Files) => initWith(folder, { ...django, ...files });
  const celery = 'celery -A library worker';
  const python = `.venv/${process.platform === 'win32' ? 'Scripts/python.exe' : 'bin/python'}`;
  const worker = `${python} -m ${celery}`;
  const beat = { start: `${python} -m celery -A library beat`, instances: 1 };

  it('gives a Celery worker the broker, which the web process reaches on first use', async () => {
    const { file } = await init({
      'compose.yml': `services:\n  jobs:\n    build: .\n    command: ${celery}\n`,
      '.env.example': 'CELERY_BROKER_URL=amqp://localhost:5672//',
    });
    assert.deepEqual([file.workers, file.lazy], [[worker], ['rabbitmq']]);
    assert.equal(file.env.CELERY_BROKER_URL, variable('rabbitmq.url'));
  });

  it('takes the kind of broker from the Compose file', async () => {
    const environment = ['CELERY_BROKER_URL=amqp://ann:hunter2@queue/'];
    const { file } = await init({ 'compose.yml': compose({ jobs: { command: celery, environment } }) });
    assert.equal(file.env.CELERY_BROKER_URL, variable('rabbitmq.url'));
  });

  it('follows merge keys, and omits servers, the web process, one-off jobs and dashboards', async () => {
    const lines = [
      'x-app: &app { build: ., command: celery -A library worker }',
      'services:',
      '  queue: { image: redis, command: redis-server --requirepass hunter2 }',
      '  jobs-db: { image: postgres }',
      '  site: { <<: *app, command: gunicorn library.wsgi --workers 2 }',
      '  schema: { <<: *app, command: python manage.py migrate }',
      '  celery-ui: { <<: *app, command: celery -A library flower }',
      '  jobs: { <<: *app, ports: !reset [] }',
      '  timer: { <<: *app, command: [celery, -A, library, beat] }',
    ];
    const { file, notes } = await init({ 'docker-compose.yaml': lines.join('\r\n') });
    assert.deepEqual(file.workers, [worker, beat]);
    assert.doesNotMatch(notes, /workers/);
  });

  it('reads a Procfile', async () => {
    const lines = ['web: ./serve $PORT', 'release: ./go', '# old: x', `mail: ${celery}`, 'clock: python tick.py'];
    const { file } = await init({ Procfile: lines.join('\r\n'), 'tick.py': '' });
    assert.deepEqual(file.workers, [worker, { start: `${python} tick.py`, instances: 1 }]);
  });

  it('does not mistake a heartbeat for a scheduler', async () => {
    const { file } = await init({ Procfile: `worker: REMAP_SIGTERM=SIGQUIT ${celery} --without-heartbeat` });
    assert.deepEqual(file.workers, [`${worker} --without-heartbeat`]);
  });

  it('uses one of several files, and prefers the default one', async () => {
    const { file } = await init({
      'compose.prod.yml': compose({ jobs: { command: `${celery} -c 16` } }),
      'compose.yml': compose({ jobs: { command: celery } }),
    });
    assert.deepEqual(file.workers, [worker]);
  });

  it('reads a file in a subfolder', async () => {
    const { file } = await init({ 'docker/compose.dev.yml': compose({ jobs: { build: '..', command: celery } }) });
    assert.deepEqual(file.workers, [worker]);
  });

  it('reads a file in the parent folder, whose other projects are not its own', async () => {
    const services = { jobs: { build: 'api', command: celery }, other: { build: 'other', command: `${celery} -c 2` } };
    await writeProject(folder, { 'compose.yml': compose(services), ...within('api', django) });
    const { file } = await initWith({ ...folder, path: () => folder.path('api') }, {});
    assert.deepEqual(file.workers, [worker]);
  });

  for (const command of [
    `sh -c "./wait-for db:5432 && python manage.py migrate && exec ${celery}"`,
    ['/bin/bash', '-c', `set -e\nsleep 5; poetry run ${celery}\n`],
    `./wait-for-it.sh db:5432 -- ${celery} --pidfile=/run/celery.pid --uid nobody`,
    `celery -A ${variable('APP:-library')} worker`,
  ])
    it(`unwraps ${JSON.stringify(command)}`, async () => {
      const { file } = await init({ 'compose.yml': compose({ jobs: { build: '.', command } }) });
      assert.deepEqual(file.workers, [worker]);
    });

  for (const command of [
    undefined,
    '/start-celeryworker',
    'celery -A elsewhere worker',
    `${celery} -Q $QUEUES`,
    `${celery} -b amqp://ann:hunter2@queue`,
    `sh -c "cd other && ${celery}"`,
    `sh -c "${celery} & celery -A library beat"`,
    `sh -c "TOKEN=hunter2 ${celery}"`,
    'python manage.py consume -p hunter',
    'python manage.py consume --api-key hunter',
    'python manage.py consume hunter2',
    `python manage.py consume ${variable('TOKEN:-hunter')}`,
    'celery -A library purge',
  ])
    it(`names a service whose command is ${command}`, async () => {
      const { file, notes } = await init({ 'compose.yml': compose({ jobs: { build: '.', command } }) });
      assert.equal(file.workers, undefined);
      assert.match(notes, /jobs \(compose\.yml\).*"workers"/);
      assert.doesNotMatch(notes + JSON.stringify(file), /hunter/);
    });

  it('reports invalid YAML without quoting it', async () => {
    const { file, notes } = await init({ 'compose.yml': `services:\n  jobs:\n    command: a: hunter2\n` });
    assert.match(notes, /syntax error at compose\.yml:3/);
    assert.doesNotMatch(notes + JSON.stringify(file), /hunter/);
  });

  it('runs the files and scripts of a Node package, but not a watcher or the service itself', async () => {
    const scripts = { start: 'node server.js', mail: 'node mail.js', sms: 'nodemon sms.js' };
    const { file, notes } = await initWith(folder, {
      'package.json': JSON.stringify({ scripts, dependencies: { pg: '8' } }),
      'server.js': '',
      'jobs.js': '',
      Procfile: 'a: node jobs.js\nb: npm run mail\nc: npm run sms\nworker: node server.js',
    });
    assert.deepEqual(file.workers, ['node jobs.js', 'npm run mail']);
    assert.match(notes, /c \(Procfile\), worker \(Procfile\)/);
  });

  it('builds a Spring module whose JAR has a path in the project, and names one in a container', async () => {
    const services = {
      consumer: { image: 'temurin', command: 'java -Xmx1g -jar consumer/target/consumer.jar' },
      message: { image: 'temurin', command: 'java -jar /home/app/consumer.jar', ports: ['85:85'] },
    };
    const modules = '<modules><module>shop</module><module>consumer</module></modules>';
    const files = {
      'pom.xml': pom('all', 'spring-boot-starter-parent', modules),
      ...shopModule('shop', 9001),
      ...shopModule('consumer', 9002),
      'compose.yml': compose(services),
    };
    const { file, notes } = await initWith(folder, files, 'localhost:9001/');
    assert.match(file.workers.join(), /java.* -jar consumer\/target\/\S+$/);
    assert.match(file.prepare[1].build, /consumer/);
    assert.match(notes, /message \(compose\.yml\)/);
  });

  it('never returns shell syntax, a variable or a URL', () => {
    const pieces = [celery, 'sh -c', 'sleep 1', 'exec', '&&', ';', '|', '&', '"', "'", '\n', '$A', '`', 'a://b:c@d'];
    const word = fc.oneof({ arbitrary: fc.constantFrom(...pieces), weight: 5 }, fc.string({ maxLength: 4 }));
    const isPlain = (words: string[]): boolean =>
      [words.join(' '), `sh -c "${words.join(' ')}"`]
        .map(plainCommand)
        .every((line) => !shellSyntaxIn(line) && !/\$|:\/\/|\n/.test(line));
    fc.assert(fc.property(fc.array(word, { maxLength: 6 }), isPlain), { seed: 1, numRuns: 500 });
  });
});
