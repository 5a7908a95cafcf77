/** Determines which order or request each operation works on. */
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import {
  argumentsOf,
  asRow,
  fieldOf,
  isStreamEntry,
  parseRow,
  rowIdOf,
} from '../../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../../src/common/run-model/model-types.ts';

/** Returns the order or request ID in a request or message, or '' if it has none. */
export function requestIdIn(request: unknown): string {
  const fields = asRow(request);
  const ids = fields ? ['order', 'id', 'transaction', 'branch', 'key'].map((name) => fields[name]) : [];
  return ids.find((id): id is string => typeof id === 'string' && id.length <= 40) ?? '';
}

export class RequestIds {
  /** The IDs of the workload's requests. */
  readonly #known = new Set<string>();
  /** The JSON payload of each stream entry, by entry ID. */
  readonly #payloads = new Map<string, string>();
  readonly #ids = new Map<number | undefined, string>();

  add(event: HistoryEvent, operation: RunOperation | undefined): void {
    if (event.type === 'invoke' && event.parent === undefined) {
      const id = requestIdIn(event.value);
      if (id) this.#known.add(id);
    } else if (event.type === 'state' && event.value && isStreamEntry(event.key)) {
      this.#payloads.set(rowIdOf(event.key), fieldOf(parseRow(event.value), 'payload') || event.value);
    } else if (operation?.name === 'redis.xadd' && typeof operation.reply === 'string') {
      const last = argumentsOf(operation).at(-1);
      if (typeof last === 'string' && !this.#payloads.has(operation.reply)) this.#payloads.set(operation.reply, last);
    }
  }

  /**
   * Finds an operation's request. A background loop works on one request after another, so a command without an ID
   * continues the `previous` command's request.
   */
  assign({ op, parent, args, reply }: RunOperation, previous: RunOperation | undefined): void {
    if (this.#known.size === 0) return;
    const own = requestIdIn(args);
    const isOwn = parent === undefined || this.#known.has(own);
    this.#ids.set(
      op,
      isOwn ? own : this.of(parent) || this.mentionedIn(JSON.stringify([args, reply])) || this.of(previous?.op),
    );
  }

  /** Returns the ID of the order or request that an operation works on, or '' if it is unknown. */
  of(op: number | undefined): string {
    return this.#ids.get(op) ?? '';
  }

  /** Returns the first request that a text refers to, directly or through a message's ID, or '' if there is none. */
  mentionedIn(text: string): string {
    const first = wordsIn(text).find((word) => this.#known.has(word) || this.#payloads.has(word)) ?? '';
    const payload = this.#payloads.get(first);
    return payload === undefined ? first : (wordsIn(payload).find((word) => this.#known.has(word)) ?? '');
  }

  payloadOf(entryId: string): unknown {
    return parseRow(this.#payloads.get(entryId));
  }
}

const wordsIn = (text: string): string[] => text.slice(0, 600).match(/[\w-]+/g) ?? [];
