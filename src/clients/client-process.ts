/** The process that participants of a scene run in. It loads the code of each and does what the lab process asks. */
import { readSync, writeSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { pathToFileURL } from 'node:url';
import { describeThrown, Tracer } from '../instrumentation/tracer.ts';
import { LagMonitor, threadCpuTime } from '../platform/node/event-loop-lag.ts';
import { watchdogEntry } from '../platform/package-paths.ts';
import { sampleInterval } from '../platform/processes/health-check.ts';
import { isModule } from '../platform/programming-languages.ts';
import { controlLine, descriptors, watchdogFlags } from '../protocol/client-control-channel.ts';
import type { ClientEntry, FromClient, ToClient } from '../protocol/client-messages.ts';
import { setClockSkew } from './clock-skew.ts';
import { loadConnector } from './load-connector.ts';
import { signalPrograms } from './programs/signals.ts';
import { lockRole } from './roles/lock.ts';
import { partRole } from './roles/part.ts';
import { InvalidClientError, type Role, type RoleContext } from './roles/role.ts';
import { createCall } from './rpc/call.ts';
import { serveCalls } from './rpc/serve.ts';
import { registerTypeScriptLoader } from './typescript/loader.ts';
import { waitUntilIdle } from './wait-until-idle.ts';

/** How the process was started. */
export interface ClientHost {
  /** As `import()` of a module that Node has loaded: compiled from a cache, this one has none. */
  importFile(url: string): Promise<unknown>;
  /** Called when an operation or a command is over: most of what a client runs has run then. */
  warm?(): void;
}
let start: ClientHost;

/** For the watchdog: whether the main thread is frozen, and a count that grows with its turns. */
const shared = new Int32Array(new SharedArrayBuffer(8));
if (process.argv.includes(watchdogFlags.inside)) {
  const { Worker } = process.getBuiltinModule('node:worker_threads');
  new Worker(watchdogEntry, { workerData: { shared, descriptor: descriptors.watchdog } }).unref();
  setInterval(() => Atomics.add(shared, 1, 1), 20).unref();
} else if (process.argv.includes(watchdogFlags.outside)) {
  const turn = (): unknown => writeSync(descriptors.watchdog, '.');
  turn();
  setInterval(turn, sampleInterval).unref();
}

/** Whether code runs here that is not ours. */
const isWatched = Object.values(watchdogFlags).some((how) => process.argv.includes(how));
/** Clients that it has had, in all runs. */
let loads = 0;

/** The clients of this process, by name: mostly one. */
const members = new Map<string, { readonly tracer: Tracer; role: Role }>();

// Whoever writes without end is to wait for its reader, not to fill its memory with what was not read yet.
// Most never write: a stream is made when it is asked for.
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

// Kept, so that code which puts something else in their place does not break ours.
const toLab = process.send?.bind(process);
const exit = process.exit.bind(process);

function send(message: FromClient, sent?: () => void): void {
  if (process.connected) toLab?.(message, undefined, {}, sent);
  if (message.type === 'done' || (message.type === 'event' && message.event.type === 'ok')) start.warm?.();
}

/** From the beginning of the run. */
let turns: LagMonitor | undefined;

/** Of the process, before the first of its clients is loaded. */
let prepared: Promise<void> | undefined;

/** Loads ours first: what is loaded after it has the places of its source maps, and would be taken for the client's code. */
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
  const member = { tracer, role: {} as Role };
  // What a file keeps outside its function is one client's own: each has the file to itself. Ours keep nothing from run to run.
  const before = isWatched ? loads++ : members.size;
  const instance = before === 0 ? '' : `?${before}`;
  members.set(name, member);
  try {
    prepared ??= prepare(links);
    await prepared;
    if (message.debug) waitForDebugger(name);
    const context = { name, links, tracer, call: createCall(calling, tracer) };
    const loaded = isModule(message.file)
      ? { code: (await start.importFile(pathToFileURL(message.file).href + instance)) as RoleContext['code'] }
      : await (await import('./programs/program-adapter.ts')).adaptProgram(message.file, message.runs, context);
    member.role = await roleOf(message.runs, { ...context, ...loaded });
    const port = calling.serves ? await serveCalls(member.role, calling.token, tracer) : undefined;
    send({ type: 'loaded', client: name, ...(port === undefined ? {} : { port }) });
    // Now, since most clients are killed. It does nothing where no cache is asked for, by NODE_COMPILE_CACHE.
    flushCompileCache();
  } catch (error) {
    const why = error instanceof InvalidClientError ? 'shape' : isOfTheCompiler(error) ? 'compile' : 'threw';
    send({ type: 'unfit', client: name, why, ...describe(error) });
  }
}

