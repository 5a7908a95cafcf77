/** Starting: side by side, one after the other, and given up half way. */
import assert from 'node:assert/strict';
import { readlinkSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ServerKind } from '../../src/protocol/server-kinds.ts';
import { commonKinds } from '../../src/protocol/server-kinds.ts';
import { releaseAll } from '../../src/runtimes/cleanup/sweep.ts';
import type { ServerNode } from '../../src/runtimes/runtime.ts';
import { adminOf } from '../../src/servers/registry.ts';
import type { TestRuntime } from '../contract/support/runtimes.ts';
import { containersRuntime, processesRuntime, startOptions, uniqueId } from '../contract/support/runtimes.ts';
import { foldersOf } from '../contract/support/system-probes.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { processes, untilNone } from '../support/processes.ts';

const places: Record<string, () => TestRuntime> = { processes: processesRuntime, containers: containersRuntime };
const reason = new Error('the person has changed their mind');

/** Processes of this test that name the id on their command line or work in its folder. */
function processesOf(id: string): string[] {
  return processes().flatMap(({ pid, command }) =>
    command.includes(id) || folderOf(pid).includes(id) ? [`${pid} ${command}`] : [],
  );
}

/** Where a process works. */
function folderOf(pid: number): string {
  try {
    return readlinkSync(`/proc/${pid}/cwd`);
  } catch {
    // It has ended, or is somebody else's.
    return '';
  }
}

after(() => releaseAll());

for (const [name, make] of Object.entries(places)) {
  describe(`starting on ${name}`, function () {
    this.timeout(120_000);
    let place: TestRuntime;
    beforeEach(() => {
      place = make();
    });
    afterEach(() => place.close());

    it('brings up all three side by side, and two of a kind', async () => {
      const kinds = [...commonKinds, 'redis' as const];
      const nodes = await Promise.all(kinds.map((kind) => place.runtime.start(uniqueId(kind), kind, startOptions())));
      const ports = new Set(nodes.map(({ endpoint }) => endpoint.port));
      assert.equal(ports.size, 4);
      const passwords = new Set(nodes.flatMap(({ endpoint }) => endpoint.password ?? []));
      assert.equal(passwords.size, 3);
      for (const node of nodes) await adminOf(node.kind).ready(node.endpoint, AbortSignal.timeout(5000));
      await place.close();
      assert.deepEqual(
        nodes.flatMap(({ id }) => foldersOf(id)),
        [],
      );
      await untilNone(`of ${name}`, 2000, () => place.left());
    });

    // Containers of all kinds are given up in the same way; processes are not.
    for (const kind of name === 'containers' && !isFullSuite ? (['postgres'] as const) : commonKinds) {
      it(`leaves nothing when it is given up at once: ${kind}`, async () => {
        const id = uniqueId(kind);
        const options = startOptions({ signal: AbortSignal.abort(reason) });
        await assert.rejects(place.runtime.start(id, kind, options), reason);
        await nothingLeft(id);
      });

      it(`leaves nothing when it is given up as it begins: ${kind}`, async () => {
        const id = uniqueId(kind);
        const abort = new AbortController();
        const started = place.runtime.start(id, kind, startOptions({ signal: abort.signal }));
        started.catch(() => {});
        await nextTurn();
        abort.abort(reason);
        await assert.rejects(started, reason);
        await nothingLeft(id);
      });

      it(`leaves nothing when it is given up while it runs: ${kind}`, async () => {
        const id = uniqueId(kind);
        await interrupted(id, kind, reason, (abort) => abort.abort(reason));
        await nothingLeft(id);
      });

      it(`leaves nothing when the runtime is closed while it starts: ${kind}`, async () => {
        const id = uniqueId(kind);
        await interrupted(id, kind, /closed/, async () => {
          const closing = place.close();
          place = make();
          await closing;
        });
        await nothingLeft(id);
      });
    }

    /**
     * Interrupts a start while the server's process or container is there. A server that was faster is stopped, and the
     * next one started, until one is caught.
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
        const started = place.runtime.start(id, kind, startOptions({ signal: abort.signal })).then((ready) => {
          node = ready;
        });
        // A start that fails by itself says why.
        await Promise.race([untilSomething(id), started.then(() => untilSomething(id))]);
        if (node === undefined) {
          const refused = assert.rejects(started, expected);
          refused.catch(() => {});
          await interrupt(abort);
          if (node === undefined) return refused;
        }
        await (node as ServerNode).stop();
      }
      assert.fail(`${kind} was always faster`);
    }

    /** Waits until the server's process or container is there. */
    async function untilSomething(id: string): Promise<void> {
      // An engine that was never used before takes its time.
      const limit = AbortSignal.timeout(60_000);
      while (processesOf(id).length === 0 && (await place.left()).length === 0) {
        limit.throwIfAborted();
        await nextTurn();
      }
    }

    async function nothingLeft(id: string): Promise<void> {
      assert.deepEqual(foldersOf(id), []);
      assert.deepEqual(processesOf(id), []);
      await untilNone(`of ${id}`, 2000, () => place.left());
    }
  });
}
