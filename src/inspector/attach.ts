/** Read-only inspection of servers that the user already runs. */

import { unlessAborted } from '../common/platform/timeouts.ts';
import { HumanError } from '../common/protocol/errors.ts';
import type { KeyPatterns } from '../common/protocol/inspector/controls.ts';
import { parseServerUrl, type ServerUrl } from '../common/protocol/inspector/server-url.ts';
import { text } from '../common/protocol/text.ts';
import { Inspector } from './inspector.ts';
import type { Target } from './sampling/connect.ts';
import { unverifiedServer } from './sampling/limitations.ts';
import { targetOf } from './sampling/target.ts';
import { ServerMonitor } from './server-monitor.ts';
import type { Session } from './session.ts';

const maxServers = 32;

export interface AttachOptions {
  readonly urls: readonly string[];
  readonly patterns: KeyPatterns;
  /** Cancels startup only. Call `close` to end the session. */
  readonly signal: AbortSignal;
  /**
   * Whether to scan each server once instead of sampling continuously. If true, `attach` waits for the scans to finish.
   * Call `refresh` to take another sample.
   */
  readonly once?: boolean | undefined;
  /** Time limit for the scan when `once` is set. Defaults to 30 seconds. */
  readonly scanLimitMs?: number;
  /** The environment variables to check when a URL has no password. Defaults to `process.env`. */
  readonly environment?: NodeJS.ProcessEnv;
}

export interface AttachSession extends Session {
  /**
   * Attaches to another server and returns its ID.
   * @throws HumanError if the server cannot be attached. The other servers stay attached.
   */
  add(url: string, signal: AbortSignal): Promise<string>;
  remove(id: string): Promise<void>;
}

function checkCount(servers: number): void {
  if (servers <= maxServers) return;
  throw new HumanError(
    'too-many-servers',
    text(`The Inspector can attach to at most ${maxServers} servers.`, `检查器最多可连接 ${maxServers} 台服务器。`),
    text('Inspect fewer servers at a time.', '请减少同时检查的服务器数量。'),
  );
}

function isUnverified({ tls, hosts }: ServerUrl): boolean {
  const isLocal = hosts.every(({ host }) => /^(localhost|127(\.\d+){3}|::1)$/.test(host));
  return tls.mode === 'require' || (tls.mode === 'prefer' && !isLocal);
}

/**
 * Resolves once every server has been sampled. Connections that break later are reopened automatically.
 * @throws HumanError when a URL is invalid or a server cannot be read; all connections are then closed
 */
export async function attach(options: AttachOptions): Promise<AttachSession> {
  const { patterns, once, scanLimitMs = 30_000, environment = process.env } = options;
  const urls = [...new Set(options.urls)].map(parseServerUrl);
  checkCount(urls.length);
  const servers = await Promise.all(urls.map(async (url) => ({ url, target: await targetOf(url, environment) })));
  const inspector = new Inspector({ mode: 'attach', runtime: 'external', patterns });
  const monitors = new Map<string, ServerMonitor>();
  let closing: Promise<void> | undefined;

  async function start(url: ServerUrl, target: Target, signal: AbortSignal): Promise<string> {
    signal.throwIfAborted();
    if (closing) throw new DOMException('The session is closed.', 'AbortError');
    checkCount(monitors.size + 1);
    const { kind, address } = url;
    let id: string = kind;
    for (let n = 2; monitors.has(id); n += 1) id = `${kind}-${n}`;
    inspector.addServer({ id, kind, address });
    const limitations = isUnverified(url) ? [unverifiedServer] : [];
    const monitor = new ServerMonitor(inspector, { ...target, id, mode: 'attach', limitations });
    monitors.set(id, monitor);
    try {
      await unlessAborted(signal, once ? monitor.scanFully(scanLimitMs) : monitor.sample());
    } catch (error) {
      if (monitors.get(id) === monitor) await remove(id);
      throw error;
    }
    if (!once) void monitor.run();
    inspector.flush();
    return id;
  }

  async function add(written: string, signal: AbortSignal): Promise<string> {
    const url = parseServerUrl(written);
    return start(url, await targetOf(url, environment), signal);
  }

  async function remove(id: string): Promise<void> {
    const closed = monitors.get(id)?.close();
    if (monitors.delete(id)) inspector.removeServer(id);
    await closed;
  }

  async function refresh(): Promise<void> {
    await Promise.all([...monitors.values()].map((monitor) => monitor.refresh()));
    inspector.flush();
  }

  function close(): Promise<void> {
    closing ??= Promise.all([...monitors.values()].map((monitor) => monitor.close())).then(() => inspector.close());
    return closing;
  }

  try {
    await Promise.all(servers.map(({ url, target }) => start(url, target, options.signal)));
  } catch (error) {
    await close();
    throw error;
  }
  return { inspector, add, remove, refresh, close };
}
