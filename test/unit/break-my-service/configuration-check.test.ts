/** The addresses here are only text. The check never connects to them. */
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { checkConfiguration } from '../../../src/break-my-service/isolation/configuration-check.ts';
import { parseEnvFile } from '../../../src/break-my-service/service-file/project/env-files.ts';
import { parseProperties, parseYaml } from '../../../src/break-my-service/service-file/project/spring-settings.ts';
import { parseApp } from '../../../src/break-my-service/service-file/read.ts';
import { isAllowed, serversIn } from '../../../src/break-my-service/service-file/server-addresses.ts';
import { hostAndPort } from '../../../src/common/inspector/server-url.ts';
import { variable } from '../../support/app/fixture-service.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const redis = 'redis://:madeup987@127.0.0.1:7001/0';
const postgres = 'postgres://ann:madeup987@127.0.0.1:7002/shop';
const mysql = 'jdbc:mysql://localhost:7003/shop?password=madeup987';
const resources = 'src/main/resources';
const reads = (...names) => ({ 'server.js': names.map((name) => `process.env.${name};`).join('\n') });
const java = { start: 'java -jar target/shop.jar', servers: ['mariadb'] };
const modules = {
  [`shop-all/${resources}/application.yml`]: 'spring:\n  profiles:\n    active: db, core',
  'shop-all/pom.xml': '<artifactId>shop-db</artifactId>',
  [`shop-db/${resources}/application.yml`]: 'spring.profiles.active: other',
  [`shop-db/${resources}/application-db.yml`]: `spring:\n  datasource:\n    druid:\n      url:  ${mysql}`,
  [`shop-search/${resources}/application.yml`]: 'spring.redis.host: localhost',
  'deploy/application.yml': `spring.flyway.url: ${mysql}`,
};
const allModule = { ...java, start: 'java -jar shop-all/target/shop-all-0.1.jar' };
const profiles = `spring.profiles.active: dev\n---\nspring.config.activate.on-profile: prod\ncache.url: ${redis}`;

