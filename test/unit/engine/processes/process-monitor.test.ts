/** What the system tells of a process from outside. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpuWaitTime } from '../../../../src/engine/processes/process-monitor.ts';

describe('a process that has no processor', () => {
  it('is told from one that stands still by itself', async function () {
    this.timeout(20_000);
    assert.equal(cpuWaitTime(undefined), 0);
    if (process.platform !== 'linux') return;
    // Three that never rest share one processor, so each waits for two thirds of the time.
    const busy = Array.from({ length: 3 }, () =>
      spawn('taskset', ['-c', '0', process.execPath, '-e', 'process.stdout.write("."); for (;;);'], {
        stdio: ['ignore', 'pipe', 'ignore'],
      }),
    );
    const idle = spawn(process.execPath, ['-e', 'process.stdout.write("."); setInterval(() => {}, 1e6)']);
    try {
      await Promise.all([...busy, idle].map(({ stdout }) => once(stdout, 'data')));
      const waited = (): number[] => busy.map(({ pid }) => cpuWaitTime(pid));
      const [began, before, rested] = [performance.now(), waited(), cpuWaitTime(idle.pid)];
      await new Promise((resolve) => setTimeout(resolve, 900));
      const passed = performance.now() - began;
      const shares = waited().map((ms, i) => (ms - (before[i] ?? 0)) / passed);
      assert.ok(shares.reduce((sum, share) => sum + share, 0) / 3 > 0.5, shares.join(' '));
      assert.ok((cpuWaitTime(idle.pid) - rested) / passed < 0.2);
    } finally {
      for (const one of [...busy, idle]) one.kill('SIGKILL');
    }
  });
});
