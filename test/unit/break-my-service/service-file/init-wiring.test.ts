import assert from 'node:assert/strict';
import { variable } from '../../../../src/break-my-service/setup/init/project/service.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';
import { dump, type Files, initWith, shopModule, springModule } from './init-projects.ts';
import { boot } from './scaffold-projects.ts';

describe('Feign clients in dlab init', () => {
  const folder = scratchFolder();
  const init = (files: Files, answers?: object) => initWith(folder, files, 'localhost:9001/', answers);
  const client = (name: string): string => `@FeignClient(name = "${name}")\n`;
  const address = (name: string): string =>
    `--spring.cloud.discovery.client.simple.instances.${name}[0].uri=${variable(`${name}.url`)}`;

  for (const [starter, setting] of [
    ['spring-cloud-starter-netflix-eureka-client', '--eureka.client.enabled=false'],
    ['spring-cloud-starter-alibaba-nacos-discovery', '--spring.cloud.nacos.discovery.enabled=false'],
  ] as const)
    it(`replaces ${starter} with fixed addresses`, async () => {
      const { file, notes, sql } = await init({
        ...shopModule('shop-order', 9001, client('shop-stock'), starter),
        ...shopModule('shop-stock', 9002, '', starter),
        'sql/a.sql': dump('shop_order', 'purchase'),
        'sql/b.sql': dump('shop_stock', 'stock'),
      });
      const { root, start, database, prepare } = file.services['shop-stock'];
      assert.ok(file.start.endsWith(` ${setting} ${address('shop-stock')}`), file.start);
      assert.ok(start.endsWith(` ${setting}`), start);
      assert.deepEqual([root, database, file.lazy], ['../shop-stock', 'shop_stock', ['mysql']]);
      assert.deepEqual([sql, prepare[1]], [['../sql/a.sql'], { sql: '../sql/b.sql' }]);
      assert.doesNotMatch(notes, /does not provide/);
    });

  it('follows constants, URL settings and cycles, and names the clients that remain', async () => {
    const constant = '@FeignClient(contextId = "x", value = Names.STOCK)\nString STOCK = "stock";';
    const { file, notes } = await init({
      ...shopModule('order', 9001, `${constant}\n@FeignClient("bank")`),
      ...shopModule('stock', 9002, `@FeignClient(name = "price", url = "${variable('price.address')}")`),
      ...shopModule('price', 9003, client('stock') + client('order')),
    });
    assert.ok(file.services.stock.start.endsWith(`--price.address=${variable('price.url')}`));
    assert.ok(file.services.price.start.endsWith(`uri=$${variable('STOCK_ADDRESS')}`));
    assert.equal(file.env.STOCK_ADDRESS, variable('stock.url'));
    assert.match(notes, /no address in the sandbox: order, bank\./);
  });

  const real = 'http://localhost:8082/api';
  const configured = (id: string): string => `spring.cloud.openfeign.client.config.${id}.url`;
  const redirected = (setting: string, path = '/api'): string => `--${setting}=${variable('stock.url')}${path}`;
  const withUrl = (url: string): string => `name = "stock", url = "${url}"`;
  const nested = `spring.cloud.openfeign:\n  client:\n    config:\n      stockApi:\n        url: ${real}`;
  const [own, old] = [variable('own'), 'feign.client.config.stock.url'];
  const addresses = {
    'the configuration': ['"stock"', `${configured('stock')}: ${real}`, redirected(configured('stock'))],
    'the configuration of a context ID': [
      'name = "stock", contextId = "stockApi"',
      nested,
      redirected(configured('stockApi')),
    ],
    "the registry, despite the name's configuration": [
      'name = "stock", contextId = "other"',
      `${configured('stock')}: ${real}`,
      address('stock'),
    ],
    'the registry, despite the older prefix': ['"stock"', `${old}: ${real}`, address('stock')],
    'a setting with the older prefix': [withUrl(variable(old)), `${old}: ${real}`, redirected(old)],
    'a setting, which precedes the configuration': [
      withUrl(own),
      `own: ${real}/v2\n${configured('stock')}: ${real}`,
      redirected('own', '/api/v2'),
    ],
    'a setting without a scheme': [withUrl(`${own}/items`), 'own: localhost:8082/api', redirected('own')],
    'a default value': [withUrl(variable(`own:${real}`)), '', redirected('own')],
    'the configuration behind an empty default': [
      withUrl(variable('own:')),
      `${configured('stock')}: ${real}`,
      redirected('own'),
    ],
    'a setting with an unknown path': [
      withUrl(own),
      `own: ${real}/${variable('api.version')}`,
      redirected('own', `/api/$${variable('api.version')}`),
    ],
  };
  for (const [source, [attributes, settings, expected]] of Object.entries(addresses))
    it(`redirects an address from ${source}`, async () => {
      const { file } = await init({
        ...springModule('order', `server.port: 9001\n${settings}`, `@FeignClient(${attributes})`, 'mysql-connector-j'),
        ...shopModule('stock', 9002),
      });
      assert.ok(file.start.endsWith(` ${expected}`), file.start);
    });

  it('names a client whose host and port are separate settings', async () => {
    const code = `@FeignClient(${withUrl(`${variable('host')}:${variable('port')}`)})`;
    const { notes } = await init({ ...shopModule('order', 9001, code), ...shopModule('stock', 9002) });
    assert.match(notes, /no address in the sandbox: stock\./);
  });

  it('loads a shared database once', async () => {
    const url = 'spring.datasource.url: jdbc:mysql://localhost/shop';
    const { file } = await init({
      ...springModule('order', `server.port: 9001\n${url}`, client('stock'), 'mysql-connector-j'),
      ...springModule('stock', url, '', 'mysql-connector-j'),
      'shop.sql': dump(undefined, 'stock'),
    });
    assert.deepEqual([file.services.stock.database, file.services.stock.prepare.length], [undefined, 1]);
  });

  it("asks for a called service's dump", async () => {
    const files = {
      ...shopModule('order', 9001, client('stock')),
      ...shopModule('stock', 9002),
      'order.sql': dump('order', 'purchase'),
      'a.sql': dump('a', 'item'),
      'b.sql': dump('b', 'item'),
    };
    await assert.rejects(init(files, { sql: 'order.sql' }), { message: /--sql order\.sql,stock=a\.sql/ });
    const { file } = await init(files, { sql: 'order.sql,stock=a.sql' });
    assert.deepEqual(file.services.stock.prepare[1], { sql: '../a.sql' });
  });

  it("does not give a called service the main service's dump", async () => {
    const { file, notes } = await init({
      ...shopModule('order', 9001, client('stock')),
      ...shopModule('stock', 9002),
      'order.sql': dump('order', 'purchase'),
    });
    assert.deepEqual([file.services.stock.database, file.services.stock.prepare.length], ['stock', 1]);
    assert.match(notes, /add a step to "services\.stock\.prepare"/);
  });
});

