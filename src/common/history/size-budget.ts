/**
 * Limits the size of a history file. Reaching the limit does not stop the run, and the verdict is still based on every
 * event.
 */

import { excessNestingAt, mebibyte, nestedTooDeeply } from '../platform/files/size-limits.ts';
import type { HistoryEvent, Verdict } from '../protocol/history.ts';
import { formatDuration } from '../text/duration.ts';
import { type Text, text } from '../text/text.ts';

/** Maximum stored size of a run, excluding its header and verdict. */
export const maxRunBytes: number = 32 * mebibyte;

const tooLarge = text(`the run exceeded ${maxRunBytes / mebibyte} MiB`, `本次运行超过了 ${maxRunBytes / mebibyte} MiB`);

export class HistoryBudget {
  #bytes = 0;
  #omitted = 0;
  #omittedFrom = Number.POSITIVE_INFINITY;
  #reason: Text | undefined;

  /**
   * Returns the line to store, or undefined if the event is omitted. Once an event has been omitted, all later events
   * except the verdict are omitted too. As a result, every stored completion has a matching invocation.
   */
  lineFor(event: HistoryEvent): string | undefined {
    if (event.type === 'verdict') return JSON.stringify(this.annotate(event));
    if (!this.#reason) {
      const line = JSON.stringify(event);
      this.#bytes += Buffer.byteLength(line) + 1;
      if (this.#bytes > maxRunBytes) this.#reason = tooLarge;
      else if (excessNestingAt(line) !== undefined) this.#reason = nestedTooDeeply;
      else return line;
    }
    this.#omitted++;
    this.#omittedFrom = Math.min(this.#omittedFrom, event.time);
    return undefined;
  }

  /**
   * Adds a notice about omitted events to the verdict. The notice goes in the `cause` field, because every view
   * displays that field.
   */
  annotate(verdict: Verdict): Verdict {
    if (!this.#reason) return verdict;
    const { en, 'zh-cn': zh } = verdict.cause ?? text('', '');
    const events = this.#omitted === 1 ? 'event' : `${this.#omitted} events`;
    const from = formatDuration(this.#omittedFrom);
    const cause = text(
      `${en} The history file omits the last ${events}, because ${this.#reason.en}. The replayed timeline is unreliable after ${from}. This verdict covers the whole run and cannot be recomputed from the file.`.trimStart(),
      `${zh}由于${this.#reason['zh-cn']}，历史文件没有保存最后 ${this.#omitted} 个事件，回放时 ${from} 之后的时间线不可靠。此结论依据的是完整的运行过程，无法根据该文件重新得出。`,
    );
    return { ...verdict, cause, omittedEvents: this.#omitted };
  }
}
