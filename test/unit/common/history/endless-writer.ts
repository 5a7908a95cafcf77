/** Writes events to the given file as fast as possible, until it is killed or reaches the optional event limit. */
import { HistoryWriter } from '../../../../src/common/history/write.ts';
import type { RunHeader } from '../../../../src/common/protocol/history.ts';

const header: RunHeader = {
  type: 'run',
  format: 1,
  run: 'endless',
  lab: 'redis-lock',
  scene: 'crash',
  client: 'naive',
  runtime: 'processes',
  startedAt: new Date().toISOString(),
  processes: ['A'],
  services: [],
};

const [path = '', limit = 'Infinity'] = process.argv.slice(2);
const writer = await HistoryWriter.create(path, header);
for (let index = 0; index < Number(limit); index++) {
  writer.append({ type: 'log', index, time: index, of: 'A', text: '锁'.repeat(20) });
  // Report progress, and yield to the event loop so that the writer can flush.
  if (index % 1_000 === 0)
    await new Promise<void>((done) => void process.stdout.write(`${index}\n`, () => setImmediate(done)));
}
await writer.close().catch((error: Error & { code: string }) => process.stdout.write(`${error.code}\n`));
