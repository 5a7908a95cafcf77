/** Matches driver hook records to the commands that pass through the sandbox proxies. */
import { chmod, mkdir, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { channelVariable } from '../../driver-hooks/channel.ts';
import { OriginReader } from '../../driver-hooks/origin-reader.ts';
import { cacheFolder } from '../../platform/files/cache-folder.ts';
import type { Connection, TrafficSink } from '../traffic.ts';
import { installNodePreload, withPreload } from './node-preload.ts';

const removeFolder = (folder: string): Promise<void> => rm(folder, { recursive: true, force: true, maxRetries: 3 });

export class SourceLines {
  readonly #channel: string;
  readonly #preload: string;
  /** Keyed by server ID. */
  readonly #folders = new Map<string, string>();
  readonly #readers = new Map<Connection, OriginReader>();

  private constructor(channel: string, preload: string) {
    this.#channel = channel;
    this.#preload = preload;
  }

  /**
   * Opens the channel that hooks use to report source lines. The channel path is the same for all of a user's
   * sandboxes, so existing terminals keep working when a new sandbox starts.
   */
  static async open({ cache = cacheFolder() }: { readonly cache?: string } = {}): Promise<SourceLines> {
    const channel = resolve(cache, 'source-lines');
    await mkdir(channel, { recursive: true });
    // Restrict the folder to the current user, because any hook that can access the folder is trusted.
    await chmod(channel, 0o700);
    return new SourceLines(channel, await installNodePreload(channel));
  }

  /** Starts accepting hook records for a proxy's connections. The proxy must already be listening on `proxyPort`. */
  async listen(server: string, proxyPort: number): Promise<void> {
    const folder = join(this.#channel, String(proxyPort));
    await removeFolder(folder);
    await mkdir(folder, { mode: 0o700 });
    this.#folders.set(server, folder);
  }

  /** Returns the variables to add to `inherited` so that a program reports its source lines. */
  environment(inherited: Readonly<Record<string, string | undefined>>): Record<string, string> {
    return { [channelVariable]: this.#channel, NODE_OPTIONS: withPreload(inherited.NODE_OPTIONS, this.#preload) };
  }

  /** Returns a sink that sets `command.origin` before it passes a command on to `sink`. */
  wrap(sink: TrafficSink): TrafficSink {
    return {
      opened: (connection) => {
        const { server, clientPort, client } = connection;
        const folder = this.#folders.get(server);
        if (folder) this.#readers.set(connection, new OriginReader(folder, clientPort, client.pid));
        sink.opened(connection);
      },
      command: (command) => {
        const { connection, offset } = command;
        const origin = offset === undefined ? undefined : this.#readers.get(connection)?.originAt(offset);
        if (origin) command.origin = origin;
        sink.command(command);
      },
      closed: (connection) => {
        this.#readers.get(connection)?.close();
        this.#readers.delete(connection);
        sink.closed(connection);
      },
      reply: (command, reply) => sink.reply(command, reply),
      gap: (connection, reason) => sink.gap(connection, reason),
      isLockKey: (server, key) => sink.isLockKey(server, key),
    };
  }

  /** Safe to call twice. */
  async close(): Promise<void> {
    for (const reader of this.#readers.values()) reader.close();
    this.#readers.clear();
    const folders = [...this.#folders.values()];
    this.#folders.clear();
    // Removal can fail while a program is still using a folder. The next `listen` call for that port cleans it up.
    await Promise.allSettled(folders.map(removeFolder));
  }
}
