/** A proxy that makes the real container engine behave like one in a small virtual machine, such as Docker Desktop. */
import { EventEmitter, once } from 'node:events';
import { createServer, type IncomingMessage, request as send } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import { json } from 'node:stream/consumers';
import { parseEngineAddress } from '../../../src/servers/runtimes/containers/docker-address.ts';
import { findContainerEngine } from '../../../src/servers/runtimes/containers/docker-api.ts';

/** The time between a container's start and the first report of its ports, in milliseconds. */
const portDelay = 150;
/** How far the virtual machine's clock is behind the host's, in seconds, as it can be after the host has slept. */
const clockLag = 60;
const virtualMachine = { OperatingSystem: 'Docker Desktop', NCPU: 2, MemTotal: 2 ** 30 };

export interface DesktopEngine extends AsyncDisposable {
  /** A value for DOCKER_HOST. */
  readonly address: string;
  /** The container of each start, in order. A restarted container appears again. */
  readonly starts: readonly string[];
  /** The largest number of containers that existed at once. */
  readonly peak: number;
  /** Resolves when a start whose ports are lost is first inspected. */
  untilPortIsLost(): Promise<unknown>;
}

/** @param losesPort Returns whether the latest of these starts never gets its ports. */
export async function desktopEngine(losesPort = (_starts: readonly string[]) => false): Promise<DesktopEngine> {
  const { secure: _, ...target } = parseEngineAddress((await findContainerEngine()).address);
  const events = new EventEmitter();
  const starts: string[] = [];
  /** The time at which each existing container's ports appear. The delay begins at its first inspection. */
  const containers = new Map<string, number | undefined>();
  let peak = 0;

  function inspected(id: string, details) {
    const appears = containers.get(id) ?? performance.now() + portDelay;
    if (containers.has(id)) containers.set(id, appears);
    if (appears === Number.POSITIVE_INFINITY) events.emit('lost');
    const { State, NetworkSettings } = details;
    for (const port of performance.now() < appears ? Object.keys(NetworkSettings.Ports ?? {}) : [])
      NetworkSettings.Ports[port] = [];
    for (const time of ['StartedAt', 'FinishedAt'])
      State[time] = new Date(Date.parse(State[time]) - clockLag * 1000).toISOString();
    return details;
  }

  /** Records a successful request, and returns the function that changes its response, if any. */
  function changeOf({ method, url = '' }: IncomingMessage) {
    const [, id, action] = /\/containers\/([0-9a-f]{64})(?:\/(\w+))?/.exec(url) ?? [];
    if (id && method === 'DELETE') containers.delete(id);
    if (id && action === 'start') {
      starts.push(id);
      containers.set(id, losesPort(starts) ? Number.POSITIVE_INFINITY : undefined);
      peak = Math.max(peak, containers.size);
    }
    if (id && action === 'json') return (details) => inspected(id, details);
    return /\/info$/.test(url) ? (info) => ({ ...info, ...virtualMachine }) : undefined;
  }

  const server = createServer((request, response) => {
    const { method, headers } = request;
    const path = request.url?.replace(/(?<=[?&]since=)[\d.]+/, (since) => (Number(since) + clockLag).toFixed(3));
    const forwarded = send({ ...target, method, headers, path, agent: false }, async (reply) => {
      const { statusCode = 500 } = reply;
      const change = statusCode < 300 && changeOf(request);
      if (!change) {
        response.writeHead(statusCode, reply.headers).flushHeaders();
        return void pipeline(reply, response, () => {});
      }
      await json(reply).then(
        (body) => response.setHeader('Content-Type', 'application/json').end(JSON.stringify(change(body))),
        () => response.destroy(),
      );
    });
    forwarded.on('error', () => response.destroy());
    response.on('close', () => forwarded.destroy());
    request.pipe(forwarded);
  });
  await once(server.listen({ host: '127.0.0.1', port: 0 }), 'listening');
  return {
    address: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`,
    starts,
    get peak() {
      return peak;
    },
    untilPortIsLost: () => once(events, 'lost'),
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await once(server.close(), 'close');
    },
  };
}
