import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { LabProcess } from '../../../src/host/processes/lab-process.ts';
import type { Limits } from '../../../src/host/processes/request-process.ts';
import { HumanError } from '../../../src/protocol/errors.ts';
import type { ViewMessage } from '../../../src/protocol/panel-state.ts';

const script = join(import.meta.dirname, '..', '..', 'support', 'scripted-lab-process.ts');

describe('the host end of the lab process', () => {
  const children: ChildProcess[] = [];
  const seen: { views: ViewMessage[]; logs: string[]; downs: (HumanError | undefined)[] } = {
    views: [],
    logs: [],
    downs: [],
  };
  let lab: LabProcess;
  let down: Promise<void>;

  function begin(limits?: Limits): void {
    let signal = (): void => {};
    down = new Promise((resolve) => {
      signal = resolve;
    });
    lab = new LabProcess(
      () => {
        const child = fork(script, [], { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });
        children.push(child);
        return child;
      },
      {
        view: (message) => seen.views.push(message),
        log: (level, line) => seen.logs.push(`${level}: ${line}`),
        up: () => {},
        down: (error) => {
          seen.downs.push(error);
          signal();
        },
      },
      limits,
    );
  }

  beforeEach(() => {
    children.length = 0;
    seen.views = [];
    seen.logs = [];
    seen.downs = [];
    begin();
  });

  afterEach(async () => {
    await lab.dispose();
    // Also one that was let go earlier: mocha's limit is the bound.
    const living = children.filter((child) => child.exitCode === null && child.signalCode === null);
    await Promise.all(living.map((child) => once(child, 'exit')));
  });

  it('tells whoever asked for a run, and nobody else, where its client waits for a debugger', async () => {
    const told: string[] = [];
    const tell = (process: string, port: number): number => told.push(`${process}:${port}`);
    const other = lab.request({ method: 'open', lab: 'waits' }, { debugger: () => told.push('another') });
    other.catch(() => {});
    await lab.request({ method: 'open', lab: 'debugs' }, { debugger: tell });
    assert.deepEqual(told, ['another', 'A:4711']);
  });

  it('starts no process until it is asked something, then one for all', async () => {
    assert.equal(lab.running, false);
    assert.equal(children.length, 0);
    const pids = await Promise.all([1, 2, 3].map(() => lab.request({ method: 'open', lab: 'progresses' })));
    assert.equal(new Set(pids).size, 1);
    assert.equal(children.length, 1);
  });

  it('passes on progress, the view and the log', async () => {
    const progress: unknown[] = [];
    await lab.request(
      { method: 'open', lab: 'progresses' },
      { progress: ({ en }, fraction) => progress.push([en, fraction]) },
    );
    assert.deepEqual(progress, [['half way', 0.5]]);
    assert.deepEqual(
      seen.views.map(({ seq }) => seq),
      [1],
    );
    assert.ok(seen.logs.includes('warn: a line'));
  });

  it('resolves with nothing where there is nothing to tell', async () => {
    assert.equal(await lab.request({ method: 'open', lab: 'obeys' }), undefined);
  });

  it('rejects with the error of the lab process', async () => {
    await assert.rejects(lab.request({ method: 'open', lab: 'refuses' }), (error) => {
      assert.ok(error instanceof HumanError);
      assert.deepEqual([error.code, error.text['zh-cn']], ['no-engine', '没有引擎。']);
      return true;
    });
  });

  it('tells every waiting request when the process dies, and the next request starts another', async () => {
    const waiting = lab.request({ method: 'open', lab: 'waits' });
    const dying = lab.request({ method: 'open', lab: 'dies' });
    const results = await Promise.allSettled([waiting, dying]);
    assert.deepEqual(
      results.map((r) => r.status === 'rejected' && r.reason.code),
      ['lab-process-died', 'lab-process-died'],
    );
    assert.match(String(results[0]?.status === 'rejected' && results[0].reason.message), /exit code 7/);
    assert.deepEqual(seen.downs, [undefined], 'the requests were told; nobody else has to be');
    assert.equal(await lab.request({ method: 'open', lab: 'progresses' }), children[1]?.pid);
  });

  it('says so when the process dies while nothing is asked', async () => {
    await lab.request({ method: 'open', lab: 'progresses' });
    children[0]?.kill('SIGKILL');
    await down;
    assert.equal(seen.downs[0]?.code, 'lab-process-died');
    assert.match(String(seen.downs[0]?.message), /SIGKILL/);
  });

  it('cancels a request by its signal', async () => {
    const abort = new AbortController();
    const waiting = lab.request({ method: 'open', lab: 'waits' }, { signal: abort.signal });
    abort.abort();
    await assert.rejects(waiting, { code: 'cancelled' });
    assert.equal(lab.running, true);
  });

  it('lets go of a process that answers neither a request nor a cancellation', async () => {
    begin({ answer: 50, dispose: 3_000, exit: 1_000 });
    await assert.rejects(lab.request({ method: 'abort' }), { code: 'lab-process-silent' });
    assert.equal(lab.running, false);
    assert.equal(children.length, 1);
  });

  it('ignores what is not in the protocol, and says so in the log', async () => {
    assert.equal(await lab.request({ method: 'open', lab: 'babbles' }), 'still here');
    assert.deepEqual(seen.views, []);
    assert.equal(seen.logs.filter((line) => line.startsWith('error: A message of the lab process')).length, 2);
  });

  it('rejects what waits when it is let go, and ends the process', async () => {
    const waiting = assert.rejects(lab.request({ method: 'open', lab: 'waits' }), { code: 'lab-process-died' });
    await lab.dispose();
    await waiting;
    assert.equal(children[0]?.exitCode, 0);
  });
});
