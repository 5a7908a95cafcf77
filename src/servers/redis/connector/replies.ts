/** Matches Redis replies to pending requests. */
import { PendingQueue } from '../../instrumentation/wire/pending-queue.ts';
import { isSubscription } from './commands.ts';
import { pushType, Refusal, RespParser, skipScalar } from './resp.ts';

interface Expected {
  readonly name: string;
  readonly argCount: number;
  readonly onReply: (value: unknown) => void;
}

/** A group of consecutive replies to skip. */
interface Ignored {
  count: number;
}

/** Returns whether a value has the form of a Pub/Sub message. */
export function isPublication(value: unknown): boolean {
  return Array.isArray(value) && (value[0] === 'message' || value[0] === 'pmessage' || value[0] === 'smessage');
}

export class ReplyReader {
  readonly #parser = new RespParser();
  readonly #pending = new PendingQueue<Expected | Ignored>();
  /** The request that was at the head of the pending queue when the current message began to arrive. */
  #oldest: Expected | Ignored | undefined;
  readonly #subscriptions = { channels: 0, patterns: 0, shards: 0 };
  #missingConfirmations = 0;
  /** In RESP2, Pub/Sub messages look like ordinary arrays. */
  #isResp2Subscriber = false;
  #isMonitor = false;

  get awaitsReply(): boolean {
    return this.#pending.first !== undefined;
  }

  expect(request: Expected): void {
    this.#pending.push(request);
  }

  ignoreNext(): void {
    const { last } = this.#pending;
    if (last && 'count' in last) last.count++;
    else this.#pending.push({ count: 1 });
  }

  push(chunk: Buffer): void {
    const parser = this.#parser;
    for (let at = 0; at < chunk.length; ) {
      if (!parser.isInMessage) {
        const oldest = this.#pending.first;
        if (oldest && 'count' in oldest && !this.#isMonitor) {
          const end = skipScalar(chunk, at);
          if (end >= 0) {
            if (--oldest.count === 0) this.#pending.shift();
            at = end;
            continue;
          }
        }
        this.#oldest = oldest;
        parser.begin(oldest !== undefined && (!('count' in oldest) || this.#isResp2Subscriber || this.#isMonitor));
      }
      at = parser.read(chunk, at);
      if (at < 0) return;
      if (this.#oldest) this.#match(this.#oldest, parser.value, parser.type === pushType);
    }
  }

  #match(request: Expected | Ignored, value: unknown, isPush: boolean): void {
    if (this.#isResp2Subscriber && isPublication(value)) return;
    if (this.#isMonitor && typeof value === 'string' && /^\d+\.\d+ \[/.test(value)) return;
    if ('count' in request) {
      if (!isPush && --request.count === 0) this.#pending.shift();
      return;
    }
    const isConfirmation = isSubscription(request.name) && Array.isArray(value) && value[0] === request.name;
    if (isConfirmation ? !this.#confirm(request, Number(value[2]), isPush) : isPush) return;
    if (request.name === 'monitor' && !(value instanceof Refusal)) this.#isMonitor = true;
    if (request.name === 'reset' && !(value instanceof Refusal)) {
      Object.assign(this.#subscriptions, { channels: 0, patterns: 0, shards: 0 });
      this.#isResp2Subscriber = false;
      this.#isMonitor = false;
    }
    this.#pending.shift();
    request.onReply(value);
  }

  /**
   * Records a subscription confirmation, and returns whether the request is now fully confirmed. Redis confirms each
   * channel separately.
   * @param total The subscription count in the reply. For sharded Pub/Sub commands, it is the number of shard channels.
   * Otherwise, it is the number of channels plus the number of patterns.
   */
  #confirm({ name, argCount }: Expected, total: number, isPush: boolean): boolean {
    const counts = this.#subscriptions;
    const kind = name.startsWith('p') ? 'patterns' : /^s(un)?sub/.test(name) ? 'shards' : 'channels';
    this.#missingConfirmations ||= argCount || counts[kind] || 1;
    counts[kind] = total - { channels: counts.patterns, patterns: counts.channels, shards: 0 }[kind];
    this.#isResp2Subscriber = !isPush && counts.channels + counts.patterns + counts.shards > 0;
    return --this.#missingConfirmations === 0;
  }
}
