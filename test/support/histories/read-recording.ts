/** Reads the recorded histories in test/fixtures/labs/. */

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { migrate } from '../../../src/common/history/migration/migrate.ts';
import { labFixturesFolder } from '../../../src/common/platform/package-paths.ts';
import type { History, HistoryEvent, RunHeader } from '../../../src/common/protocol/history.ts';

/** Returns the names of all recorded runs of built-in clients, such as 'saga/naive/late-refusal'. */
export function recordedNames(): string[] {
  const files = globSync('*/recorded/*/*.jsonl.br', { cwd: labFixturesFolder }).map((file) =>
    file.replaceAll('\\', '/'),
  );
  return files.map((file) => file.replace('/recorded/', '/').replace('.jsonl.br', '')).sort();
}

export function recorded(name: string): History {
  // Recordings are validated when they are saved.
  const lines = brotliDecompressSync(
    readFileSync(join(labFixturesFolder, `${name.replace('/', '/recorded/')}.jsonl.br`)),
  )
    .toString()
    .trimEnd()
    .split('\n');
  const [header, ...events] = lines.map((line) => JSON.parse(line)) as [RunHeader, ...HistoryEvent[]];
  return migrate({ header, events: events.sort((a, b) => a.time - b.time || a.index - b.index) });
}