function roleOf(runs: ClientEntry, context: RoleContext): Promise<Role> {
  if ('part' in runs) return partRole(context, runs);
  if (runs.role !== 'lock') throw new InvalidClientError(`There is no role '${runs.role}'.`);
  return lockRole(context);
}

/** Stands still until a debugger is there: a breakpoint in the first line is met, too. */
function waitForDebugger(client: string): void {
  const inspector = process.getBuiltinModule('node:inspector');
  inspector.open(0, '127.0.0.1');
  send({ type: 'debugger', client, port: Number(new URL(inspector.url() ?? '').port) });
  inspector.waitForDebugger();
}

function isOfTheCompiler(error: unknown): boolean {
  const { code } = (error ?? {}) as { code?: string };
  return (
    error instanceof SyntaxError || /^ERR_(INVALID_TYPESCRIPT|UNSUPPORTED_TYPESCRIPT|MODULE_NOT_FOUND)/.test(`${code}`)
  );
}

/** In one line, with the place where a file cannot be parsed; and in full. */
function describe(error: unknown): Pick<Extract<FromClient, { type: 'crashed' }>, 'error' | 'stack' | 'line'> {
  const stack = error instanceof Error ? String(error.stack ?? '') : '';
  // What cannot be parsed has its place before all else.
  const place = /^\S.*[/\\]([^/\\\n]+:\d+)\n/.exec(stack)?.[1];
  const line = [...members.values()][0]?.tracer.lineOf(error);
  return {
    error: place ? `${place}: ${describeThrown(error)}` : describeThrown(error),
    stack,
    ...(line ? { line } : {}),
  };
}

/** A pause like a garbage collector's: the main thread waits for a line of the lab process, and runs nothing meanwhile. */
function freeze(): void {
  Atomics.store(shared, 0, 1);
  signalPrograms('SIGSTOP');
  writeSync(descriptors.control, `${controlLine.frozen}\n`);
  // At the end of the channel the lab process is gone.
  if (readSync(descriptors.control, Buffer.alloc(64)) === 0) process.kill(process.pid, 'SIGKILL');
  signalPrograms('SIGCONT');
  Atomics.store(shared, 0, 0);
  turns?.reset();
  send({ type: 'thawed' });
}

/** Ends all that belongs to the run, and tells when that is done: then other clients can be loaded. */
async function leave(): Promise<void> {
  for (const { tracer } of members.values()) tracer.end();
  members.clear();
  turns?.end();
  turns = undefined;
  setClockSkew(0);
  await waitUntilIdle();
  send({ type: 'left' });
}

function receive(message: ToClient): void {
  switch (message.type) {
    case 'load':
      void load(message);
      break;
    case 'begin':
      for (const { tracer } of members.values()) tracer.begin(BigInt(message.epoch));
      turns ??= new LagMonitor((late) => send({ type: 'late', late }), threadCpuTime);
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
    case 'freeze':
      freeze();
      break;
    case 'leave':
      void leave();
      break;
  }
}

/** Does what the lab process asks, from now on. */
export function runClientProcess(started: ClientHost): void {
  start = started;
  process.on('message', receive);
  process.on('uncaughtException', (error) => send({ type: 'crashed', ...describe(error) }, () => exit(1)));
  process.on('exit', () => signalPrograms('SIGKILL'));
  process.on('disconnect', () => exit());
}
