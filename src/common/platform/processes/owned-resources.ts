/**
 * Records the processes, folders and container engines that this process uses, so that they can be cleaned up after a crash.
 * Each entry is appended to the process's record file in one small write, which survives SIGKILL.
 */

import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, mkdirSync, openSync, rmSync, writeSync } from 'node:fs';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import * as v from 'valibot';
import { cacheFolder } from '../files/cache-folder.ts';
import { killMarked } from './marked-processes.ts';
import { boot, identify, isDead, machine, type ProcessIdentity, self } from './process-identity.ts';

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

/** The resources that a process has not released yet. */
interface OwnedResources {
  readonly processes: Map<number, ProcessIdentity>;
  readonly folders: Set<string>;
  readonly engines: Set<string>;
  /** See {@link ownerEnvironment}. */
  marker?: string | undefined;
}

const folderPrefix = 'distributed-lab-';
const markerVariable = 'DISTRIBUTED_LAB_OWNER';
export const ownedResources: OwnedResources = { processes: new Map(), folders: new Set(), engines: new Set() };
let file: { readonly path: string; readonly descriptor: number } | undefined;
let startWatcher: ((record: string) => () => Promise<void>) | undefined;
let stopWatcher: (() => Promise<void>) | undefined;

/**
 * Registers a callback that starts a watcher when the record file is created. The callback returns a function that
 * stops the watcher.
 */
export function watchRecordWith(start: typeof startWatcher): void {
  startWatcher = start;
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
    stopWatcher = startWatcher?.(path);
  }
  writeSync(file.descriptor, `${JSON.stringify(line)}\n`);
}

/** Records a child process for cleanup. Call it immediately after starting the child. */
export function recordProcess(pid: number): void {
  const process = identify(pid);
  ownedResources.processes.set(pid, process);
  write({ note: 'process', ...process });
}

/** Records a child until it exits. */
export function recordChild(child: ChildProcess): void {
  const { pid } = child;
  if (pid === undefined) return;
  recordProcess(pid);
  child.once('exit', () => forgetProcess(pid));
}

/**
 * Returns environment variables that mark a child process and its descendants, so that they are killed when this
 * process exits.
 */
export function ownerEnvironment(): Record<string, string> {
  if (ownedResources.marker === undefined) {
    const marker = randomBytes(16).toString('hex');
    write({ note: 'marker', marker });
    ownedResources.marker = marker;
  }
  return { [markerVariable]: ownedResources.marker };
}

export async function killMarkedOf({ marker }: OwnedResources): Promise<number> {
  return marker === undefined ? 0 : killMarked(`${markerVariable}=${marker}`);
}

/** Records that a child process has exited. */
export function forgetProcess(pid: number): void {
  if (ownedResources.processes.delete(pid)) write({ note: 'ended', pid });
}

/** Creates and records a temporary folder with mode 0700. */
export async function temporaryFolder(name: string): Promise<string> {
  const path = await mkdtemp(resolve(tmpdir(), `${folderPrefix}${name}-`));
  ownedResources.folders.add(path);
  write({ note: 'folder', path });
  return path;
}

/** Recursively removes a folder created by {@link temporaryFolder}. */
export async function removeFolder(path: string): Promise<void> {
  await removeTree(path);
  if (ownedResources.folders.delete(path)) write({ note: 'removed', path });
  // The extension host owns only folders. Its record would otherwise outlive it, and count as a leftover.
  const { processes, folders, engines, marker } = ownedResources;
  if (processes.size + folders.size + engines.size === 0 && !marker) await closeRecord(true);
}

/**
 * Records a container engine's address before any containers are started on it. Individual containers are not recorded,
 * because cleanup finds them by label.
 */
export function recordEngine(address: string): void {
  if (ownedResources.engines.has(address)) return;
  ownedResources.engines.add(address);
  write({ note: 'engine', address });
}

/**
 * Removes a folder only if its name starts with {@link folderPrefix}. Retries, because an exiting server may still
 * create files.
 */
export async function removeTree(path: string): Promise<void> {
  if (!basename(path).startsWith(folderPrefix)) return;
  await rm(path, { recursive: true, force: true, maxRetries: 5, retryDelay: 50 });
}

/**
 * Stops tracking all resources. If some resources were not released, the record file is kept so that they can be
 * cleaned up at the next startup.
 */
export async function closeRecord(allReleased: boolean): Promise<void> {
  for (const resources of [ownedResources.processes, ownedResources.folders, ownedResources.engines]) resources.clear();
  ownedResources.marker = undefined;
  if (!file) return;
  closeSync(file.descriptor);
  if (allReleased) rmSync(file.path, { force: true });
  file = undefined;
  await stopWatcher?.();
}

async function allRecords(): Promise<string[]> {
  const files = await readdir(recordsFolder()).catch(() => [] as string[]);
  return files.filter((name) => name.endsWith('.jsonl')).map((name) => join(recordsFolder(), name));
}

/** Returns the records of dead processes on this machine. */
export async function deadRecords(records?: readonly string[]): Promise<[path: string, holdings: OwnedResources][]> {
  const dead: [string, OwnedResources][] = [];
  for (const path of records ?? (await allRecords())) {
    const notes = parse(await readFile(path, 'utf8').catch(() => ''));
    const owner = notes[0];
    if (owner?.note !== 'owner' || owner.machine !== machine) continue;
    const rebooted = owner.boot !== boot;
    if (!rebooted && !(await isDead(owner))) continue;
    const holdings = holdingsOf(notes);
    // Ignore processes that were recorded before a reboot. An unrelated process could have the same ID and start time.
    if (rebooted) holdings.processes.clear();
    dead.push([path, holdings]);
  }
  return dead;
}

/** Parses a record file, skipping invalid lines such as a truncated last line. */
function parse(content: string): Note[] {
  return content.split('\n').flatMap((line) => {
    const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), note), line);
    return parsed.success ? [parsed.output] : [];
  });
}

function holdingsOf(notes: readonly Note[]): OwnedResources {
  const holdings: OwnedResources = { processes: new Map(), folders: new Set(), engines: new Set() };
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
