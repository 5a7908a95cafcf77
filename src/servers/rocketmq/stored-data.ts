/** Reads the half messages and delivered messages that producers have sent since the last reset. */
import type { Remoting } from './remoting.ts';
import { dispatched, groups, offsetOf, producersOf, pull, type StoredMessage, topics } from './topics.ts';

export interface HalfMessage extends StoredMessage {
  /**
   * The state is 'checked' while the broker is still checking the transaction's status. It becomes 'ended' when the
   * broker records a commit or rollback for the latest copy of the message.
   */
  readonly state: 'checked' | 'ended' | 'given up';
}

export interface Content {
  /**
   * The latest copy of each half message. The broker writes a new copy before each transaction status check, and a
   * final copy if it gives up on the transaction.
   */
  readonly halves: readonly HalfMessage[];
  readonly messages: readonly StoredMessage[];
  /** Offset of the first message that no consumer has acknowledged. */
  readonly acknowledged: number;
}

export type Reader = (broker: Remoting) => Promise<Content>;

/** Returns an incremental reader that fetches each message only once. It is valid until the next reset. */
export function reader(): Reader {
  const [copies, givenUp, messages] = [new Topic(topics.half), new Topic(topics.givenUp), new Topic(topics.delivered)];
  let readUpTo: number | undefined;
  return async (broker) => {
    // Read the offsets before the messages. When the broker checks a half message, it writes any resulting messages
    // first and advances the offset afterward. Reading in the opposite order to the broker's writes ensures that no
    // resulting message is missed.
    const [passed, acknowledged] = await Promise.all([
      offsetOf(broker, groups.checks, topics.half),
      offsetOf(broker, groups.consumers, topics.delivered),
    ]);
    const end = await dispatched(broker);
    if (end !== readUpTo) for (const topic of [copies, givenUp, messages]) await topic.readOn(broker);
    readUpTo = end;
    const inOrder = [...copies.own, ...givenUp.own].sort((a, b) => a.place - b.place);
    const halves = [...new Map(inOrder.map((copy) => [copy.id, copy])).values()].map(
      (last): HalfMessage => ({
        ...last,
        state: givenUp.own.includes(last) ? 'given up' : last.offset < passed ? 'ended' : 'checked',
      }),
    );
    return { halves, messages: [...messages.own], acknowledged };
  };
}

/** Incrementally reads the messages that have been added to a topic since the last reset. */
class Topic {
  /** Messages from the current producer group. */
  readonly own: StoredMessage[] = [];
  readonly #name: string;
  #at: { offset: number; readonly producers: string } | undefined;

  constructor(name: string) {
    this.#name = name;
  }

  async readOn(broker: Remoting): Promise<void> {
    this.#at ??= { offset: await offsetOf(broker, groups.reset, this.#name), producers: await producersOf(broker) };
    const at = this.#at;
    for (;;) {
      const more = await pull(broker, this.#name, at.offset);
      at.offset += more.length;
      this.own.push(...more.filter(({ producers }) => producers === at.producers));
      if (more.length === 0) return;
    }
  }
}
