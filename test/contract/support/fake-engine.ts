/** A fake container engine that responds like Docker, except that the test controls image pulls. */
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTcpServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export type Pull = (response: ServerResponse) => void;

export interface FakeEngine {
  readonly address: string;
  /** The requested paths. */
  readonly asked: readonly string[];
  close(): Promise<void>;
}

async function socketPath(): Promise<{ folder: string; path: string }> {
  const folder = await mkdtemp(join(tmpdir(), 'distributed-lab-fake-'));
  return { folder, path: join(folder, 'engine.sock') };
}

/**
 * Starts a fake container engine with no images. The `pull` callback handles image pulls, and `routes` maps URL paths
 * to JSON responses.
 */
export async function fakeEngine(
  pull: Pull,
  routes: Readonly<Record<string, readonly [status: number, body: object]>> = {},
): Promise<FakeEngine> {
  const asked: string[] = [];
  const server = createServer((request: IncomingMessage, response: ServerResponse) => {
    const url = request.url ?? '';
    asked.push(url);
    if (url.startsWith('/images/create')) return pull(response);
    const route = routes[url];
    if (route) return void response.writeHead(route[0]).end(JSON.stringify(route[1]));
    const list = /^\/(containers\/json|networks)/.test(url) ? '[]' : undefined;
    const found = url === '/_ping' ? 'OK' : url === '/info' ? '{}' : list;
    response.statusCode = found === undefined ? 404 : 200;
    response.end(found ?? '{"message":"no such image"}');
  });
  const { folder, path } = await socketPath();
  await new Promise<void>((resolve) => server.listen(path, resolve));
  return {
    address: `unix://${path}`,
    asked,
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Starts an engine that accepts connections but never responds. */
export async function silentEngine(): Promise<FakeEngine> {
  const sockets = new Set<Socket>();
  const server = createTcpServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => {});
  });
  const { folder, path } = await socketPath();
  await new Promise<void>((resolve) => server.listen(path, resolve));
  return {
    address: `unix://${path}`,
    asked: [],
    close: async () => {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Formats one line of a pull's progress stream. */
export function line(content: object): string {
  return `${JSON.stringify(content)}\r\n`;
}
