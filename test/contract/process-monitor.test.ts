/** Tests the process statistics that the operating system reports. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpuWaitTime } from '../../src/engine/processes/process-monitor.ts';

describe('CPU wait time', () => {
  it('distinguishes a starved process from an idle one', async function () {
    this.timeout(20_000);
    assert.equal(cpuWaitTime(undefined), 0);
    if (process.platform !== 'linux') return;
    // Three busy processes share one CPU, so each process spends two thirds of its time waiting.
    const busy = Array.from({ length: 3 }, () =>
      spawn('taskset', ['-c', '0', process.execPath, '-e', 'process.stdout.write("."); for (;;);'], {
        stdio: ['ignore', 'pipe', 'ignore'],
      }),
    );
    const idle = spawn(process.execPath, ['-e', 'process.stdout.write("."); setInterval(() => {}, 1e6)']);
    try {
      await Promise.all([...busy, idle].map(({ stdout }) => once(stdout, 'data')));
      const waited = (): number[] => busy.map(({ pid }) => cpuWaitTime(pid));
      const [began, before, idleBefore] = [performance.now(), waited(), cpuWaitTime(idle.pid)];
      await new Promise((resolve) => setTimeout(resolve, 900));
      const elapsed = performance.now() - began;
      const shares = waited().map((ms, i) => (ms - (before[i] ?? 0)) / elapsed);
      assert.ok(shares.reduce((sum, share) => sum + share, 0) / 3 > 0.5, shares.join(' '));
      assert.ok((cpuWaitTime(idle.pid) - idleBefore) / elapsed < 0.2);
    } finally {
      for (const child of [...busy, idle]) child.kill('SIGKILL');
    }
  });
});
