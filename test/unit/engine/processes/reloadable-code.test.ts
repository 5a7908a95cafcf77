import assert from 'node:assert/strict';
import { join } from 'node:path';
import { labsFolder } from '../../../../src/common/platform/package-paths.ts';
import { typeScriptStarter } from '../../../../src/course/exercises/task.ts';
import { isReloadable, isReloadableFile } from '../../../../src/engine/processes/reloadable-code.ts';
import { labs } from '../../../../src/labs/index.ts';

describe('the check for reloadable code', () => {
  it('accepts variables, timers, type imports and stateless Node modules', () => {
    const source = `import type { Lock,
        Tools } from './types.ts';
      import { randomUUID } from "node:crypto";
      let count = process.pid; // One for each process. A global one would not do.
      setInterval(() => redis.eval('return 1', 0), 100);`;
    assert.equal(isReloadable(source), true);
  });

  for (const source of [
    "import { next } from './counter.ts'",
    "import './counter.ts'",
    "import type { A } from './a.ts'\nimport Redlock from 'redlock'",
    "export { lock as default } from '../lock.ts'",
    "import { spawn } from 'node:child_process'",
    "await import('./counter.ts')",
    "require ('./counter.ts')",
    '(globalThis as any).count++',
    "global['count'] = 1",
    "process.on('unhandledRejection', ignore)",
    'Promise.prototype.quietly = quietly',
    'setTimeout(renew, 100).unref()',
    'await setTimeout(100, undefined, { ref: false })',
    'AbortSignal.timeout(100)',
  ]) {
    it(`rejects ${JSON.stringify(source)}`, () => assert.equal(isReloadable(source), false));
  }

  it('accepts the starter code of every exercise', () => {
    for (const { exercise } of labs)
      assert.ok(isReloadable(typeScriptStarter(join(labsFolder, exercise.file), labsFolder, 'en')), exercise.file);
  });

  it('rejects a file that is missing', async () => {
    assert.equal(await isReloadableFile(join(labsFolder, 'cap/nothing.ts')), false);
  });

  it('accepts a program, except on Windows', async () => {
    assert.equal(await isReloadableFile(join(labsFolder, 'redis-lock/solution.py')), process.platform !== 'win32');
  });
});
