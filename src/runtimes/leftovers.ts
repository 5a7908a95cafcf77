/**
 * Nothing is left behind. Whatever is begun is noted in a file of this process, a line each, before it matters; notes are
 * appended with one small write that survives our SIGKILL. At the next start {@link sweep} reads the files of owners that
 * are no more and ends what they left.
 */
import { randomBytes } from 'node:crypto';
import { closeSync, mkdirSync, openSync, rmSync, writeSync } from 'node:fs';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import * as v from 'valibot';
import { cacheFolder } from '../cache.ts';
import { HumanError } from '../protocol/errors.ts';
import { startCleanupWatcher } from './cleanup-watcher.ts';
import { removeOwn, sweepContainers } from './container-labels.ts';
import { endServer } from './end-process.ts';
import type { EngineAddress } from './engine-address.ts';
import { killMarked } from './marked-processes.ts';
import type { ProcessIdentity } from './owner.ts';
import { boot, identify, isDead, machine, self } from './owner.ts';

const identity = { pid: v.pipe(v.number(), v.integer(), v.minValue(2)), start: v.string() };
const note = v.variant('note', [
  v.object({ note: v.literal('owner'), ...identity, machine: v.string(), boot: v.string() }),
  v.object({ note: v.literal('process'), ...identity }),
  v.object({ note: v.literal('ended'), pid: v.number() }),
  v.object({ note: v.literal('folder'), path: v.string() }),
  v.object({ note: v.literal('removed'), path: v.string() }),
  v.object({ note: v.literal('marker'), marker: v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/)) }),
  v.object({ note: v.literal('engine'), address: v.string() }),
]);
type Note = v.InferOutput<typeof note>;

/** What an owner has not ended yet. */
interface Holdings {
  readonly processes: Map<number, ProcessIdentity>;
  readonly folders: Set<string>;
  readonly engines: Set<EngineAddress>;
  /** See {@link ownerEnvironment}. */
  marker?: string | undefined;
}

const folderPrefix = 'distributed-lab-';
const markerVariable = 'DISTRIBUTED_LAB_OWNER';
const held: Holdings = { processes: new Map(), folders: new Set(), engines: new Set() };
let file: { readonly path: string; readonly descriptor: number } | undefined;
let isWatched = false;
let stopWatcher: (() => Promise<void>) | undefined;

/** Has leftovers removed as soon as this process dies, rather than at the next start. Call it before starting anything. */
export function cleanUpWhenKilled(): void {
  isWatched = true;
}

function recordsFolder(): string {
  return resolve(cacheFolder(), 'run');
}

function write(line: Note): void {
  if (!file) {
    const folder = recordsFolder();
    mkdirSync(folder, { recursive: true });
    const path = join(folder, `${self.pid}-${self.start}.jsonl`);
    file = { path, descriptor: openSync(path, 'a', 0o600) };
    write({ note: 'owner', ...self, machine, boot });
    if (isWatched) stopWatcher = startCleanupWatcher(path);
  }
  writeSync(file.descriptor, `${JSON.stringify(line)}\n`);
}

/** Notes a process to be ended after us. To be called at once after it is started. About 30 µs. */
export function recordProcess(pid: number): void {
  const process = identify(pid);
  held.processes.set(pid, process);
  write({ note: 'process', ...process });
}

/** Variables that mark a child process, and everything it starts, to be killed after this process. */
export function ownerEnvironment(): Record<string, string> {
  if (held.marker === undefined) {
    const marker = randomBytes(16).toString('hex');
    write({ note: 'marker', marker });
    held.marker = marker;
  }
  return { [markerVariable]: held.marker };
}

async function killMarkedOf({ marker }: Holdings): Promise<number> {
  return marker === undefined ? 0 : killMarked(`${markerVariable}=${marker}`);
}

/** The process has ended. */
export function forgetProcess(pid: number): void {
  if (held.processes.delete(pid)) write({ note: 'ended', pid });
}

/** A new folder for temporary files, noted; mode 0700. */
export async function temporaryFolder(name: string): Promise<string> {
  const path = await mkdtemp(resolve(tmpdir(), `${folderPrefix}${name}-`));
  held.folders.add(path);
  write({ note: 'folder', path });
  return path;
}

/** Removes a folder of {@link temporaryFolder} with all it holds. */
export async function removeFolder(path: string): Promise<void> {
  await removeTree(path);
  if (held.folders.delete(path)) write({ note: 'removed', path });
}

/** Notes that containers are about to be started on this engine. They are told by their labels. */
export function recordEngine(address: EngineAddress): void {
  if (held.engines.has(address)) return;
  held.engines.add(address);
  write({ note: 'engine', address });
}

