/** Measures the Inspector: `npm run bench:inspector -- [part…]`. */
import { exitWithUsage } from '../usage.ts';

const parts = ['throughput', 'memory', 'attach', 'queue', 'latency'];
const chosen = process.argv.length > 2 ? process.argv.slice(2) : parts;

if (!chosen.every((part) => parts.includes(part))) exitWithUsage(`bench:inspector -- [${parts.join('] [')}]`);
for (const part of chosen) {
  const { run }: { run(): Promise<void> } = await import(`./inspector/${part}.ts`);
  console.log(`\n${part}`);
  await run();
}
