/** Corrupts the responses and final state of recorded runs, and checks that every model describes the result in full. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { migrateEvents } from '../../../src/common/history/migration/migrate.ts';
import { runModelOf } from '../../../src/common/run-model/run-model.ts';
import { findMismatch, violationOf } from '../../../src/engine/checkers/core/model/check-model.ts';
import { labs } from '../../../src/labs/index.ts';
import { recordingsOf } from '../../support/histories/recordings.ts';

const long = { note: 'x'.repeat(500), rows: Array.from({ length: 100 }, (_, id) => ({ id })) };

describe("a model's verdict", () => {
  for (const lab of labs) {
    it(`has no truncated JSON in ${lab.id}`, () => {
      const { model } = lab.search.workload;
      const [file] = globSync(join(recordingsOf(lab), 'solution', '*.br')).sort();
      const [, ...lines] = brotliDecompressSync(readFileSync(file)).toString().trimEnd().split('\n');
      const run = runModelOf(migrateEvents(lines.map((line) => JSON.parse(line))));
      for (const subject of model.read(run).filter(({ calls }) => calls.length > 0)) {
        assert.ok(!subject.final || model.describeState, 'The model must describe its final state.');
        const calls = subject.calls.slice(0, 12);
        const corrupted = calls.flatMap((call, i) =>
          call.response ? { ...subject, calls: calls.with(i, { ...call, response: { value: long } }) } : [],
        );
        const texts = [...corrupted, { ...subject, calls: [] }].flatMap((one) => {
          const mismatch = findMismatch(model, one);
          return typeof mismatch === 'object' ? violationOf(run, mismatch).sentence : [];
        });
        const operations = calls.map(({ request }) => model.describeOperation(request, subject.id));
        for (const words of [...texts, ...operations].flatMap(Object.values))
          assert.doesNotMatch(words, /…|undefined|NaN|\[object|.{400}/);
      }
    });
  }
});
