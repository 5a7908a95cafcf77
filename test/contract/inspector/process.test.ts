import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import * as v from 'valibot';
import { root } from '../../../scripts/setup/project-paths.ts';
import { sandboxAccess } from '../../../src/common/protocol/inspector/process-messages.ts';
import { InspectorSession } from '../../../src/extension/inspector/session.ts';
import { forkOptions } from '../../../src/extension/processes/fork-options.ts';
import { redisCli } from '../../support/editor/inspector-editor.ts';
import { type Running, stillRunning, treeOf, untilNone } from '../../support/processes.ts';

describe('the inspector process', function () {
  this.timeout(120_000);
  const request = (...servers: string[]) =>
    ({ method: 'sandbox', settings: { runtime: 'processes', sandbox: { servers } } }) as const;
  const log: string[] = [];
  let child: ChildProcess;
  const session = new InspectorSession(
    'sandbox',
    () => {
      child = fork(join(root, 'src/inspector/process/main.ts'), [], forkOptions(root, `test-${process.pid}`));
      return child;
    },
    (_level, line) => log.push(line),
  );
  const processes = (): Running[] => treeOf(child.pid ?? -1);

  afterEach(() => session.stop());

  it('names an invalid setting', async () => {
    await assert.rejects(session.start(request('oracle')), { code: 'bad-setting', message: /sandbox\.servers/ });
    assert.equal(session.status.phase, 'failed');
    await assert.rejects(session.ask({ method: 'patterns' }), { code: 'inspector-stopped' });
  });

  for (const how of ['its signal', 'stopping the session']) {
    it(`leaves nothing running when startup is canceled by ${how}`, async () => {
      const abort = new AbortController();
      const starting = session.start(request('redis', 'zookeeper'), { signal: abort.signal });
      await once(session, 'status');
      const hasRedis = (): boolean => processes().some(({ command }) => /redis-server (?!--version)/.test(command));
      await untilNone('servers to start', 60_000, () => (hasRedis() ? [] : ['redis']));
      const started = processes();
      if (how === 'its signal') abort.abort();
      else void session.stop();
      await assert.rejects(starting, { code: 'cancelled' });
      assert.equal(session.status.phase, 'stopped');
      await untilNone('sandbox processes', 30_000, () => stillRunning(started));
    });
  }

  it('reports a crash, keeps the timeline, and starts again without leftovers', async () => {
    const url = v.parse(sandboxAccess, await session.start(request('redis'))).variables['REDIS_URL'] ?? '';
    await redisCli(url, 'SET', 'lock:a', 'token', 'NX', 'EX', '900');
    while (session.snapshot().locks.length === 0) await once(session, 'batch');
    const started = processes();
    child.kill('SIGKILL');
    await once(session, 'crash');
    assert.equal(session.status.error?.code, 'inspector-process-died');
    assert.match(JSON.stringify(session.history()), /lock:a/);
    assert.ok(!JSON.stringify([log, session.history()]).includes(new URL(url).password));

    await session.start(request('redis'));
    assert.deepEqual(session.snapshot().locks, []);
    await untilNone('processes of the crashed sandbox', 30_000, () => stillRunning(started));
  });
});
