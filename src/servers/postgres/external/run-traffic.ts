/** Inspects a run's traffic to identify its backend processes and the objects that its SQL creates. */
import type { Tap } from '../../core/ownership-relay.ts';
import { headerLength } from '../connector/messages.ts';

/**
 * Number of bytes carried over from one chunk to the next. The overlap is long enough to contain the start of a
 * statement, including the object name.
 */
const overlapBytes = 400;
const creation =
  /(?:create\s+(?:\w+\s+){0,3}?(?:table|view|sequence|schema|function|procedure|type|domain|extension)(?:\s+if\s+not\s+exists)?|rename\s+to)\s+(?:[\w"]+\.)?(?:"([^"]+)"|([\p{L}\p{N}_$]+)(?=[\s(;\0]))/giu;
const twoPhaseCommand = /(prepare\s+transaction|(?:commit|rollback)\s+prepared)\s+E?'((?:[^']|'')*)'(?=[^'])/gi;

export class RunTraffic {
  /** Process IDs of the run's backends that may still be running. */
  readonly backends = new Set<number>();
  /**
   * IDs of prepared transactions that belong to other clients. The lab's recovery code tried to resolve these
   * transactions and was blocked.
   */
  readonly protectedGids = new Set<string>();
  readonly #names = new Set<string>();
  readonly #gids = new Set<string>();
  /** The replies to queries on pg_prepared_xacts. */
  readonly #listings: Buffer[][] = [];

  /** @param setup The SQL that creates the lab's tables. */
  constructor(setup: string) {
    this.#read(`${setup};`);
  }

  /** Returns whether the lab sent a statement that creates this object. */
  created({ kind, name }: { readonly kind: string; readonly name: string }): boolean {
    return (kind === 'prepared transaction' ? this.#gids : this.#names).has(name);
  }

  #read(sql: string): void {
    for (const [, quoted, plain = ''] of sql.matchAll(creation)) this.#names.add(quoted ?? plain.toLowerCase());
    for (const [, command = '', literal = ''] of sql.matchAll(twoPhaseCommand)) {
      const gid = literal.replaceAll("''", "'");
      if (/^prepare/i.test(command)) this.#gids.add(gid);
      if (this.#gids.has(gid) || !this.#wasListed(gid)) continue;
      this.protectedGids.add(gid);
      throw new Error('The prepared transaction belongs to another client.');
    }
  }

  #wasListed(gid: string): boolean {
    const column = Buffer.concat([Buffer.from([0, 0, 0, Buffer.byteLength(gid)]), Buffer.from(gid)]);
    return this.#listings.some((chunks) => Buffer.concat(chunks).includes(column));
  }

  tap(): Tap {
    let overlap: Buffer = Buffer.alloc(0);
    let startup: Buffer = Buffer.alloc(0);
    const listing: Buffer[] = [];
    this.#listings.push(listing);
    let isListing = false;
    let pid: number | undefined;
    return {
      request: (bytes) => {
        const text = Buffer.concat([overlap, bytes]);
        this.#read(text.toString());
        isListing = /pg_prepared_xacts/i.test(text.toString());
        overlap = text.subarray(-overlapBytes);
      },
      reply: (bytes) => {
        if (isListing) listing.push(bytes);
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
  for (; at + headerLength + 4 <= startup.length; at += 1 + startup.readUInt32BE(at + 1)) {
    if (typeAt(at) === 'K') return startup.readInt32BE(at + headerLength);
  }
  return undefined;
}
