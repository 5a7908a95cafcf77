import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { realpath, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { ViewMessage } from '../../../src/common/protocol/panel-state.ts';
import { HumanError } from '../../../src/common/text/errors.ts';
import { LabProcess } from '../../../src/extension/processes/lab-process.ts';
import { readSearchResult } from '../../../src/extension/processes/message-validation.ts';
import type { Limits } from '../../../src/extension/processes/request-process.ts';
import { resultsByLine } from '../../../src/extension/search/line-results.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';
import { withWindowsPaths } from '../../support/simulated-windows.ts';

const script = join(import.meta.dirname, '..', '..', 'support', 'labs', 'scripted-lab-process.ts');

describe("the host's connection to the lab process", () => {
  const children: ChildProcess[] = [];
  const seen: { views: ViewMessage[]; logs: string[]; downs: (HumanError | undefined)[] } = {
    views: [],
    logs: [],
    downs: [],
  };
  const scratch = scratchFolder();
  let workspace = '';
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
        folders: () => (workspace ? [workspace] : []),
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
    workspace = '';
    seen.views = [];
    seen.logs = [];
    seen.downs = [];
    begin();
  });

  afterEach(async () => {
    await lab.dispose();
    // Also wait for processes that were abandoned earlier. Mocha's timeout bounds the wait.
    const living = children.filter((child) => child.exitCode === null && child.signalCode === null);
    await Promise.all(living.map((child) => once(child, 'exit')));
  });

  it("reports a client's debug port only to the request that started the run", async () => {
    const reported: string[] = [];
    const report = (process: string, port: number): number => reported.push(`${process}:${port}`);
    const other = lab.request({ method: 'open', lab: 'waits' }, { debugger: () => reported.push('another') });
    other.catch(() => {});
    await lab.request({ method: 'open', lab: 'debugs' }, { debugger: report });
    assert.deepEqual(reported, ['another', 'A:4711']);
  });

  it('starts one shared process on the first request', async () => {
    assert.equal(lab.running, false);
    assert.equal(children.length, 0);
    const pids = await Promise.all([1, 2, 3].map(() => lab.request({ method: 'open', lab: 'progresses' })));
    assert.equal(new Set(pids).size, 1);
    assert.equal(children.length, 1);
  });

  it('forwards progress, view updates and log lines', async () => {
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

  it('resolves with undefined when a request has no result', async () => {
    assert.equal(await lab.request({ method: 'open', lab: 'obeys' }), undefined);
  });

  it("rejects with the lab process's error", async () => {
    await assert.rejects(lab.request({ method: 'open', lab: 'refuses' }), (error) => {
      assert.ok(error instanceof HumanError);
      assert.deepEqual([error.code, error.text['zh-cn']], ['no-engine', '没有引擎。']);
      return true;
    });
  });

  it('rejects all pending requests when the process crashes, and restarts it on the next request', async () => {
    const waiting = lab.request({ method: 'open', lab: 'waits' });
    const dying = lab.request({ method: 'open', lab: 'dies' });
    const results = await Promise.allSettled([waiting, dying]);
    assert.deepEqual(
      results.map((r) => r.status === 'rejected' && r.reason.code),
      ['lab-process-died', 'lab-process-died'],
    );
    assert.match(String(results[0]?.status === 'rejected' && results[0].reason.message), /exit code 7/);
    assert.deepEqual(seen.downs, [undefined], 'the rejected requests already report the crash');
    assert.equal(await lab.request({ method: 'open', lab: 'progresses' }), children[1]?.pid);
  });

  it('reports a crash when no request is pending', async () => {
    await lab.request({ method: 'open', lab: 'progresses' });
    children[0]?.kill('SIGKILL');
    await down;
    assert.equal(seen.downs[0]?.code, 'lab-process-died');
    assert.match(String(seen.downs[0]?.message), /SIGKILL/);
  });

  it('cancels a request when its signal is aborted', async () => {
    const abort = new AbortController();
    const waiting = lab.request({ method: 'open', lab: 'waits' }, { signal: abort.signal });
    abort.abort();
    await assert.rejects(waiting, { code: 'cancelled' });
    assert.equal(lab.running, true);
  });

  it('abandons a process that responds to neither a request nor a cancellation', async () => {
    begin({ answer: 50, start: 50, dispose: 3_000, exit: 1_000 });
    await assert.rejects(lab.request({ method: 'abort' }), { code: 'lab-process-silent' });
    assert.equal(lab.running, false);
    assert.equal(children.length, 1);
  });

  it('does not count the time that the process takes to load against the timeout for a response', async () => {
    begin({ answer: 1, start: 180_000, dispose: 3_000, exit: 1_000 });
    assert.equal(await lab.request({ method: 'snapshot' }), 'loaded');
    await assert.rejects(lab.request({ method: 'abort' }), { code: 'lab-process-silent' });
  });

  it('logs and ignores invalid messages', async () => {
    assert.equal(await lab.request({ method: 'open', lab: 'babbles' }), 'still here');
    assert.deepEqual(seen.views, []);
    assert.equal(
      seen.logs.filter((line) => line.startsWith('error: The lab process sent an invalid message')).length,
      2,
    );
  });

  it('rejects pending requests and stops the process when disposed', async () => {
    // Wait for the process to start, which can take longer than the time allowed for disposal.
    await lab.request({ method: 'open', lab: 'debugs' });
    const waiting = assert.rejects(lab.request({ method: 'open', lab: 'waits' }), { code: 'lab-process-died' });
    await lab.dispose();
    await waiting;
    assert.equal(children[0]?.exitCode, 0);
  });

  /** Returns the lines of the editor's file that get a mark if the search reports line 4 of another spelling. */
  async function markedLines(mine: string, reported: string): Promise<number[]> {
    const answer = await lab.request({ method: 'search', client: 'mine', mine, program: reported, seconds: 1 });
    return resultsByLine(mine, readSearchResult(answer).places ?? []).map(({ line }) => line + 1);
  }

  it("reports source lines under the editor's paths on Windows", () =>
    withWindowsPaths(async () => {
      workspace = 'c:\\lab (1)';
      const mine = 'c:\\lab (1)\\练习\\lock.ts';
      assert.deepEqual(await markedLines(mine, 'c:/lab (1)/练习/lock.ts'), [4]);
      assert.deepEqual(await markedLines(mine, 'C:/lab (1)/练习/lock.ts'), [4]);
      assert.deepEqual(await markedLines(mine, 'd:/lab (1)/练习/lock.ts'), []);
    }));

  it("reports source lines under the editor's paths in a workspace that is a symbolic link @posix", async () => {
    const real = await scratch.write('real/lock.ts', '');
    workspace = scratch.path('link');
    await symlink(scratch.path('real'), workspace);
    const mine = scratch.path('link/lock.ts');
    assert.deepEqual(await markedLines(mine, await realpath(real)), [4]);
    assert.deepEqual(await markedLines(mine, mine), [4]);
  });
});