describe("the check of a project's configuration", () => {
  const folder = scratchFolder();

  async function check(files, config = {}, inherited = {}) {
    for (const [name, content] of Object.entries(files)) await folder.write(name, content);
    const scenarios = { one: { together: [{ send: 'GET /' }] } };
    const json = JSON.stringify({ start: 'node server.js', servers: ['postgres'], scenarios, ...config });
    return checkConfiguration(parseApp(folder.path('.'), { file: 'app.json', json }), inherited);
  }

  for (const [title, files, config, expected] of [
    [
      'an omitted server',
      { '.env': `# Cache\nREDIS_URL="${redis}"`, ...reads('REDIS_URL') },
      {},
      /REDIS_URL in \.env:2 points to Redis at 127\.0\.0\.1:7001.*Add "redis" to "servers"/,
    ],
    [
      'a second database',
      { '.env.local': `export REPORTS=${postgres}`, ...reads('REPORTS') },
      {},
      /under REPORTS\. .*"outside": \["127\.0\.0\.1:7002"\]/,
    ],
    [
      'a host and a port',
      { '.env': 'REDIS_HOST=cache\r\nREDIS_PORT=7001', ...reads('REDIS_HOST') },
      {},
      /Redis at cache:7001/,
    ],
    [
      'the file of the mode',
      { '.env.test': `TEST_DB=${postgres}`, ...reads('TEST_DB') },
      { env: { NODE_ENV: 'test' } },
      /\.env\.test:1/,
    ],
    [
      'a file that a script names',
      {
        'package.json': '{"scripts":{"start":"node --env-file=conf/a.env ."}}',
        'conf/a.env': `C=${redis}`,
        ...reads('C'),
      },
      { start: 'npm start' },
      /conf\/a\.env:1/,
    ],
    [
      'a file that the code names',
      { '.env.stage': `CACHE=${redis}`, 'app.py': 'load_dotenv(".env.stage"); environ["CACHE"]' },
      {},
      /\.env\.stage:1/,
    ],
    ...[
      ['db.js', "require('dotenv').config({ path: join(__dirname, '.env'), override: true })"],
      ['db.py', 'load_dotenv(override=True)'],
      ['main.go', 'godotenv.Overload()'],
      ['run.sh', 'set -a; . ./.env'],
    ].map(([name, code]) => [
      `an override in ${name}`,
      { '.env': `DATABASE_URL=${postgres}`, [name]: code },
      { start: 'sh run.sh' },
      /override the environment/,
    ]),
    [
      "Spring's Redis",
      { [`${resources}/application.yml`]: 'spring:\n  data:\n    redis:\n      host: localhost\n      port: 7001' },
      java,
      /application\.yml:4 points to Redis at localhost:7001/,
    ],
    ['a property of a dependency', modules, allModule, /application-db\.yml:4 .* under SPRING_DATASOURCE_DRUID_URL\./],
    [
      'a default value',
      { 'config/application.properties': `a.jdbc-url=${variable(`OTHER:${mysql}`)}` },
      java,
      /under A_JDBCURL/,
    ],
    [
      'a fixed port',
      { 'application.yml': `a.url: jdbc:mysql://${variable('MYSQL_HOST')}:7003/a` },
      java,
      /127\.0\.0\.1:7003/,
    ],
    [
      'a profile in an argument',
      { 'application.yml': profiles },
      { ...java, start: `${java.start} --spring.profiles.active=prod` },
      /cache\.url/,
    ],
    [
      'a profile of the build',
      { 'application.yml': 'spring.profiles.active: @env@', 'application-dev.yml': `a: [${redis}]` },
      java,
      /under A_0/,
    ],
    [
      'an imported file',
      { 'application.yml': 'spring.config.import: classpath:db.yml', [`${resources}/db.yml`]: `a: ${mysql}` },
      java,
      /db\.yml:1/,
    ],
    [
      'a fixed DSN in the service file',
      {},
      { env: { DSN: 'ann:madeup987@tcp(127.0.0.1:7003)/shop' } },
      /does not connect through the sandbox/,
    ],
  ]) {
    it(`rejects ${title}`, () =>
      assert.rejects(check(files, config), ({ code, message }) => {
        assert.equal(code, 'bad-app-file');
        assert.match(message, expected);
        assert.doesNotMatch(message, /madeup/);
        return true;
      }));
  }

  for (const [title, files, config] of [
    [
      'a variable that the sandbox sets',
      { '.env': `DATABASE_URL=${postgres}\nPGHOST=db`, ...reads('DATABASE_URL') },
      {},
    ],
    [
      'a variable that the service file clears',
      { '.env': `REDIS_URL=${redis}`, ...reads('REDIS_URL') },
      { env: { REDIS_URL: '' } },
    ],
    ['a URL made of sandbox variables', { '.env': `Q=postgres://${variable('PGHOST')}:$PGPORT/q`, ...reads('Q') }, {}],
    [
      'an allowed server',
      { '.env': `REDIS_URL=${redis}`, ...reads('REDIS_URL') },
      { outside: ['localhost:7001'], env: { A: redis } },
    ],
    [
      'files that are not loaded',
      {
        '.env.example': `C=${redis}`,
        '.env.production': `C=${redis}`,
        'web/.env': `C=${redis}`,
        '.env': `# C=${redis}`,
        ...reads('C'),
      },
      {},
    ],
    [
      'other kinds of server',
      { '.env': 'PAY=http://localhost:7004\nSMTP_HOST=mail\nPORT=80\nMONGO_DB_HOST=a', ...reads('PAY', 'SMTP_HOST') },
      {},
    ],
    [
      'an override of another file',
      {
        '.env': `DATABASE_URL=${postgres}`,
        'a.js': "dotenv.config({ path: '.env.ci', override: true })\n// dotenv.config({ override: true })",
      },
      {},
    ],
    [
      'overridden Spring settings',
      {
        [`${resources}/application.yml`]: `spring:\n  datasource.url: ${mysql}\n  redis: { host: localhost, port: 7001 }`,
      },
      { ...java, servers: ['mariadb', 'redis'] },
    ],
    [
      'an override in a script that does not run',
      { '.env': `DATABASE_URL=${postgres}`, 'backup.sh': 'source .env' },
      {},
    ],
    ['other modules', modules, { ...allModule, env: { SPRING_DATASOURCE_DRUID_URL: variable('mariadb.jdbcUrl') } }],
    [
      'a property in an argument',
      modules,
      { ...allModule, start: `${allModule.start} --spring.datasource.druid.url=${variable('mariadb.jdbcUrl')}` },
    ],
    ['a placeholder that the sandbox fills', { 'application.yml': `a: ${variable(`MYSQL_JDBC_URL:${mysql}`)}` }, java],
    [
      'inactive profiles and tests',
      {
        'application.yml': profiles,
        'application-prod.yml': `a: ${mysql}`,
        'src/test/resources/application.yml': `a: ${mysql}`,
      },
      java,
    ],
    [
      'a setting that a profile replaces',
      { 'application.yml': `a: ${mysql}`, 'application-default.yml': 'a: jdbc:h2:mem:a' },
      java,
    ],
  ]) {
    it(`accepts ${title}`, async () => assert.deepEqual((await check(files, config)).doubtful, []));
  }

  it('redirects the variables that the service may never use', async () => {
    const env = `OLD=${redis}\nTEST_DATABASE_URL=${postgres}\nDB_HOST=db\nDB_PORT=7002`;
    const { doubtful } = await check({ '.env': env, ...reads('TEST_DATABASE_URL', 'DB_HOST', 'DB_PORT') });
    assert.deepEqual(Object.assign({}, ...doubtful.map((one) => one.redirect(9))), {
      OLD: redis.replace('7001', '9'),
      TEST_DATABASE_URL: postgres.replace('7002', '9'),
      DB_HOST: '127.0.0.1',
      DB_PORT: '9',
    });
  });

  it('withholds inherited addresses, unless they are replaced or allowed', async () => {
    const inherited = {
      DATABASE_URL: postgres,
      CACHE: redis,
      MYSQL_HOST: 'db',
      KEPT: mysql,
      PAY: 'http://localhost:7004',
    };
    assert.deepEqual((await check({}, { outside: ['localhost:7003'] }, inherited)).withheld, ['CACHE', 'MYSQL_HOST']);
  });

  it('reads the file that a withheld variable no longer overrides', () =>
    assert.rejects(check({ '.env': `C=${redis}`, ...reads('C') }, {}, { C: postgres }), /C in \.env:1/));
});

