/** Reads the connection phase, but never its credentials. Source: https://mariadb.com/kb/en/connection/ */
import { headerLength, type Packet } from './packets.ts';

const protocolVersion = 10;

const flags = {
  /** If this flag is clear, the packet also contains MariaDB's extended capabilities. */
  mysql: 1,
  database: 1 << 3,
  compress: 1 << 5,
  protocol41: 1 << 9,
  ssl: 1 << 11,
  secureConnection: 1 << 15,
  encodedAuthData: 1 << 21,
  deprecateEof: 1 << 24,
  optionalMetadata: 1 << 25,
  zstd: 1 << 26,
  queryAttributes: 1 << 27,
} as const;
const extendedFlags = { extendedMetadata: 1 << 3, cacheMetadata: 1 << 4 } as const;

/** The length of the fixed fields in a handshake response. A request for TLS consists of only these fields. */
const fixedLength = 32;

/** The negotiated capabilities that change the format of packets. */
export interface Capabilities {
  readonly queryAttributes: boolean;
  readonly deprecateEof: boolean;
  readonly extendedMetadata: boolean;
  readonly cacheMetadata: boolean;
}

export interface Greeting {
  readonly isMySql: boolean;
  readonly threadId: number;
  readonly offered: number;
  readonly extended: number;
}

/** Reads the fields that precede the capabilities. */
function readIdentity(packet: Packet): Pick<Greeting, 'isMySql' | 'threadId'> {
  if (packet.uint(1) !== protocolVersion) throw new RangeError('The server uses an unknown protocol.');
  const isMySql = !/mariadb/i.test(packet.terminated());
  const threadId = packet.uint(4);
  // The first part of the authentication challenge, and a filler.
  packet.skip(9);
  return { isMySql, threadId };
}

export function readGreeting(packet: Packet): Greeting {
  const identity = readIdentity(packet);
  const fields = packet.take(18);
  const offered = fields.readUInt16LE(0) | (fields.readUInt16LE(5) << 16);
  return { ...identity, offered, extended: offered & flags.mysql ? 0 : fields.readUInt32LE(14) };
}

/** Changes a greeting in place, so that it offers neither TLS nor compression. */
export function offerOnlyPlainText(greeting: Packet): void {
  readIdentity(greeting);
  const offered = greeting.take(7);
  offered.writeUInt16LE(offered.readUInt16LE() & ~(flags.ssl | flags.compress));
  offered.writeUInt16LE(offered.readUInt16LE(5) & ~(flags.zstd >> 16), 5);
}

export function isTlsRequest(bytes: Buffer): boolean {
  if (bytes.length < headerLength + fixedLength || bytes.readUIntLE(0, 3) !== fixedLength || bytes[3] !== 1)
    return false;
  const filler = bytes.subarray(headerLength + 9, headerLength + 28);
  return (bytes.readUInt16LE(headerLength) & flags.ssl) !== 0 && filler.every((byte) => byte === 0);
}

/**
 * Reads the client's handshake response.
 * @throws RangeError if the rest of the connection cannot be decoded.
 */
export function readLogin(packet: Packet, greeting: Greeting): Capabilities & { readonly database: string } {
  const fields = packet.take(fixedLength);
  const requested = fields.readUInt32LE(0);
  const agreed = requested & greeting.offered;
  if (requested & flags.ssl) throw new RangeError('The connection uses TLS.');
  if (agreed & (flags.compress | flags.zstd)) throw new RangeError('The connection uses compression.');
  if (agreed & flags.optionalMetadata || !(agreed & flags.protocol41))
    throw new RangeError('The connection uses an unsupported protocol variant.');
  const extended = requested & flags.mysql ? 0 : fields.readUInt32LE(28) & greeting.extended;
  // The username and the authentication data precede the database name.
  packet.terminated();
  if (agreed & flags.encodedAuthData) packet.encodedBytes();
  else if (agreed & flags.secureConnection) packet.skip(packet.uint(1));
  else packet.terminated();
  return {
    queryAttributes: (agreed & flags.queryAttributes) !== 0,
    deprecateEof: (agreed & flags.deprecateEof) !== 0,
    extendedMetadata: (extended & extendedFlags.extendedMetadata) !== 0,
    cacheMetadata: (extended & extendedFlags.cacheMetadata) !== 0,
    database: agreed & flags.database ? packet.terminated() : '',
  };
}
