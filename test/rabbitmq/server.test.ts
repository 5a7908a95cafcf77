import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { connect } from 'amqplib';
import { root } from '../../scripts/setup/project-paths.ts';
import { withSandbox } from '../../src/break-my-service/deploy/sandbox.ts';
import { Gateway } from '../../src/break-my-service/deploy/traffic/gateway.ts';
import { descendants } from '../../src/common/platform/processes/process-tree.ts';
import { connectionUrl } from '../../src/servers/core/connection-url.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions } from '../support/app/fixture-service.ts';
import { testSandbox } from '../support/inspector/sandbox.ts';
import { processes, untilNone } from '../support/processes.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

/** Returns the TCP addresses on which processes listen, as /proc/net/tcp writes them. */
async function listenersOf(pids) {
  const open = new Set();
  for (const pid of pids)
    for (const descriptor of await readdir(`/proc/${pid}/fd`).catch(() => []))
      open.add(await readlink(`/proc/${pid}/fd/${descriptor}`).catch(() => ''));
  const tables = await Promise.all(
    ['tcp', 'tcp6'].map((name) => readFile(`/proc/net/${name}`, 'utf8').catch(() => '')),
  );
  const rows = tables.flatMap((table) => table.split('\n')).map((row) => row.trim().split(/\s+/));
  return rows.filter((row) => row[3] === '0A' && open.has(`socket:[${row[9]}]`)).map((row) => row[1]);
}

