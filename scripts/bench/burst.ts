/**
 * Compares Break My Service with bursts of simultaneous requests, on each scenario of the buggy samples.
 * Usage: `npm run bench:burst -- [--sample <name>] [--scenario <name>] [--trials <n>] [--seconds <n>] [<built checkout>…]`
 * Without `--trials`, each scenario gets one trial, or three if a burst breaks it, and none starts after four minutes.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { type App, readApp } from '../../src/break-my-service/setup/service-file/read.ts';
import { sampleServices } from '../../src/extension/app/samples.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { root } from '../setup/project-paths.ts';
import { copySampleService } from '../setup/sample-workspace.ts';
import { searchWithCli, type Trial } from './burst/cli-search.ts';
import { Peer, type Shape, shapes } from './burst/peer.ts';
import { digits, median, printTable, timed } from './statistics.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    sample: { type: 'string', multiple: true },
    scenario: { type: 'string', multiple: true },
    trials: { type: 'string' },
    /** The time limit of a trial's bursts. */
    seconds: { type: 'string', default: '1.5' },
  },
});
const checkouts = positionals.length > 0 ? positionals.map((one) => resolve(one)) : [root];
const [trials, seconds] = [Number(values.trials ?? 3), Number(values.seconds)];
if (!(trials >= 1 && seconds > 0)) throw new Error('--trials and --seconds must be positive numbers.');
const defaultLimit = 240_000;

interface Row {
  readonly sample: string;
  readonly folder: string;
  readonly scenario: string;
  /** The shapes of bursts that violate an invariant of the fixed version. They do not run on the buggy one. */
  readonly alarms: Shape[];
  /** The trials of the burst, and then those of each checkout. */
  readonly sides: Trial[][];
  /** The duration of the latest trial of all sides, in milliseconds. */
  cost: number;
}

/** Checks the bursts against the fixed version. This also installs and builds the sample before any trial. */
async function rowsOf(sample: string, folder: string): Promise<Row[]> {
  copySampleService(sample, folder);
  const fixed = await readApp(folder, 'fixed.app.json');
  const rows = Object.keys(fixed.config.scenarios)
    .filter((scenario) => values.scenario?.includes(scenario) ?? true)
    .map(
      (scenario): Row => ({ sample, folder, scenario, alarms: [], sides: [[], ...checkouts.map(() => [])], cost: 0 }),
    );
  if (rows.length === 0) return [];
  await Peer.run(fixed, async (peer) => {
    for (const { scenario, alarms } of rows)
      for (const shape of shapes) if (await peer.find(scenario, [shape], seconds / shapes.length)) alarms.push(shape);
  });
  return rows;
}

function burstTrial(app: App, { scenario, alarms }: Row): Promise<Trial> {
  return Peer.run(app, async (peer, began) => {
    const ready = performance.now() - began;
    const allowed = shapes.filter((shape) => !alarms.includes(shape));
    const hit = await peer.find(scenario, allowed, seconds);
    if (!hit) return { ready, found: 'nothing' };
    const isSerial = await peer.burst(scenario, hit.shape, true);
    return { ready, first: hit.at - began, found: `${hit.invariant} (${isSerial ? 'repeated request' : 'race'})` };
  });
}

const nameOf = (side: number): string => (side === 0 ? 'burst' : `search ${side}`);

/** Each round starts with another side. */
async function runTrial(row: Row, round: number): Promise<void> {
  const app = await readApp(row.folder, 'buggy.app.json');
  for (const i of row.sides.keys()) {
    const side = (i + round) % row.sides.length;
    const checkout = checkouts[side - 1];
    const trial = await (checkout ? searchWithCli(checkout, row.folder, row.scenario) : burstTrial(app, row));
    row.sides[side]?.push(trial);
    const times = [trial.ready, trial.first, trial.confirmed].map((ms = Number.NaN) => digits(ms / 1000, 2));
    process.stderr.write(`${row.sample}: ${row.scenario}, ${nameOf(side)}: ${times.join(' ')} ${trial.found}\n`);
  }
}

/** Returns the median in seconds. A trial that found nothing counts as infinitely slow. */
const medianOf = (side: readonly Trial[], field: 'first' | 'confirmed', withStartup = true): number =>
  median(side.map((one) => ((one[field] ?? Number.POSITIVE_INFINITY) - (withStartup ? 0 : one.ready)) / 1000));

function cellsOf({ sample, scenario, sides }: Row): string[][] {
  const burst = medianOf(sides[0] ?? [], 'first');
  return sides.map((side, i) => {
    const hits = side.filter(({ first }) => first !== undefined);
    const times = (['first', 'confirmed'] as const).flatMap((one) => [medianOf(side, one), medianOf(side, one, false)]);
    return [
      i === 0 ? `${sample}: ${scenario}` : '',
      nameOf(i),
      `${hits.length}/${side.length}`,
      ...times.map((one) => digits(one, 2)),
      i > 0 && Number.isFinite(burst) ? digits(medianOf(side, 'first') / burst, 1) : '',
      [...new Set(hits.map(({ found }) => found))].join('; ') ||
        (side.length > 0 ? 'nothing' : 'not run; use --trials'),
    ];
  });
}

function report(rows: readonly Row[]): void {
  const alarms = rows.flatMap(({ sample, scenario, alarms }) =>
    alarms.map(({ name }) => `${sample}: ${scenario} (${name})`),
  );
  const lines = [
    `Median seconds to the first and to the confirmed finding, with startup and without it ("net").`,
    `The bursts take turns for ${seconds} s: ${shapes.map(({ name }) => name).join(', ')}.`,
    `Alarms of bursts on the fixed versions, which are left out below: ${alarms.join('; ') || 'none'}.`,
    ...checkouts.map((checkout, i) => `Search ${i + 1}: ${checkout}`),
  ];
  process.stdout.write(`${lines.join('\n')}\n`);
  const heads = ['scenario', 'side', 'found', 'first', 'net', 'confirmed', 'net', 'first to burst', 'violation'];
  printTable(heads, rows.flatMap(cellsOf));
}

const scratch = await mkdtemp(join(tmpdir(), 'burst-'));
try {
  const rows: Row[] = [];
  for (const { folder: sample } of sampleServices)
    if (values.sample?.includes(sample) ?? true) rows.push(...(await rowsOf(sample, join(scratch, sample))));
  if (rows.length === 0) throw new Error('No scenario matches --sample and --scenario.');
  for (let round = 0; round < trials; round++) {
    for (const row of rows) {
      const isWorthwhile = round === 0 || row.sides[0]?.some(({ first }) => first);
      const fits = performance.now() + row.cost < defaultLimit;
      if (values.trials || (isWorthwhile && fits)) row.cost = await timed(() => runTrial(row, round));
    }
  }
  report(rows);
} finally {
  await releaseAll();
  await rm(scratch, { recursive: true, force: true });
}
