/** The process that hosts a scene's clients. It loads each client's code and handles messages from the lab process. */
import { readSync, writeSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { pathToFileURL } from 'node:url';
import { LagMonitor, threadCpuTime } from '../../common/platform/node/event-loop-lag.ts';
import { watchdogEntry } from '../../common/platform/package-paths.ts';
import { sampleInterval } from '../../common/platform/processes/health-check.ts';
import { controlLine, descriptors, watchdogFlags } from '../../common/protocol/client-control-channel.ts';
import type { ClientEntry, FromClient, ToClient } from '../../common/protocol/client-messages.ts';
import { isModule } from '../../common/workspace/programming-languages.ts';
import { describeThrown } from '../../servers/instrumentation/recorded-values.ts';
import { Tracer } from '../../servers/instrumentation/tracer.ts';
import { setClockSkew } from './clock-skew.ts';
import { loadConnector } from './load-connector.ts';
import { importOwnCode } from './own-code.ts';
import { launchers } from './programs/signals.ts';
import { lockRole } from './roles/lock.ts';
import { partRole } from './roles/part.ts';
import { InvalidClientError, type Role, type RoleContext } from './roles/role.ts';
import { createCall } from './rpc/call.ts';
import { serveCalls } from './rpc/serve.ts';
import { ClientClock } from './time/client-clock.ts';
import { reportBranches } from './typescript/branch-reporting.ts';
import { registerTypeScriptLoader } from './typescript/loader.ts';
import { waitUntilIdle } from './wait-until-idle.ts';

/** Hooks provided by the entry point that started the process. */
export interface ClientHost {
  /** Imports a file dynamically. This module cannot call `import()` directly when it is loaded from a code cache. */
  importFile(url: string): Promise<unknown>;
  /**
   * Called after an operation or command completes. Most of the client's code has run by then, so the code cache can be
   * saved.
   */
  warm?(): void;
}
let start: ClientHost;

/** State shared with the watchdog: whether the main thread is frozen, and its heartbeat counter. */
const shared = new Int32Array(new SharedArrayBuffer(8));
if (process.argv.includes(watchdogFlags.inside)) {
  const { Worker } = process.getBuiltinModule('node:worker_threads');
  new Worker(watchdogEntry, { workerData: { shared, descriptor: descriptors.watchdog } }).unref();
  setInterval(() => Atomics.add(shared, 1, 1), 20).unref();
}

/** The timer of the heartbeat that the lab process monitors. It stops between runs, to let an idle process sleep. */
let heartbeat: NodeJS.Timeout | undefined;

function startHeartbeat(): void {
  if (heartbeat || !process.argv.includes(watchdogFlags.outside)) return;
  const beat = (): unknown => writeSync(descriptors.watchdog, '.');
  beat();
  heartbeat = setInterval(beat, sampleInterval).unref();
}

/** Whether this process runs code other than the built-in clients. */
const isWatched = Object.values(watchdogFlags).some((how) => process.argv.includes(how));
/** Number of clients that this process has loaded across all runs. */
let loads = 0;
/** Number of clients that are still loading. */
let loading = 0;

/** The clients in this process, by name. There is usually only one. */
const members = new Map<string, { readonly tracer: Tracer; role: Role }>();

// Use blocking writes. Otherwise, code that prints in an infinite loop would fill memory with buffered output. Create
// the streams lazily, because most clients never print.
for (const name of ['stdout', 'stderr'] as const) {
  const { get } = Object.getOwnPropertyDescriptor(process, name) ?? {};
  const open = (): unknown => {
    const stream = get?.call(process) as { readonly _handle?: { setBlocking?(on: boolean): void } };
    stream._handle?.setBlocking?.(true);
    Object.defineProperty(process, name, { value: stream });
    return stream;
  };
  if (get) Object.defineProperty(process, name, { get: open });
}

// Save the originals in case the code under test replaces them.
const toLab = process.send?.bind(process);
const exit = process.exit.bind(process);

function send(message: FromClient, sent?: () => void): void {
  if (process.connected) toLab?.(message, undefined, {}, sent);
  if (message.type === 'done' || (message.type === 'event' && message.event.type === 'ok')) start.warm?.();
}

const clock = new ClientClock(send);

/** Monitors event loop lag once the run has begun. */
let lagMonitor: LagMonitor | undefined;

/** One-time process setup, which completes before the first client is loaded. */
let prepared: Promise<void> | undefined;

/**
 * Loads the connectors, then registers the TypeScript loader. Modules that load after the loader is registered have
 * source-mapped stack frames. The connectors must load first, or their frames would be mistaken for client code.
 */
async function prepare(links: RoleContext['links']): Promise<void> {
  await Promise.all(Object.values(links).map(({ kind }) => loadConnector(kind)));
  registerTypeScriptLoader();
}

async function load(message: Extract<ToClient, { type: 'load' }>): Promise<void> {
  const { name, links, calling } = message;
  const tracer = new Tracer(
    { name, labs: message.labs, ordinal: message.ordinal, firstCommand: message.firstCommand },
    send,
  );
  tracer.onSend = clock.track;
  tracer.isStepped = message.stepped === true;
  if (message.skipped !== undefined) clock.enable(message.labs, message.skipped);
  const member = { tracer, role: {} as Role };
  // Each client gets its own module instance, so that module-level state is not shared. Built-in clients keep no state
  // between runs, so their instances can be reused.
  const before = isWatched ? loads++ : members.size;
  const instance = before === 0 ? '' : `?${before}`;
  members.set(name, member);
  loading++;
  try {
    prepared ??= prepare(links);
    await prepared;
    reportBranches(message.instrumented, (index) => send({ type: 'branch', index }));
    if (message.debug) waitForDebugger(name);
    const context = { name, links, tracer, call: createCall(calling, tracer) };
    const url = pathToFileURL(message.file).href + instance;
    const loaded = isModule(message.file)
      ? {
          code: (await (isWatched
            ? importOwnCode(start.importFile, url)
            : start.importFile(url))) as RoleContext['code'],
        }
      : await (await import('./programs/program-adapter.ts')).adaptProgram(message, tracer);
    member.role = await roleOf(message.runs, { ...context, ...loaded });
    const port = calling.serves ? await serveCalls(member.role, calling.token, tracer) : undefined;
    send({ type: 'loaded', client: name, ...(port === undefined ? {} : { port }) });
    // Flush the compile cache early, because most clients are killed and never exit normally. The call has no effect
    // unless NODE_COMPILE_CACHE is set.
    flushCompileCache();
  } catch (error) {
    const why = error instanceof InvalidClientError ? 'shape' : isCompileError(error) ? 'compile' : 'threw';
    send({ type: 'unfit', client: name, why, ...describe(error) });
  } finally {
    loading--;
  }
}

function roleOf(runs: ClientEntry, context: RoleContext): Promise<Role> {
  if ('part' in runs) return partRole(context, runs);
  if (runs.role !== 'lock') throw new InvalidClientError(`Unknown role '${runs.role}'.`);
  return lockRole(context);
}

/** Blocks until a debugger attaches, so that even a breakpoint on the first line is hit. */
function waitForDebugger(client: string): void {
  const inspector = process.getBuiltinModule('node:inspector');
  inspector.open(0, '127.0.0.1');
  send({ type: 'debugger', client, port: Number(new URL(inspector.url() ?? '').port) });
  inspector.waitForDebugger();
}

function isCompileError(error: unknown): boolean {
  const { code } = (error ?? {}) as { code?: string };
  return (
    error instanceof SyntaxError || /^ERR_(INVALID_TYPESCRIPT|UNSUPPORTED_TYPESCRIPT|MODULE_NOT_FOUND)/.test(`${code}`)
  );
}

/** Returns an error's stack trace and a one-line summary, which includes the location of a syntax error. */
function describe(error: unknown): Pick<Extract<FromClient, { type: 'crashed' }>, 'error' | 'stack' | 'line'> {
  const stack = error instanceof Error ? String(error.stack ?? '') : '';
  // The stack trace of a syntax error starts with its location.
  const location = /^\S.*[/\\]([^/\\\n]+:\d+)\n/.exec(stack)?.[1];
  const line = [...members.values()][0]?.tracer.lineOf(error);
  return {
    error: location ? `${location}: ${describeThrown(error)}` : describeThrown(error),
    stack,
    ...(line ? { line } : {}),
  };
}

/** Simulates a garbage collection pause by blocking the main thread until the lab process sends a line. */
function freeze(): void {
  Atomics.store(shared, 0, 1);
  for (const launcher of launchers) launcher.signal('SIGSTOP');
  writeSync(descriptors.control, `${controlLine.frozen}\n`);
  const line = Buffer.alloc(64);
  // End of file means that the lab process has exited.
  if (readSync(descriptors.control, line) === 0) process.kill(process.pid, 'SIGKILL');
  clock.skipTo(Number(/\d+/.exec(line.toString())));
  for (const launcher of launchers) launcher.signal('SIGCONT');
  Atomics.store(shared, 0, 0);
  lagMonitor?.reset();
  send({ type: 'thawed' });
}

/** Cleans up after a run and notifies the lab process, which can then load new clients. */
async function leave(): Promise<void> {
  // An unfinished load could report its result to the next run.
  if (loading > 0) exit();
  for (const { tracer } of members.values()) tracer.end();
  members.clear();
  lagMonitor?.end();
  lagMonitor = undefined;
  setClockSkew(0);
  clock.reset();
  await waitUntilIdle();
  clearInterval(heartbeat);
  heartbeat = undefined;
  send({ type: 'left' });
}

function receive(message: ToClient): void {
  switch (message.type) {
    case 'load':
      startHeartbeat();
      void load(message);
      break;
    case 'begin':
      for (const { tracer } of members.values()) tracer.begin(BigInt(message.epoch));
      lagMonitor ??= new LagMonitor((late) => send({ type: 'late', late }), threadCpuTime);
      // Timers that start together wake the process only once.
      heartbeat?.refresh();
      break;
    case 'invoke': {
      const { op, operation, key, value, name } = message;
      const member = members.get(name);
      const act = member?.role[operation];
      void member?.tracer.operation({ op, operation }, () =>
        act ? act(key ?? '', value) : Promise.reject(new Error(`This client cannot ${operation}.`)),
      );
      break;
    }
    case 'arm':
      members.get(message.name)?.tracer.points.arm(message.id, message.boundary);
      send({ type: 'armed', client: message.name, id: message.id });
      break;
    case 'go':
      members.get(message.name)?.tracer.points.release(message.id);
      break;
    case 'clock':
      setClockSkew(message.ahead);
      break;
    case 'probe':
    case 'set-clock':
    case 'settle':
    case 'skip-to':
      void clock.receive(message);
      break;
    case 'freeze':
      freeze();
      break;
    case 'kill':
      for (const launcher of launchers) launcher.crash();
      for (const { tracer } of members.values()) tracer.end();
      send({ type: 'killed' });
      break;
    case 'leave':
      void leave();
      break;
  }
}

/** Starts handling messages from the lab process. */
export function runClientProcess(started: ClientHost): void {
  start = started;
  process.on('message', receive);
  process.on('uncaughtException', (error) => send({ type: 'crashed', ...describe(error) }, () => exit(1)));
  process.on('exit', () => {
    for (const launcher of launchers) launcher.kill();
  });
  process.on('disconnect', () => exit());
}
