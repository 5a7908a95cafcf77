/** Collects the transaction IDs (zxids) of a connection's successful writes. Source: zookeeper.jute and ZooDefs.OpCode. */
import type { Tap } from '../../core/ownership-relay.ts';

/** Opcodes for create, setData, multi, create2, createContainer and createTTL. */
const writeOpcodes: ReadonlySet<number> = new Set([1, 5, 14, 15, 19, 21]);
const maxFrameBytes = 16 * 2 ** 20;

/** @param zxids Receives each ID as 16 hexadecimal digits. */
export function writeTap(zxids: Set<string>): Tap {
  const pending = new Set<number>();
  return {
    // Request header: xid (4 bytes), opcode (4).
    request: framesAfterHandshake((frame) => {
      if (writeOpcodes.has(frame.readInt32BE(4))) pending.add(frame.readInt32BE(0));
    }),
    // Reply header: xid (4 bytes), zxid (8), error (4).
    reply: framesAfterHandshake((frame) => {
      if (pending.delete(frame.readInt32BE(0)) && frame.readInt32BE(12) === 0) zxids.add(frame.toString('hex', 4, 12));
    }),
    awaitsReply: () => pending.size > 0,
  };
}

function framesAfterHandshake(onFrame: (frame: Buffer) => void): (bytes: Buffer) => void {
  let buffered: Buffer = Buffer.alloc(0);
  let connected = false;
  return (bytes) => {
    buffered = Buffer.concat([buffered, bytes]);
    while (buffered.length >= 4) {
      const end = 4 + buffered.readUInt32BE();
      if (end > maxFrameBytes) throw new RangeError('The ZooKeeper frame is too long.');
      if (buffered.length < end) return;
      if (connected) onFrame(buffered.subarray(4, end));
      connected = true;
      buffered = buffered.subarray(end);
    }
  };
}
