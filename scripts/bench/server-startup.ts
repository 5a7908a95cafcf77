/**
 * Measures how long lab servers take to become ready, and their memory use at that point. Reports the median of three
 * rounds, by default on every available runtime.
 * Usage: npm run bench:start [containers|processes]…
 */
import { execFileSync } from 'node:child_process';
import { parseSettings, type RuntimeKind, type Settings } from '../../src/common/protocol/settings.ts';
import { allKinds, commonKinds, type ServerKind } from '../../src/common/servers/server-kinds.ts';
import { labs } from '../../src/labs/index.ts';
import { chooseRuntime } from '../../src/servers/runtimes/choose-runtime.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { standInImages } from '../../test/support/servers/images.ts';
import { digits, median, printTable } from './statistics.ts';

const rounds = 3;
const options = { signal: new AbortController().signal, progress: () => {}, log: () => {} };

/**
 * Returns the IDs of the servers to start. For a server type that always runs as a cluster, returns every member of the
 * cluster. For other types, returns a single ID.
 */
function membersOf(kind: ServerKind): string[] {
  const used = labs.flatMap(({ services }) => services).filter((service) => service.kind === kind);
  return used.every(({ group }) => group) ? [...new Set(used.map(({ id }) => id))] : [kind];
}

/** Returns the total resident memory of this process's children, in MB. */
function resident(): number {
  const rows = execFileSync('ps', ['-A', '-o', 'ppid=,rss=,comm='], { encoding: 'utf8' }).split('\n');
  const own = rows
    .map((row) => row.trim().split(/ +/))
    .filter(([parent, , name]) => Number(parent) === process.pid && name !== 'ps');
  return own.reduce((sum, [, kilobytes]) => sum + Number(kilobytes) / 1024, 0);
}

/** Starts the servers and measures the time until all of them are ready. */
async function timeStart(settings: Settings, kinds: readonly ServerKind[]): Promise<{ ms: number; megabytes: number }> {
  const runtime = await chooseRuntime(settings, { window: 'bench' });
  try {
    const began = performance.now();
    const starts = kinds.flatMap((kind) =>
      membersOf(kind).map((id, _, all) =>
        runtime.start(id, kind, { ...options, group: all.length > 1 ? all : undefined }),
      ),
    );
    await Promise.all(starts);
    return { ms: performance.now() - began, megabytes: resident() };
  } finally {
    await runtime.close();
  }
}

/** Benchmarks one runtime. The server combinations alternate so that other load on the machine affects them equally. */
async function bench(runtime: RuntimeKind): Promise<void> {
  const settings = parseSettings({ runtime, images: standInImages });
  const labKinds = allKinds.filter((kind) => membersOf(kind).length > 0);
  const cases = [...labKinds.map((kind) => [kind]), commonKinds];
  // Discard the first measurement, because it includes initializing data, downloading JARs and loading libraries.
  await timeStart(settings, labKinds);
  const results = cases.map(() => [] as Awaited<ReturnType<typeof timeStart>>[]);
  for (let round = 0; round < rounds; round += 1) {
    for (const [i, kinds] of cases.entries()) results[i]?.push(await timeStart(settings, kinds));
  }
  const rows = cases.map((kinds, i) => {
    const of = (figure: 'ms' | 'megabytes'): string => digits(median((results[i] ?? []).map((one) => one[figure])), 0);
    return [kinds.flatMap(membersOf).join(' '), of('ms'), runtime === 'processes' ? of('megabytes') : ''];
  });
  printTable([runtime, 'ms', 'MB'], rows);
}

const requested = process.argv.slice(2) as RuntimeKind[];
for (const runtime of requested.length > 0 ? requested : (['processes', 'containers'] as const)) {
  try {
    await bench(runtime);
  } catch (error) {
    console.log(`\n${runtime}\n  ${error instanceof Error ? error.message : error}`);
  }
}
await releaseAll();
