import assert from 'node:assert/strict';
import { ownLaunchOf } from '../../../src/break-my-service/deploy/processes/environment.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

describe('RabbitMQ addresses in a service file', () => {
  const folder = scratchFolder();
  const appWith = (config) => fixtureOptions(folder.path('.'), config).app;
  const own = 'amqp://localhost:5672';

  it('provides the URL, its parts and the Spring variables', () => {
    const parts = ['url', 'host', 'port', 'user', 'password', 'vhost'];
    const app = appWith({ env: { BROKER: parts.map((part) => variable(`rabbitmq.${part}`)).join(' ') } });
    const endpoint = { host: '127.0.0.1', port: 4000, user: 'sandbox', password: 'secret' };
    const { env } = ownLaunchOf(app, ['node'], new Map([['rabbitmq', endpoint]]), { port: 1 });
    assert.deepEqual(app.servers, ['postgres', 'rabbitmq']);
    assert.equal(env.BROKER, 'amqp://sandbox:secret@127.0.0.1:4000 127.0.0.1 4000 sandbox secret /');
    assert.deepEqual(
      ['ADDRESSES', 'USERNAME', 'PASSWORD', 'VIRTUALHOST'].map((name) => env[`SPRING_RABBITMQ_${name}`]),
      ['127.0.0.1:4000', 'sandbox', 'secret', '/'],
    );
  });

  it('refuses an outside broker only if the sandbox has one', () => {
    assert.throws(
      () => appWith({ servers: ['rabbitmq'], env: { BROKER: own } }),
      /does not connect through the sandbox/,
    );
    assert.deepEqual(appWith({ env: { BROKER: own } }).servers, ['postgres']);
  });

  it('keeps a helper named rabbitmq, unless the file also asks for the server', () => {
    const config = { services: { rabbitmq: { helper: true, url: own } }, env: { BROKER: variable('rabbitmq.url') } };
    assert.deepEqual(appWith(config).servers, ['postgres']);
    assert.throws(() => appWith({ ...config, servers: ['rabbitmq'] }), /"rabbitmq" is reserved/);
  });
});
