/** Tests that the order of fault cases exposes a release with separate GET and DEL commands early. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { redisLock } from '../../src/labs/redis-lock/lab.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { withLab } from '../support/labs/with-labs.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { runSearch } from '../support/search/search-runs.ts';

/** The call of the release script in each solution, and its replacement. */
const edits: Record<string, readonly [RegExp, string]> = {
  '.ts': [/await redis\.eval\([^)]*\)/, '(await redis.get(key)) === token ? await redis.del(key) : 0'],
  '.java': [/\(Long\) client\.eval\(.*\)/, 'token.equals(client.get(key)) ? client.del(key) : 0'],
  '.py': [/client\.eval\(.*\)/, 'client.get(key) == token and client.delete(key)'],
  '.go': [
    /must\(client\.Eval\(.*\)/,
    'int64(0)\nif client.Get(ctx, key).Val() == token {\ndeleted = client.Del(ctx, key).Val()\n}',
  ],
};

describe('a release with GET and then DEL', function () {
  this.timeout(300_000);
  const folder = scratchFolder();

  for (const [extension, [atomic, racy]] of Object.entries(edits)) {
    const isTypeScript = extension === '.ts';
    (isTypeScript ? it : itInFullSuite)(`is found within 10 runs in a ${extension} file`, async () => {
      const solution = readFileSync(join(labsFolder, redisLock.id, `solution${extension}`), 'utf8');
      assert.match(solution, atomic);
      const file = folder.path(`lock${extension}`);
      writeFileSync(file, solution.replace(atomic, racy));
      const limits = { seconds: 3600, seed: 1, extent: 'brief', maxRuns: 10 } as const;
      const { result, lines } = await withLab(redisLock, (open) =>
        runSearch(open, redisLock, { id: extension, kind: 'wrong', file }, limits),
      );
      assert.ok(result.found, lines.join('\n'));
      assert.match(result.shrunk[0]?.en ?? '', /freezes after GET in release/);
    });
  }
});
