/** Links pub/sub channels to the locks that they are named after, such as 'redisson_lock__channel:{order}' to 'order'. */
import { lockLimits } from '../locks/actors.ts';
import { BoundedMap } from '../locks/bounded-map.ts';
import type { Connection } from '../traffic.ts';

function keysNamedBy(channel: string): string[] {
  if (channel.length > lockLimits.nameLength) return [];
  const tag = /\{(.+)\}/.exec(channel)?.[1];
  const separators = [...channel.matchAll(/:/g)].slice(0, 8);
  return [
    channel,
    ...(tag ? [tag] : []),
    ...separators.flatMap(({ index }) => [channel.slice(0, index), channel.slice(index + 1)]),
  ];
}

export class Subscriptions {
  /** Keyed by client and Redis key. */
  readonly #all = new BoundedMap<string, { readonly key: string; readonly channels: Map<string, Connection> }>(
    5 * lockLimits.locks,
  );

  has({ client }: Connection, key: string): boolean {
    return this.#all.size > 0 && this.#all.has(`${client.id}\0${key}`);
  }

  /** Returns the keys that the channel may refer to. */
  add(connection: Connection, channel: string): string[] {
    const keys = keysNamedBy(channel);
    for (const key of keys) {
      const id = `${connection.client.id}\0${key}`;
      const entry = this.#all.get(id) ?? { key, channels: new BoundedMap<string, Connection>(16) };
      entry.channels.set(channel, connection);
      this.#all.set(id, entry);
    }
    return keys;
  }

  /**
   * Removes the connection's subscriptions to `channels`, or all of them if the list is empty. Returns the keys that
   * the client is no longer subscribed to.
   */
  remove(connection: Connection, channels: readonly string[]): string[] {
    const named = channels.flatMap(keysNamedBy).map((key) => `${connection.client.id}\0${key}`);
    const ended: string[] = [];
    for (const id of channels.length > 0 ? named : this.#all.keys()) {
      const entry = this.#all.get(id);
      for (const [channel, subscriber] of entry?.channels ?? [])
        if (subscriber === connection && (channels.length === 0 || channels.includes(channel)))
          entry?.channels.delete(channel);
      if (entry?.channels.size !== 0) continue;
      this.#all.delete(id);
      ended.push(entry.key);
    }
    return ended;
  }
}
