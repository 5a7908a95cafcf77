/** What a broker holds of today's producers: their half messages, and those that were delivered. */
import type { Remoting } from './remoting.ts';
import { dispatched, groups, offsetOf, producersOf, pull, type StoredMessage, topics } from './topics.ts';

export interface HalfMessage extends StoredMessage {
  /** checked: the broker goes on asking. ended: it has taken note of a commit or a rollback of the last copy. */
  readonly state: 'checked' | 'ended' | 'given up';
}

export interface Content {
  /** The last copy of each: the broker writes it anew before each check, and once more when it gives up. */
  readonly halves: readonly HalfMessage[];
  readonly messages: readonly StoredMessage[];
  /** Offset of the first message that no consumer has acknowledged. */
  readonly acknowledged: number;
}

export type Reader = (broker: Remoting) => Promise<Content>;

/** For one who asks again and again between two resets: what was read once is not read again. */
export function reader(): Reader {
  const [copies, givenUp, messages] = [new Topic(topics.half), new Topic(topics.givenUp), new Topic(topics.delivered)];
  let readUpTo: number | undefined;
  return async (broker) => {
    // These first: whatever the checks have passed, its next copy or its message is written by then.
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

/** A topic since the last reset, as far as it has been read. */
class Topic {
  /** What today's producers have in it. */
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