/** Removes a folder of ours and no other. A server that is being ended may still create a file: then once more. */
async function removeTree(path: string): Promise<void> {
  if (!basename(path).startsWith(folderPrefix)) return;
  await rm(path, { recursive: true, force: true, maxRetries: 5, retryDelay: 50 });
}

/**
 * Ends whatever this process has recorded and not forgotten: processes (SIGKILL), containers with their networks, folders. For the end of the
 * lab process; safe to call at any time and more than once. Takes no longer than about 10 s, even if the engine is silent.
 */
export async function releaseAll(): Promise<void> {
  const { processes, folders, engines } = held;
  const ended = await Promise.allSettled([
    killMarkedOf(held),
    ...[...processes.values()].map((process) => endServer(process)),
    ...[...engines].map((engine) => removeOwn(engine)),
  ]);
  const removed = await Promise.allSettled([...folders].map((path) => removeTree(path)));
  processes.clear();
  folders.clear();
  engines.clear();
  held.marker = undefined;
  if (!file) return;
  closeSync(file.descriptor);
  // What could not be ended stays on record for the next start.
  if ([...ended, ...removed].every(({ status }) => status === 'fulfilled')) rmSync(file.path, { force: true });
  file = undefined;
  await stopWatcher?.();
}

/** What a sweep has ended. */
export interface Swept {
  readonly processes: number;
  readonly folders: number;
  readonly containers: number;
}

/**
 * Ends what owners of this machine that are no more have left. What belongs to a living owner, to another machine, or to
 * nobody we know is never touched. Does not throw for what it cannot end; that stays recorded for the next time.
 * @param records limits the sweep to these files
 */
export async function sweep(log: (line: string) => void = () => {}, records?: readonly string[]): Promise<Swept> {
  const swept = { processes: 0, folders: 0, containers: 0 };
  for (const [path, holdings] of await deadRecords(records)) {
    try {
      swept.processes += await killMarkedOf(holdings);
      for (const process of holdings.processes.values()) if (await endServer(process)) swept.processes += 1;
      for (const folder of holdings.folders) {
        await removeTree(folder);
        swept.folders += 1;
      }
      for (const engine of holdings.engines) swept.containers += await sweepIfThere(engine);
      await rm(path, { force: true });
    } catch (error) {
      log(`Could not sweep ${path}: ${error instanceof Error ? error.message : error}`);
    }
  }
  return swept;
}

/** An engine that is not there is swept when containers are next started on it; there is no use in asking every time. */
async function sweepIfThere(engine: EngineAddress): Promise<number> {
  try {
    return await sweepContainers(engine);
  } catch (error) {
    if (error instanceof HumanError && error.code === 'no-engine') return 0;
    throw error;
  }
}

/** How many owners have left something; for the doctor. */
export async function leftovers(): Promise<number> {
  return (await deadRecords()).length;
}

async function allRecords(): Promise<string[]> {
  const files = await readdir(recordsFolder()).catch(() => [] as string[]);
  return files.filter((name) => name.endsWith('.jsonl')).map((name) => join(recordsFolder(), name));
}

async function deadRecords(records?: readonly string[]): Promise<[path: string, holdings: Holdings][]> {
  const dead: [string, Holdings][] = [];
  for (const path of records ?? (await allRecords())) {
    const notes = parse(await readFile(path, 'utf8').catch(() => ''));
    const owner = notes[0];
    if (owner?.note !== 'owner' || owner.machine !== machine) continue;
    const rebooted = owner.boot !== boot;
    if (!rebooted && !(await isDead(owner))) continue;
    const holdings = holdingsOf(notes);
    // After a restart of the machine the same ids and start times are other processes.
    if (rebooted) holdings.processes.clear();
    dead.push([path, holdings]);
  }
  return dead;
}

/** The notes of a file, without a last line that was cut off. */
function parse(content: string): Note[] {
  return content.split('\n').flatMap((line) => {
    try {
      const parsed = v.safeParse(note, JSON.parse(line));
      return parsed.success ? [parsed.output] : [];
    } catch {
      return [];
    }
  });
}

function holdingsOf(notes: readonly Note[]): Holdings {
  const holdings: Holdings = { processes: new Map(), folders: new Set(), engines: new Set() };
  for (const line of notes) {
    if (line.note === 'process') holdings.processes.set(line.pid, line);
    if (line.note === 'ended') holdings.processes.delete(line.pid);
    if (line.note === 'folder') holdings.folders.add(line.path);
    if (line.note === 'removed') holdings.folders.delete(line.path);
    if (line.note === 'marker') holdings.marker = line.marker;
    if (line.note === 'engine') holdings.engines.add(line.address);
  }
  return holdings;
}
