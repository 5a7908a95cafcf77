import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { withAnswers } from '../../../../src/break-my-service/setup/init/project/choices.ts';
import { scaffoldApp } from '../../../../src/break-my-service/setup/init/scaffold.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';
import { dump, type Files, initWith, shopModule, springModule, writeProject } from './init-projects.ts';
import { boot } from './scaffold-projects.ts';

describe('the choices of dlab init', () => {
  const folder = scratchFolder();
  const init = (files: Files, url?: string, answers?: object) => initWith(folder, files, url, answers);
  const asks = async (files: Files, options: RegExp, url?: string): Promise<void> => {
    await assert.rejects(init(files, url), { code: 'choice-needed', message: options });
    assert.ok(!existsSync(folder.path('.distributed-lab')));
  };
  const shop = {
    ...shopModule('shop-order', 9001, '@PostMapping("/orders")'),
    ...shopModule('shop-stock', 9002, '@PostMapping("/reservations")'),
  };

  describe('services', () => {
    it('asks if nothing tells them apart', () => asks(shop, /--service shop-order\n {2}--service shop-stock/));
    it('asks if the path and the port disagree', () => asks(shop, /--service/, 'localhost:9002/orders'));

    for (const url of ['localhost:9002/unknown', 'shop.test/reservations'])
      it(`follows ${url}, and names the alternative`, async () => {
        const { file, notes } = await init(shop, url);
        assert.match(file.start, /shop-stock/);
        assert.match(notes, /shop-stock was chosen because of the request.*--service and one of these: shop-order\./);
      });

    it('does not ask about a module that uses no server', async () => {
      const { file } = await init({ ...shopModule('shop-order', 9001), ...springModule('registry', '', '') });
      assert.match(file.start, /shop-order/);
    });

    it('builds the Go program that serves the request, and names its configuration file', async () => {
      const { file, notes, sql } = await init(
        {
          'go.mod': 'module shop\nrequire github.com/go-sql-driver/mysql v1.8.1 // indirect',
          'app/jobs/main.go': 'func main() { select {} }',
          'app/order/api/main.go':
            'import "net/http"\nfunc main() { flag.String("f", "etc/order.yaml", ""); rest.Route{Path: "/orders"} }',
          'app/order/api/etc/order.yaml': 'Port: 8801\nDataSource: shop@tcp(127.0.0.1:3306)/shop',
          'sql/shop.sql': dump(undefined, 'purchase'),
        },
        'localhost:8801/orders',
      );
      assert.match(file.prepare[0].build, / \.\/app\/order\/api$/);
      assert.match(file.start, / -f app\/order\/api\/etc\/order\.yaml$/);
      assert.deepEqual([file.servers, sql], [['mysql'], ['sql/shop.sql']]);
      assert.match(notes, /address is written in app\/order\/api\/etc\/order\.yaml:2/);
    });
  });

  describe('a gateway', () => {
    const behind = (path: string, filter: string): Files => ({
      ...shop,
      ...springModule(
        'gateway',
        `server.port: 9000\nspring.cloud.gateway.routes:\n- uri: lb://shop-order\n  predicates: [Path=${path}]\n  filters:\n  - ${filter}`,
        '',
        'spring-cloud-starter-gateway',
        'spring-boot-starter-data-redis',
      ),
    });

    for (const filter of ['StripPrefix=1', 'RewritePath=/api/(?<rest>.*), /$\\{rest}'])
      it(`is followed through ${filter}`, async () => {
        const { file, send } = await init(behind('/api/**', filter), 'localhost:9000/api/orders?id=1');
        assert.match(file.start, /shop-order/);
        assert.deepEqual([file.servers, send], [['mysql'], 'POST /orders?id=1']);
        assert.equal((await init({}, 'localhost:9000/api/refunds')).send, 'POST /refunds');
      });

    it('routes by the name of a service if no route matches', async () => {
      const { file, send } = await init(behind('/api/**', 'StripPrefix=1'), 'localhost:9000/shop-stock/items');
      assert.match(file.start, /shop-stock/);
      assert.equal(send, 'POST /items');
    });

    it('leaves the path alone, with a note, if the user chooses another service', async () => {
      const files = behind('/api/**', 'StripPrefix=1');
      const { send, notes } = await init(files, 'localhost:9000/api/orders', { service: 'shop-stock' });
      assert.equal(send, 'POST /api/orders');
      assert.match(notes, /no route to the tested service/);
    });
  });

  describe('databases', () => {
    const twoDrivers = {
      'go.mod': 'require gorm.io/driver/mysql v1\nrequire gorm.io/driver/postgres v1',
      'main.go': 'func main() { strings.HasPrefix(os.Getenv("DB_DSN"), "postgres://") }',
    };

    it('asks among two drivers', () => asks(twoDrivers, /--database postgres\n {2}--database mysql/));

    it('follows the Compose file, and names the alternative', async () => {
      const { file, notes } = await init({ ...twoDrivers, 'compose.yml': 'services:\n  db:\n    image: mysql:8.4' });
      assert.deepEqual(file.servers, ['mysql']);
      assert.match(notes, /mysql was chosen because of the Compose file.*--database and one of these: postgres/);
    });

    it('writes the URL as the program expects it', async () => {
      const { file } = await init(twoDrivers, undefined, { database: 'postgres' });
      assert.match(file.env.DB_DSN, /^postgres:\/\/\$\{postgres\.user\}/);
    });

    it("replaces a template's URL for another database", async () => {
      const files = { ...twoDrivers, '.env.example': 'DB_DSN=postgres://db/shop' };
      const { file } = await init(files, undefined, { database: 'mysql' });
      assert.deepEqual(file.servers, ['mysql']);
      assert.match(file.env.DB_DSN, /@tcp\(/);
    });

    it('activates the Spring profile of the chosen database', async () => {
      const files = {
        ...boot('', 'postgresql', 'mysql-connector-j'),
        'src/main/resources/application-mysql.properties': 'spring.datasource.url=jdbc:mysql://db/a',
        'src/main/resources/application-postgres.properties': 'spring.datasource.url=jdbc:postgresql://db/a',
      };
      await asks(files, /--database mysql\n {2}--database postgres/);
      const { file } = await init(files, undefined, { database: 'postgres' });
      assert.deepEqual([file.servers, file.env.SPRING_PROFILES_ACTIVE], [['postgres'], 'postgres']);
    });

    it('configures a Django project that reads its engine from a variable', async () => {
      const names = ['ENGINE', 'NAME', 'USER', 'PASSWORD', 'HOST', 'PORT'].map((part) => `DATABASE_${part}`);
      const settings = names.map((name) => `os.environ.get("${name}")`).join('\n');
      const { file } = await init({ 'requirements.txt': 'Django', 'manage.py': '', 'settings.py': settings });
      assert.deepEqual(Object.keys(file.env).sort(), names.sort());
      assert.equal(file.env.DATABASE_ENGINE, 'django.db.backends.postgresql');
      assert.match(JSON.stringify(file.prepare), /psycopg2-binary.*manage\.py migrate/);
    });

    it('says that a file cannot work until ShardingSphere reads the sandbox address', async () => {
      const url = 'spring.datasource.url=jdbc:shardingsphere:classpath:shards.yaml';
      const { file, notes } = await init(boot(url, 'mysql-connector-j'));
      assert.match(notes, /^This file does not work yet.* shards\.yaml/);
      assert.equal(file.env?.SPRING_DATASOURCE_DRIVERCLASSNAME, undefined);
    });
  });

  describe('dumps', () => {
    const withDumps = (code: string): Files => ({
      ...springModule('shop', '', code, 'mysql-connector-j'),
      'sql/admin.sql': dump('admin', 'menu', 'staff'),
      'sql/sales.sql': dump('sales', 'purchase'),
    });

    it('loads the dump whose tables the service uses', async () => {
      const { sql, notes } = await init(withDumps('jdbc.update("INSERT INTO purchase (id) VALUES (1)")'));
      assert.deepEqual(sql, ['../sql/sales.sql']);
      assert.match(notes, /because of the tables.*--sql and one of these: sql\/admin\.sql/);
    });

    it('asks if the code does not decide', async () => {
      await asks(withDumps(''), /--sql sql\/admin\.sql\n {2}--sql sql\/sales\.sql/);
      assert.deepEqual((await init({}, undefined, { sql: './sql/sales.sql' })).sql, ['../sql/sales.sql']);
    });

    it('asks among folders of migrations', () =>
      asks(
        { ...boot('', 'postgresql'), 'a/V1__a.sql': dump(undefined, 'a'), 'b/V1__b.sql': dump(undefined, 'b') },
        /--sql a\n {2}--sql b/,
      ));
  });

  describe('answers', () => {
    const open = {
      ...springModule('a', '', '', 'postgresql', 'mysql-connector-j'),
      ...shopModule('b', 9002),
      'one.sql': dump('one', 'stock'),
      'two.sql': dump('two', 'stock'),
    };

    it('asks each question once', async () => {
      const root = await writeProject(folder, open);
      const topics: string[] = [];
      const result = await withAnswers(
        (answers) => scaffoldApp(root, 'en', answers),
        async ({ topic, options }) => topics.push(topic) && options.at(topic === 'service' ? 0 : -1)?.answer,
      );
      assert.deepEqual([topics, result?.created], [['service', 'database', 'sql'], true]);
    });

    it('writes nothing if the user cancels', async () => {
      const root = await writeProject(folder, open);
      const attempt = (answers) => scaffoldApp(root, 'en', answers);
      assert.equal(await withAnswers(attempt, async () => undefined), undefined);
      assert.ok(!existsSync(folder.path('.distributed-lab')));
    });

    for (const [answers, code, message] of [
      [{ service: 'c' }, 'unknown-service', /"c".*one of these: a, b\./],
      [{ service: 'a', database: 'oracle' }, 'unknown-database', /"oracle".*one of these: postgres, mysql\./],
      [{ service: 'b', database: 'postgres' }, 'unknown-database', /one of these: mysql\./],
      [{ service: 'b', sql: 'three.sql' }, 'unknown-sql', /"three\.sql".*one of these: one\.sql, two\.sql\./],
      [{ service: 'b', sql: 'c=one.sql' }, 'unknown-sql', /"c=…".*Omit --sql/],
    ] as const)
      it(`explains ${JSON.stringify(answers)}`, () =>
        assert.rejects(init(open, undefined, answers), { code, message }));
  });
});
