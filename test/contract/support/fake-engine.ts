/** An engine that misbehaves in one way: it answers everything as Docker would, until it is asked to pull. */
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTcpServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export type Pull = (response: ServerResponse) => void;

export interface FakeEngine {
  readonly address: string;
  /** Paths that were asked for. */
  readonly asked: readonly string[];
  close(): Promise<void>;
}

async function socketPath(): Promise<{ folder: string; path: string }> {
  const folder = await mkdtemp(join(tmpdir(), 'distributed-lab-fake-'));
  return { folder, path: join(folder, 'engine.sock') };
}

/** Answers as an engine without images does; a pull is answered by `pull`, and the paths in `routes` with their JSON. */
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

/** Accepts connections and never says a word. */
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

/** A line of a pull's report. */
export function line(content: object): string {
  return `${JSON.stringify(content)}\r\n`;
}
