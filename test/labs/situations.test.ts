/** The situations and the races of searches by themselves, on real servers: no place is struck. */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sourceOf } from '../../src/authoring/answers.ts';
import { labs } from '../../src/labs/index.ts';
import { labsFolder } from '../../src/paths.ts';
import { mine } from '../../src/protocol/catalogue.ts';
import { testLaboratory } from '../support/laboratory.ts';

const never = new AbortController().signal;

const cases = [
  { id: 'saga', answer: 'recovers-only-one', most: 2, found: /^coordinator dies in the midst of two orders/ },
  { id: 'two-phase-commit', answer: 'last-decision-wins', most: 72, found: /in this order: .*standby INSERT/ },
];

describe('what no single fault brings about', function () {
  this.timeout(400_000);

  for (const { id, answer, most, found } of cases) {
    it(`breaks ${answer} of ${id}, and is told`, async () => {
      const lab = labs.find((one) => one.id === id);
      assert.ok(lab?.search);
      const search = { ...lab.search, faults: [], trials: { visited: [], each: [] }, play: async () => {} };
      const folder = await mkdtemp(join(tmpdir(), 'dlab-situations-'));
      const file = join(folder, `${id}.ts`);
      await writeFile(file, sourceOf(lab, join(labsFolder, id, 'answers', 'searched', `${answer}.diff`)));
      const laboratory = await testLaboratory([{ ...lab, search }], { runtime: 'processes', historyFolder: folder });
      try {
        await laboratory.open(id, never, () => {});
        const result = await laboratory.search(
          { client: mine, mine: file },
          { seconds: 200, seed: 1, most },
          never,
          () => {},
        );
        assert.ok(result.found);
        assert.equal(result.verdict.outcome, 'violated');
        assert.match(result.shrunk[0]?.en ?? '', found);
      } finally {
        await laboratory.close();
        await rm(folder, { recursive: true });
      }
    });
  }
});
