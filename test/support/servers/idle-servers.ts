/**
 * A program that runs every kind of server, alone and as a cluster, for the milliseconds in its argument. It prints the
 * addresses that were bound meanwhile as JSON. Every socket and process in its network namespace must belong to it.
 */
import { execFile } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { allKinds, type ServerKind } from '../../../src/common/servers/server-kinds.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { ProcessRuntime } from '../../../src/servers/runtimes/processes/process-runtime.ts';

const clusters: Partial<Record<ServerKind, number>> = { redis: 2, zookeeper: 3, consul: 3, eureka: 2 };
const runtime = new ProcessRuntime();
const options = { signal: new AbortController().signal, progress: () => {}, log: () => {} };
const listeners = new Map<string, string>();
const firstSeen = new Map<string, number>();
/** To read the host name, Erlang opens a UDP socket and closes it unread. A busy machine stretches that instant. */
const briefUdpMs = 2000;

/** Records the listening TCP sockets and the unconnected UDP sockets. */
async function sample(): Promise<void> {
  const { stdout } = await promisify(execFile)('ss', ['--no-header', '-lntup']);
  for (const line of stdout.split('\n').filter(Boolean)) {
    const [protocol, , , , address, , owner = ''] = line.split(/\s+/);
    const socket = `${protocol} ${address}`;
    const since = firstSeen.get(socket) ?? performance.now();
    firstSeen.set(socket, since);
    if (protocol === 'tcp' || performance.now() - since > briefUdpMs) listeners.set(socket, owner);
  }
}

async function run(): Promise<object[]> {
  const nodes = [];
  for (const kind of allKinds) {
    const group = Array.from({ length: clusters[kind] ?? 0 }, (_, i) => `${kind}-${i + 1}`);
    const members = group.map((id) => runtime.start(id, kind, { ...options, group }));
    // Consul runs only as a cluster.
    if (kind !== 'consul') members.push(runtime.start(kind, kind, options));
    nodes.push(...(await Promise.all(members)));
  }
  // Only time can show what a server's periodic tasks do.
  await delay(Number(process.argv[2]));
  await sample();
  const { stdout } = await promisify(execFile)('ss', ['--no-header', '-lnt']);
  return nodes.map(({ id, kind, version, endpoint }) => ({
    ...{ id, kind, version },
    isListening: stdout.includes(`:${endpoint.port} `),
  }));
}

const sampling = setInterval(sample, 250);
try {
  console.log(JSON.stringify({ servers: await run(), listeners: [...listeners] }));
} finally {
  clearInterval(sampling);
  await runtime.close();
  await releaseAll();
}
