/** What a run's connections reveal about ownership: their backend processes and the names in their SQL. */
import type { Tap } from '../relay.ts';

/** A message starts with a type byte and a four-byte length. */
const headerBytes = 5;
/** The longest name is a prepared transaction's. */
const maxNameBytes = 200;

function wordsOf(text: string): string[] {
  return text.toLowerCase().match(/[\p{L}\p{N}_]+/gu) ?? [];
}

export class RunTraffic {
  /** Process IDs of the run's backends that may still be running. */
  readonly backends = new Set<number>();
  readonly #words: Set<string>;

  /** @param setup the SQL that creates the lab's tables */
  constructor(setup: string) {
    this.#words = new Set(wordsOf(setup));
  }

  /** An object whose name the lab never sent was created by someone else. */
  mentions(name: string): boolean {
    return wordsOf(name).every((word) => this.#words.has(word));
  }

  tap(): Tap {
    let overlap: Buffer = Buffer.alloc(0);
    let startup: Buffer = Buffer.alloc(0);
    let pid: number | undefined;
    return {
      request: (bytes) => {
        const text = Buffer.concat([overlap, bytes]);
        for (const word of wordsOf(text.toString())) this.#words.add(word);
        overlap = text.subarray(-maxNameBytes);
      },
      reply: (bytes) => {
        if (pid !== undefined || startup.length > 2 ** 16) return;
        startup = Buffer.concat([startup, bytes]);
        pid = backendPid(startup);
        if (pid !== undefined) this.backends.add(pid);
      },
      serverEnded: () => void this.backends.delete(pid ?? 0),
    };
  }
}

/** Reads BackendKeyData. Source: https://www.postgresql.org/docs/current/protocol-message-formats.html */
function backendPid(startup: Buffer): number | undefined {
  const typeAt = (offset: number): string => startup.toString('latin1', offset, offset + 1);
  let at = 0;
  // A single 'N' declines a request for encryption, and 'S' or 'G' accepts it.
  while (typeAt(at) === 'N') at += 1;
  if (/[SG]/.test(typeAt(at))) return undefined;
  for (; at + headerBytes + 4 <= startup.length; at += 1 + startup.readUInt32BE(at + 1)) {
    if (typeAt(at) === 'K') return startup.readInt32BE(at + headerBytes);
  }
  return undefined;
}