describe('the parsers of addresses and settings', () => {
  const check = (...args) => fc.assert(fc.property(...args), { seed: 64 });

  it('find the host and port in every form of address', () => {
    const host = fc.oneof(fc.domain(), fc.ipV4(), fc.ipV6());
    check(host, fc.integer({ min: 1, max: 65535 }), fc.stringMatching(/^[a-z@:/]*$/), (host, port, password) => {
      const address = hostAndPort({ host, port });
      for (const value of [
        `postgresql+asyncpg://a:${password}@${address}/b`,
        `jdbc:p6spy:mysql://${address}?password=${password}`,
        `a:${password}@tcp(${address})/b`,
      ]) {
        assert.deepEqual(serversIn(value).map(hostAndPort), [address]);
        assert.ok(isAllowed([address], serversIn(value)[0]));
      }
    });
  });

  it('find a setting and its line after any other lines', () => {
    const line = fc.string({ unit: fc.constantFrom(...'a =:#"\'{@中') });
    check(fc.array(line), fc.stringMatching(/^[a-z][a-z:/@.?=]*[a-z]$/), (lines, value) => {
      const expected = { name: 'URL', value, place: `f:${lines.length + 1}` };
      const content = [...lines, `URL=${value}`].join('\n');
      assert.deepEqual(parseEnvFile('f', content).at(-1), expected);
      assert.deepEqual(
        parseProperties('f', content.replace(/:(?=.*$)/g, '\\:'))
          .flat()
          .at(-1),
        expected,
      );
      assert.deepEqual(parseYaml('f', [...lines.map((one) => `# ${one}`), `URL: ${value}`].join('\n')), [[expected]]);
      assert.doesNotThrow(() => parseYaml('f', content));
    });
  });
});