describe('RabbitMQ in a sandbox', () => {
  const folder = scratchFolder();
  after(releaseAll);

  it('listens only on one loopback port, resets its messages but not its declarations, and leaves no process', async () => {
    const config = { servers: ['rabbitmq'], prepare: [], scenarios: { one: { together: [{ send: 'POST /' }] } } };
    const started = await withSandbox(fixtureOptions(folder.path('.'), config), async (sandbox) => {
      const compiler = processes().find(({ parent, command }) => parent === process.pid && /esbuild/.test(command));
      const pids = (await descendants(process.pid)).filter((pid) => pid !== compiler?.pid);
      const { port } = sandbox.endpoints.get('rabbitmq');
      assert.deepEqual(await listenersOf(pids), [`0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`]);

      const gateway = await Gateway.open('A', sandbox);
      const client = await connect(connectionUrl('rabbitmq', gateway.endpoints.get('rabbitmq')));
      const channel = await client.createConfirmChannel();
      await channel.assertExchange('events', 'fanout');
      const queues = {
        ready: {},
        taken: {},
        own: { exclusive: true },
        quorum: { arguments: { 'x-queue-type': 'quorum' } },
      };
      for (const [queue, options] of Object.entries(queues)) {
        await channel.assertQueue(queue, options);
        await channel.bindQueue(queue, 'events', '');
      }
      await channel.consume('taken', (message) => channel.emit('taken', message));
      const publish = async (body) => {
        const received = once(channel, 'taken');
        channel.publish('events', '', Buffer.from(body));
        await channel.waitForConfirms();
        return (await received)[0];
      };
      const unacknowledged = await publish('before');
      await sandbox.broker.restore();
      // Neither a late acknowledgment nor a recovery may bring the message back or close the channel.
      channel.ack(unacknowledged);
      await channel.recover();
      assert.equal(String((await publish('after')).content), 'after');
      for (const queue of ['ready', 'own', 'quorum']) assert.equal(String((await channel.get(queue)).content), 'after');
      await client.close();
      await gateway.close();
      return pids;
    });
    assert.ok(started.length > 1);
    await untilNone('processes of RabbitMQ', 5000, () =>
      processes().filter(({ pid, command }) => command && started.includes(pid)),
    );
  });

  it('drops what a restart drops, declares it again for the next run, and relays the traffic of Celery unobserved', () => {
    const config = { servers: ['rabbitmq'], prepare: [], scenarios: { one: { together: [{ send: 'POST /' }] } } };
    return withSandbox(fixtureOptions(folder.path('.'), config), async (sandbox) => {
      const [{ broker }, observed] = [sandbox, []];
      const before = ({ statement }) => void observed.push(statement.label);
      const gateway = await Gateway.open('A', sandbox, { before, after() {}, closed() {} });
      const url = connectionUrl('rabbitmq', gateway.endpoints.get('rabbitmq'));
      const open = async () =>
        (await (await connect(url)).on('error', () => {}).createConfirmChannel()).on('error', () => {});
      const typed = (type) => ({ arguments: { 'x-queue-type': type } });
      const queues = { durable: {}, taken: {}, volatile: { durable: false }, quorum: typed('quorum') };
      let channel = await open();
      const publish = (...bodies) => {
        for (const body of bodies)
          channel.publish('events', '', Buffer.from(body), { persistent: body !== 'transient' });
        return channel.waitForConfirms();
      };
      const drain = async (queue) => {
        const message = await channel.get(queue, { noAck: true });
        return message ? [String(message.content), ...(await drain(queue))] : [];
      };
      await channel.assertExchange('events', 'fanout', { durable: false });
      for (const [queue, options] of Object.entries({ ...queues, stream: typed('stream') })) {
        await channel.assertQueue(queue, options);
        await channel.bindQueue(queue, 'events', '');
      }
      await channel.consume('taken', () => {});
      await publish('first', 'transient', 'last');

      const losses = await broker.restart([...broker.queues.relays]);
      assert.deepEqual(Object.fromEntries(losses), { durable: 'message', taken: 'message', volatile: 'queue' });
      await assert.rejects((await open()).checkQueue('volatile'), /NOT_FOUND/);
      await assert.rejects((await open()).checkExchange('events'), /NOT_FOUND/);
      channel = await open();
      for (const queue of ['durable', 'taken']) assert.deepEqual(await drain(queue), ['first', 'last']);
      assert.deepEqual(await drain('quorum'), ['first', 'transient', 'last']);

      await broker.restore();
      await publish('next');
      for (const queue of Object.keys(queues)) assert.deepEqual(await drain(queue), ['next']);

      observed.length = 0;
      for (const queue of ['tasks', 'results', 'celeryev.1']) await channel.assertQueue(queue);
      channel.sendToQueue('tasks', Buffer.from('[]'), { replyTo: 'results', headers: { task: 'add', root_id: '1' } });
      for (const queue of ['results', 'celeryev.1']) channel.sendToQueue(queue, Buffer.from('{}'));
      await channel.waitForConfirms();
      assert.deepEqual([observed, [...(await broker.backlog()).keys()]], [['PUBLISH tasks'], ['tasks']]);

      await channel.prefetch(1);
      await channel.consume('stream', () => {}, { arguments: { 'x-stream-offset': 'first' } });
      await assert.rejects(broker.backlog(), /The stream stream cannot be emptied/);
      await gateway.close();
    });
  });

  it('gives its address to a command of dlab up', async () => {
    const script = `import { connect } from 'amqplib';
      const { RABBITMQ_URL, SPRING_RABBITMQ_HOST, SPRING_RABBITMQ_PORT } = process.env;
      await (await connect(RABBITMQ_URL)).close();
      console.log(RABBITMQ_URL.endsWith(SPRING_RABBITMQ_HOST + ':' + SPRING_RABBITMQ_PORT));`;
    const up = [
      'up',
      'rabbitmq',
      '--runtime',
      'processes',
      '--',
      process.execPath,
      '--input-type=module',
      '-e',
      script,
    ];
    const { stdout } = await promisify(execFile)(process.execPath, [join(root, 'src/cli/main.ts'), ...up], {
      cwd: root,
    });
    assert.equal(stdout, 'true\n');
  });

  it('starts in a container, and refuses the default account', async () => {
    const sandbox = await testSandbox(['rabbitmq'], { runtime: 'containers' });
    try {
      await (await connect(sandbox.url('rabbitmq'))).close();
      await assert.rejects(connect(sandbox.url('rabbitmq').replace(/\/\/.*@/, '//guest:guest@')), /ACCESS.REFUSED/);
    } finally {
      await sandbox.close();
    }
  });
});
