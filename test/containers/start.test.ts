/** Tests parallel and interrupted server startup. */
import assert from 'node:assert/strict';
import { readlinkSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ServerKind } from '../../src/common/servers/server-kinds.ts';
import { commonKinds } from '../../src/common/servers/server-kinds.ts';
import { adminOf } from '../../src/servers/registry.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import type { ServerNode } from '../../src/servers/runtimes/runtime.ts';
import type { TestRuntime } from '../contract/support/runtimes.ts';
import { containersRuntime, processesRuntime, startOptions, uniqueId } from '../contract/support/runtimes.ts';
import { foldersOf } from '../contract/support/system-probes.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { processes, untilNone } from '../support/processes.ts';

const runtimes: Record<string, () => TestRuntime> = { processes: processesRuntime, containers: containersRuntime };
const reason = new Error('canceled by the user');

/** Returns the processes whose command line or working directory contains the ID. */
function processesOf(id: string): string[] {
  return processes().flatMap(({ pid, command }) =>
    command.includes(id) || folderOf(pid).includes(id) ? [`${pid} ${command}`] : [],
  );
}

/** Returns a process's working directory. */
function folderOf(pid: number): string {
  try {
    return readlinkSync(`/proc/${pid}/cwd`);
  } catch {
    // The process has exited or belongs to another user.
    return '';
  }
}

after(() => releaseAll());

for (const [name, make] of Object.entries(runtimes)) {
  describe(`server startup on the ${name} runtime`, function () {
    this.timeout(120_000);
    let testRuntime: TestRuntime;
    beforeEach(() => {
      testRuntime = make();
    });
    afterEach(() => testRuntime.close());

    it('starts all three common server types and a second Redis in parallel', async () => {
      const kinds = [...commonKinds, 'redis' as const];
      const nodes = await Promise.all(
        kinds.map((kind) => testRuntime.runtime.start(uniqueId(kind), kind, startOptions())),
      );
      const ports = new Set(nodes.map(({ endpoint }) => endpoint.port));
      assert.equal(ports.size, 4);
      const passwords = new Set(nodes.flatMap(({ endpoint }) => endpoint.password ?? []));
      assert.equal(passwords.size, 3);
      for (const node of nodes) await adminOf(node.kind).ready(node.endpoint, AbortSignal.timeout(5000));
      await testRuntime.close();
      assert.deepEqual(
        nodes.flatMap(({ id }) => foldersOf(id)),
        [],
      );
      await untilNone(`leftover resources of the ${name} runtime`, 2000, () => testRuntime.left());
    });

    // In containers, cancellation works the same way for every server type, so testing one type is enough. With local
    // processes, each server type is canceled differently.
    for (const kind of name === 'containers' && !isFullSuite ? (['postgres'] as const) : commonKinds) {
      it(`leaves nothing behind when canceled in advance: ${kind}`, async () => {
        const id = uniqueId(kind);
        const options = startOptions({ signal: AbortSignal.abort(reason) });
        await assert.rejects(testRuntime.runtime.start(id, kind, options), reason);
        await nothingLeft(id);
      });

      it(`leaves nothing behind when canceled just after it begins: ${kind}`, async () => {
        const id = uniqueId(kind);
        const abort = new AbortController();
        const started = testRuntime.runtime.start(id, kind, startOptions({ signal: abort.signal }));
        started.catch(() => {});
        await nextTurn();
        abort.abort(reason);
        await assert.rejects(started, reason);
        await nothingLeft(id);
      });

      it(`leaves nothing behind when canceled after the server has launched: ${kind}`, async () => {
        const id = uniqueId(kind);
        await interrupted(id, kind, reason, (abort) => abort.abort(reason));
        await nothingLeft(id);
      });

      it(`leaves nothing behind when the runtime is closed midway: ${kind}`, async () => {
        const id = uniqueId(kind);
        await interrupted(id, kind, /closed/, async () => {
          const closing = testRuntime.close();
          testRuntime = make();
          await closing;
        });
        await nothingLeft(id);
      });
    }

    /**
     * Interrupts a server's startup as soon as its process or container exists. If the server becomes ready before it
     * can be interrupted, this function stops the server and tries again.
     */
    async function interrupted(
      id: string,
      kind: ServerKind,
      expected: Error | RegExp,
      interrupt: (abort: AbortController) => void | Promise<void>,
    ): Promise<void> {
      for (let left = 50; left > 0; left -= 1) {
        const abort = new AbortController();
        let node: ServerNode | undefined;
        const started = testRuntime.runtime.start(id, kind, startOptions({ signal: abort.signal })).then((ready) => {
          node = ready;
        });
        // Include `started` so that a startup failure surfaces with its own error.
        await Promise.race([untilLaunched(id), started.then(() => untilLaunched(id))]);
        if (node === undefined) {
          const refused = assert.rejects(started, expected);
          refused.catch(() => {});
          await interrupt(abort);
          if (node === undefined) return refused;
        }
        await (node as ServerNode).stop();
      }
      assert.fail(`${kind} always became ready before it could be interrupted`);
    }

    /** Waits until the server's process or container exists. */
    async function untilLaunched(id: string): Promise<void> {
      // A container engine is slow on first use.
      const limit = AbortSignal.timeout(60_000);
      while (processesOf(id).length === 0 && (await testRuntime.left()).length === 0) {
        limit.throwIfAborted();
        await nextTurn();
      }
    }

    async function nothingLeft(id: string): Promise<void> {
      assert.deepEqual(foldersOf(id), []);
      assert.deepEqual(processesOf(id), []);
      await untilNone(`leftover resources of ${id}`, 2000, () => testRuntime.left());
    }
  });
}
