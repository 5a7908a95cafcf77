/** Runs the messaging labs' extra scenes with code other than their own clients. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { findById } from '../../../src/course/lookup.ts';
import { answersOf, withAnswerFile } from '../../../src/course/verification/sample-answers.ts';
import { labs } from '../../../src/labs/index.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { withLab } from '../../support/labs/with-labs.ts';

const localMessageTable = findById('lab', labs, 'local-message-table');
const reliableMessage = findById('lab', labs, 'reliable-message');

describe('the extra scenes of the messaging labs', function () {
  this.timeout(300_000);

  for (const [lab, scene, violation] of [
    [localMessageTable, 'broker-loses-data', 'missing-effect'],
    [reliableMessage, 'consumer-fails', 'half-done'],
  ] as const) {
    itInFullSuite(`${scene} runs to its end with every correct solution, and does not count against it`, () =>
      withLab(lab, async ({ session, signal }) => {
        for (const { id, file } of answersOf(lab).filter(({ kind }) => kind === 'right')) {
          const { verdict } = await withAnswerFile(lab, file, (mine) =>
            session.runInBackground({ scene, client: 'mine', mine }, signal),
          );
          assert.deepEqual([verdict.name, verdict.expected], [violation, true], `${id}: ${verdict.sentence.en}`);
        }
      }),
    );
  }

  itInFullSuite('consumer-fails detects a producer that refunds for every notice', () =>
    withLab(reliableMessage, async ({ session, signal }) => {
      using folder = mkdtempDisposableSync(join(tmpdir(), 'dlab-refund-'));
      const mine = join(folder.path, 'refunds-twice.ts');
      const handler = `async compensate({ id }: { id: string }) {
        await database.query("UPDATE orders SET status = 'canceled' WHERE id = $1", [id]);
        await database.query('INSERT INTO refund (order_id, amount) SELECT id, amount FROM orders WHERE id = $1', [id]);
      },`;
      const solution = readFileSync(join(labsFolder, reliableMessage.exercise.solution), 'utf8');
      writeFileSync(
        mine,
        solution.replace('async check(', (check) => `${handler}\n${check}`),
      );
      const { verdict } = await session.runInBackground({ scene: 'consumer-fails', client: 'mine', mine }, signal);
      assert.deepEqual([verdict.name, verdict.ids], ['duplicate-effect', ['order-1']], verdict.sentence.en);
      assert.match(verdict.summary?.explanation.en ?? '', /repeated notice/);
    }),
  );
});
