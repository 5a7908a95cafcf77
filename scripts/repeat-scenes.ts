/**
 * Runs every scene repeatedly with every client and counts the outcomes. By default, both the process runtime and the
 * container runtime are tested. Runs are never retried. The script exits with code 1 if any verdict is unexpected.
 * Usage: npm run test:repeat -- <lab> <times> [runtime…]
 */
import type { SessionContext } from '../src/cli/with-lab-session.ts';
import type { Lab } from '../src/course/lab.ts';
import { labs } from '../src/labs/index.ts';
import { withLab } from '../test/support/labs/with-labs.ts';
import { exitWithUsage } from './usage.ts';

const [id, count, ...named] = process.argv.slice(2);
const lab = labs.find((known) => known.id === id);
const times = Number(count);
if (!lab || !Number.isInteger(times) || times < 1) exitWithUsage('test:repeat -- <lab> <times> [runtime…]', labs);

async function repeat({ session, signal, runtime }: SessionContext, { scenes, clients }: Lab): Promise<void> {
  for (const scene of scenes) {
    for (const client of clients) {
      const outcomes = new Map<string, number>();
      for (let i = 0; i < times; i++) {
        const { verdict, file } = await session.run({ scene: scene.id, client: client.id }, signal);
        signal.throwIfAborted();
        outcomes.set(verdict.outcome, (outcomes.get(verdict.outcome) ?? 0) + 1);
        if (verdict.expected) continue;
        process.exitCode = 1;
        console.log(`  Unexpected verdict: ${verdict.sentence.en} ${verdict.cause?.en ?? ''} ${file}`);
      }
      const counts = [...outcomes].map(([outcome, n]) => `${outcome} ${n}/${times}`).join(', ');
      console.log(`${runtime().padEnd(11)} ${scene.id.padEnd(20)} ${client.id.padEnd(10)} ${counts}`);
    }
  }
}

for (const runtime of named.length > 0 ? named : ['processes', 'containers']) {
  await withLab(lab, (bench) => repeat(bench, lab), runtime);
}