describe('RabbitMQ in dlab init', () => {
  const folder = scratchFolder();
  const node = (library: string, code: string): Files => ({
    'package.json': JSON.stringify({ dependencies: { [library]: '1' } }),
    'app.js': code,
  });
  const python = (library: string): Files => ({ 'requirements.txt': library, 'app.py': 'os.getenv("AMQP_URL")' });
  const go = (library: string): Files => ({
    'go.mod': `require github.com/${library} v1`,
    'main.go': 'func main() { os.Getenv("AMQP_URL") }',
  });
  const projects = {
    ...Object.fromEntries(
      ['amqplib', 'amqp-connection-manager', '@golevelup/nestjs-rabbitmq', 'rascal'].map((name) => [
        name,
        node(name, 'process.env.AMQP_URL'),
      ]),
    ),
    ...Object.fromEntries(['pika', 'aio-pika', 'aio_pika'].map((name) => [name, python(name)])),
    ...Object.fromEntries(['rabbitmq/amqp091-go', 'streadway/amqp'].map((name) => [name, go(name)])),
  };

  for (const [library, files] of Object.entries(projects))
    it(`detects ${library}`, async () => {
      const { file, notes } = await initWith(folder, files);
      assert.deepEqual([file.servers, file.env], [['rabbitmq'], { AMQP_URL: variable('rabbitmq.url') }]);
      assert.doesNotMatch(notes, /does not provide/);
    });

  it('redirects the address, the account and the virtual host', async () => {
    const env = 'RABBIT_HOST=mq\nRABBIT_PORT=5672\nRABBIT_USER=me\nRABBIT_PASS=hunter2\nRABBIT_VHOST=shop';
    const { file } = await initWith(folder, { ...node('amqplib', ''), '.env': env });
    const parts = { HOST: 'host', PORT: 'port', USER: 'user', PASS: 'password', VHOST: 'vhost' };
    const expected = Object.entries(parts).map(([name, part]) => [`RABBIT_${name}`, variable(`rabbitmq.${part}`)]);
    assert.deepEqual(file.env, Object.fromEntries(expected));
  });

  it('keeps the frame size of a URL', async () => {
    const env = 'AMQP_URL=amqp://me:hunter2@mq:5672/shop?frameMax=8192&cacertfile=ca.pem';
    const { file } = await initWith(folder, { ...node('amqplib', ''), '.env': env });
    assert.equal(file.env.AMQP_URL, `${variable('rabbitmq.url')}?frameMax=8192`);
  });

  for (const [server, url] of [
    ['redis', 'redis://localhost:6379'],
    ['rabbitmq', 'amqp://localhost:5672'],
  ] as const)
    it(`takes the broker of Celery from its ${server} URL`, async () => {
      const packages = `amqp==5.3.1\ncelery==5.5.3\n${server === 'redis' ? 'redis==5.2.1' : ''}`;
      const files = { 'requirements.txt': packages, 'app.py': `os.getenv("BROKER_URL", "${url}")` };
      assert.deepEqual((await initWith(folder, files)).file.servers, [server]);
    });

  it('says that a service needs an account', async () => {
    const { notes } = await initWith(folder, node('amqplib', 'process.env.RABBIT_HOST, process.env.RABBIT_PORT'));
    assert.match(notes, /No account setting was found beside RABBIT_HOST/);
  });

  for (const [code, lazy] of [
    ['rabbitTemplate.send()', ['rabbitmq']],
    ['@RabbitListener(queues = "a")', undefined],
  ] as const)
    it(`leaves Spring's own settings to the sandbox, with ${code}`, async () => {
      const settings = ['host=mq', 'username=me', 'virtual-host=/shop'].map((one) => `spring.rabbitmq.${one}`);
      const files = boot(settings.join('\n'), 'spring-boot-starter-amqp', 'spring-kafka', 'rocketmq-client');
      const { file, notes } = await initWith(folder, { ...files, 'src/main/java/Messages.java': code });
      assert.deepEqual([file.servers, file.lazy, file.env], [['rabbitmq'], lazy, undefined]);
      assert.match(notes, /does not provide Kafka, RocketMQ\./);
    });
});
