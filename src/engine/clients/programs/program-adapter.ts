/** Adapts a program in any language to the interface of a TypeScript client module. See docs/reference/programs.md. */

import type { RedisMastersTools, WritingLock } from '../../../common/learner-api/api.ts';
import type { ToClient } from '../../../common/protocol/client-messages.ts';
import { serverName } from '../../../common/servers/server-kinds.ts';
import { openTracingRelay } from '../../../servers/instrumentation/wire/tracing-relay.ts';
import { loadWireProtocol } from '../load-connector.ts';
import { InvalidClientError, type RoleContext } from '../roles/role.ts';
import { createCall } from '../rpc/call.ts';
import { startCallGateway } from './call-gateway.ts';
import { OperationTracker } from './operation-tracker.ts';
import { ProgramLines } from './program-lines.ts';
import { ProgramProcess } from './program-process.ts';

/**
 * Starts the program and waits until it is ready.
 * @returns an adapter with the same exports as a TypeScript client module, and the server links to use with that
 * adapter
 * @throws InvalidClientError if the program cannot be started or does not follow the protocol.
 */
export async function adaptProgram(
  {
    file,
    runs,
    name,
    links,
    calling,
    labs,
    hooks,
    environment: given,
    isRepeated = false,
  }: Extract<ToClient, { type: 'load' }>,
  tracer: RoleContext['tracer'],
): Promise<Pick<RoleContext, 'code' | 'links'>> {
  const tasks = new OperationTracker();
  const lines = hooks && new ProgramLines(hooks.folder, labs);
  const environment: Record<string, string> = { ...given, CLIENT_NAME: name };
  for (const [service, link] of Object.entries(links)) {
    const wire = await loadWireProtocol(link.kind);
    if (!wire)
      throw new InvalidClientError(`In a lab, only TypeScript clients can connect to ${serverName(link.kind)}.`);
    const port = await openTracingRelay({
      link,
      wire,
      tracer,
      service,
      within: tasks.within.bind(tasks),
      linesOf: (connection) => lines?.of(connection),
      log: console.error,
    });
    lines?.listen(port);
    const isAlone = Object.values(links).filter(({ kind }) => kind === link.kind).length === 1;
    for (const [suffix, address] of Object.entries(wire.addresses({ ...link, port }, name))) {
      for (const prefix of isAlone ? [service, link.kind] : [service])
        environment[`${prefix.toUpperCase().replaceAll('-', '_')}_${suffix}`] = address;
    }
  }
  if ('part' in runs)
    environment.CALL_URL = await startCallGateway(
      (line) => createCall(calling, tracer, line ?? null),
      tasks,
      lines,
      tracer,
    );
  const hookEnvironment = { ...hooks?.environment, ...lines?.environment };
  const options = hooks?.arguments ?? [];
  const program = new ProgramProcess({ file, options, hookEnvironment, environment, isRepeated }, tasks);
  tracer.onEnd(() => program.close());
  await program.begin({ name, ...('part' in runs ? { part: runs.part } : {}) });
  return {
    code:
      'part' in runs
        ? { [runs.part]: () => partOf(program, runs.operations) }
        : { default: (tools: RedisMastersTools) => lockOf(program, tracer, tools) },
    // Also connect to Redis with the built-in connector, because scenes wait for a reconnection after an outage. The
    // built-in connector reconnects automatically, whereas most libraries reconnect only on their next command.
    links: Object.fromEntries(Object.entries(links).filter(([, { kind }]) => kind === 'redis')),
  };
}

/** The shortest pause of this process that {@link noticingPauses} reports, in milliseconds. */
const noticeablePause = 125;

/** Waits for `work`, and also returns whether this process was frozen or starved in the meantime. */
async function noticingPauses<T>(work: Promise<T>): Promise<[T, boolean]> {
  let [last, longest] = [performance.now(), 0];
  const tick = (): void => {
    longest = Math.max(longest, performance.now() - last);
    last = performance.now();
  };
  const timer = setInterval(tick, noticeablePause / 5);
  const result = await work.finally(() => clearInterval(timer));
  tick();
  return [result, longest > noticeablePause];
}

function lockOf(program: ProgramProcess, tracer: RoleContext['tracer'], { refusal }: RedisMastersTools): WritingLock {
  return {
    async acquire(key, ttl) {
      const [response, wasPaused] = await noticingPauses(program.ask({ op: 'acquire', key, ttl }));
      const { ok, refused, token, fence, valid, lost } = response;
      if (typeof refused === 'string' || ok === false) throw refusal(refused ?? 'the program returned "ok":false');
      // This process freezes along with the program, so the reported lease time may be out of date when it is read. Cap
      // the remaining time by assuming that the lease started with the last request, unless the program is clearly wrong.
      const now = performance.now();
      const cap = ttl - (tracer.now() - tracer.lastSent) / 1e6;
      const left = !wasPaused && (valid ?? 0) > cap + 2 * noticeablePause ? ttl : cap;
      return {
        lost,
        ...(token ? { token } : {}),
        ...(fence === undefined || fence === null ? {} : { fence }),
        ...(typeof valid === 'number' ? { validUntil: now + Math.min(valid, left) } : {}),
      };
    },
    write: async (key, value) => (await program.ask({ op: 'write', key, value })).ok !== false,
    release: async (key) => (await program.ask({ op: 'release', key })).ok !== false,
  };
}

function partOf(program: ProgramProcess, operations: readonly string[]): object {
  return Object.fromEntries(
    operations.map((op) => [op, async (request: unknown = null) => (await program.ask({ op, request })).reply]),
  );
}
