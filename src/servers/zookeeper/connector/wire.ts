/** What a program and its ZooKeeper say to each other. Source: zookeeper.jute, ZooDefs and CreateMode of ZooKeeper 3.9. */
import { Fields } from '../../../clients/programs/fields.ts';
import type { Frame, Heard, Reader, Request, Wire } from '../../../clients/programs/wire.ts';
import type { Notice } from '../../../clients/tracer.ts';
import { zooKeeperError } from './failure.ts';
import { modeFlags, tell, usualSessionTimeout } from './protocol.ts';

/** Numbers of requests and replies that stand for no request of the program's. */
const xids = { event: -1, ping: -2 } as const;
/** Four times what a server takes, bytes. */
const longest = 4 * 2 ** 20;

const text = (fields: Fields): string => fields.counted()?.toString() ?? '';
const watch = (fields: Fields): string[] => (fields.int(1) === 0 ? [] : ['watch']);
const version = (fields: Fields): number[] => [fields.int()].filter((wanted) => wanted >= 0);
const nothing = (): null => null;

function dataAndMode(fields: Fields): string[] {
  const data = text(fields);
  fields.list(4, () => [fields.int(), text(fields), text(fields)]);
  const flags = fields.int();
  // Containers and nodes with a time to live outlast their session, too.
  return [data, Object.entries(modeFlags).find(([, known]) => known === flags)?.[0] ?? 'persistent'];
}

function stat(fields: Fields): unknown {
  const czxid = String(fields.long());
  fields.take(24);
  const written = fields.int();
  fields.take(8);
  return { czxid, version: written, ephemeralOwner: `0x${fields.long().toString(16)}` };
}

/** By the name that our own clients have for it: what follows its path, and what its reply says. */
type Kind = readonly [name: string, args: (fields: Fields) => unknown[], reply: (fields: Fields) => unknown];

const create: Kind = ['create', dataAndMode, text];
const children: Kind = ['children', watch, (fields) => fields.list(4, () => text(fields))];
const kinds: Readonly<Record<number, Kind>> = {
  1: create,
  2: ['delete', version, nothing],
  3: ['exists', watch, stat],
  4: ['get', watch, text],
  5: ['set', (fields) => [text(fields), ...version(fields)], stat],
  8: children,
  9: ['sync', () => [], nothing],
  12: children,
  15: create,
  19: create,
  21: create,
  106: ['addWatch', () => ['watch'], nothing],
};
/** Several changes as one. */
const multi = 14;

export const addresses: Wire['addresses'] = ({ host, port, sessionTimeout = usualSessionTimeout }) => ({
  HOSTS: `${host}:${port}`,
  SESSION_TIMEOUT: String(sessionTimeout),
});

export const readers: Wire['readers'] = (session) => {
  // By path. A watch outlasts the connection that has set it.
  const watches = new Map<string, Notice>();
  return () => new Connection(session, watches);
};

class Connection implements Reader {
  readonly #session: (id: string) => void;
  readonly #watches: Map<string, Notice>;
  /** The first message either way has no head. */
  #isConnected = false;
  #asked: { readonly kind: Kind; readonly path: string } | undefined;

  constructor(session: (id: string) => void, watches: Map<string, Notice>) {
    this.#session = session;
    this.#watches = watches;
  }

  frame(bytes: Buffer): Frame | undefined {
    if (bytes.length < 4) return undefined;
    const end = 4 + bytes.readUInt32BE();
    if (end > longest) throw new RangeError('No message is that long.');
    return bytes.length < end ? undefined : { end, isHeartbeat: bytes.readInt32BE(4) === xids.ping };
  }

  request(bytes: Buffer): Request {
    this.#asked = undefined;
    if (!this.#isConnected) return {};
    const fields = new Fields(bytes, 8);
    const type = fields.int();
    if (type === multi) return { command: { operation: 'zookeeper.multi', args: [] } };
    const kind = kinds[type];
    if (!kind) return {};
    const path = text(fields);
    // Where libraries look for the other servers.
    if (path === '/zookeeper/config') return {};
    this.#asked = { kind, path };
    const args = [path, ...kind[1](fields)];
    return {
      command: { operation: `zookeeper.${kind[0]}`, key: path, args },
      watches: (notice) => args.at(-1) === 'watch' && this.#watches.set(path, notice),
    };
  }

  hear(bytes: Buffer): Heard | undefined {
    const frame = this.frame(bytes);
    if (!frame || frame.isHeartbeat) return frame;
    const fields = new Fields(bytes.subarray(0, frame.end), 4);
    if (!this.#isConnected) {
      this.#isConnected = true;
      const [, timeout, id] = [fields.int(), fields.int(), fields.long()];
      if (timeout > 0) this.#session(`0x${id.toString(16)}`);
      return { ...frame, reply: { value: null } };
    }
    const [xid, , error] = [fields.int(), fields.long(), fields.int()];
    if (xid !== xids.event) return { ...frame, reply: this.#reply(fields, error) };
    const [type, , path] = [fields.int(), fields.int(), text(fields)];
    tell((event) => this.#watches.get(path)?.(path, event.type), type, path);
    return frame;
  }

  #reply(fields: Fields, error: number): NonNullable<Heard['reply']> {
    const { kind, path = '' } = this.#asked ?? {};
    if (error === 0) return { value: kind?.[2](fields) };
    const { code, message } = zooKeeperError(error, path);
    return kind?.[0] === 'exists' && code === 'NoNode' ? { value: null } : { refusal: message };
  }
}
