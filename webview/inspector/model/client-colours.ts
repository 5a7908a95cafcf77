/** Gives each client a stable color, avoiding the colors of connected clients where possible. */
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { changeOf } from '../../../src/common/protocol/inspector/state.ts';
import { colours } from '../../timeline/drawing-context.ts';

const rememberedClients = 2000;

export class ClientColours {
  readonly #classes = new Map<string, string>();
  readonly #connected = new Set<string>();
  /** The color classes, ordered from least to most recently assigned. */
  #palette = Array.from({ length: colours }, (_, i) => `c${i}`);

  classOf(client: string | undefined): string {
    return this.#classes.get(client ?? '') ?? 'c-none';
  }

  apply(event: HistoryEvent): void {
    const change = changeOf(event);
    if (change?.type !== 'client') return;
    if (change.record && !this.#classes.has(change.id)) this.#assign(change.id);
    if (change.record?.connections) this.#connected.add(change.id);
    else this.#connected.delete(change.id);
  }

  #assign(client: string): void {
    const taken = new Set([...this.#connected].map((id) => this.classOf(id)));
    const colour = this.#palette.find((one) => !taken.has(one)) ?? this.#palette[0] ?? 'c-none';
    this.#palette = [...this.#palette.filter((one) => one !== colour), colour];
    for (const id of this.#classes.keys()) {
      if (this.#classes.size < rememberedClients) break;
      if (!this.#connected.has(id)) this.#classes.delete(id);
    }
    this.#classes.set(client, colour);
  }
}
