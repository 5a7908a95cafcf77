/** Records the origin of each byte range just before a driver writes the bytes to a socket. */
import type { Socket } from 'node:net';
import { join } from 'node:path';
import type { Origin } from '../channel.ts';
import { gateVariable } from '../guard-channel.ts';
import { addFolder } from './activities.ts';
import { OriginWriter } from './origin-writer.ts';
import { beforeMethod, safely } from './patch.ts';

export type Chunk = string | Buffer;

/** An encoded command, or a part of one. */
export interface Span {
  readonly bytes: number;
  readonly origin: Origin | undefined;
}

/**
 * Returns the length and origin of each upcoming byte range, starting with this chunk. Returns undefined if the driver
 * hook was not expecting this write.
 */
type DescribeWrite = (socket: Socket, chunk: Chunk) => readonly Span[] | undefined;

interface Recording {
  readonly writer: OriginWriter;
  /**
   * The number of bytes written so far. It is tracked here because reading `socket.bytesWritten` scans the entire write
   * buffer.
   */
  offset: number;
}

/** The recording state for each socket. The value is null if the socket is not connected to a sandbox. */
const recordings = new WeakMap<Socket, Recording | null>();
let describeWrite: DescribeWrite | undefined;

/** The origins of the chunks that a driver has queued, and will write after its caller has returned. */
export const queuedChunks: WeakMap<object, Origin> = new WeakMap();

/** Runs `action` and calls `describe` for each synchronous socket write. */
export function describingWrites<T>(describe: DescribeWrite, action: () => T): T {
  const outer = describeWrite;
  describeWrite = describe;
  try {
    return action();
  } finally {
    describeWrite = outer;
  }
}

/** Registers a command that the driver is about to write, so that its chunks are attributed to `origin`. */
export function expectCommand(chunks: readonly Chunk[], origin: Origin | undefined): void {
  describeWrite = (_socket, chunk) => {
    describeWrite = undefined;
    if (chunk !== chunks[0]) return undefined;
    return origin ? [{ origin, bytes: chunks.reduce((sum, each) => sum + Buffer.byteLength(each), 0) }] : [];
  };
}

function startRecording(channel: string, socket: Socket): void {
  const { localPort, remotePort, remoteAddress = '' } = socket;
  if (!localPort || !remotePort) return;
  recordings.set(socket, null);
  const isOpaque = 'encrypted' in socket && String(remotePort) !== process.env[gateVariable];
  if (isOpaque || !/^(::1|(::ffff:)?127\.0\.0\.1)$/.test(remoteAddress)) return;
  const folder = join(channel, String(remotePort));
  const writer = new OriginWriter(folder, localPort);
  addFolder(folder);
  recordings.set(socket, { writer, offset: socket.bytesWritten });
  socket.once('close', () => {
    recordings.delete(socket);
    safely(() => writer.close());
  });
}

/** Attributes the next byte that is written to a socket, which may still be connecting. */
export function recordNextByte(channel: string, socket: Socket, origin: Origin | undefined): void {
  const from = socket.bytesWritten;
  const record = (): void => {
    if (!recordings.has(socket)) startRecording(channel, socket);
    if (origin) recordings.get(socket)?.writer.write(from, from + 1, origin);
  };
  // Pending writes also wait for this event, so the listener must come first.
  if (socket.connecting) socket.prependOnceListener('connect', () => safely(record));
  else record();
}

export function hookSockets(channel: string): void {
  const net = require('node:net') as typeof import('node:net');
  beforeMethod<Socket>(net.Socket.prototype, 'write', (socket, args) => {
    const chunk = args[0] as Chunk;
    const queued = typeof chunk === 'string' ? undefined : queuedChunks.get(chunk);
    const spans = queued ? [{ bytes: chunk.length, origin: queued }] : describeWrite?.(socket, chunk);
    if (spans && !recordings.has(socket)) startRecording(channel, socket);
    const recording = recordings.get(socket);
    if (!recording) return;
    let from = recording.offset;
    recording.offset += Buffer.byteLength(chunk, typeof args[1] === 'string' ? (args[1] as BufferEncoding) : 'utf8');
    for (const { bytes, origin } of spans ?? []) {
      if (origin) recording.writer.write(from, from + bytes, origin);
      from += bytes;
    }
  });
}
