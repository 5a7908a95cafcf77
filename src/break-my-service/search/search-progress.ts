/** Counts a search's runs, and estimates the time that the others will take. */
import type { AppCase } from '../../common/protocol/app/cases.ts';
import { type Text, text } from '../../common/text/text.ts';

const kindOf = ({ faults }: AppCase): string => faults.map(({ fault }) => fault).join();
const mean = (values: readonly number[]): number => values.reduce((sum, one) => sum + one, 0) / (values.length || 1);

/** All times are in milliseconds. */
export class SearchProgress {
  /** The part of the search that is done. It never decreases, although runs can add to the total. */
  fraction = 0;
  readonly #startup: number;
  readonly #durations = new Map<string, number[]>();
  #done = 0;

  /** @param startup the time that an instance takes to start, which every crash costs */
  constructor(startup: number) {
    this.#startup = startup;
  }

  record(planned: AppCase, ms: number): void {
    this.#done++;
    this.#durations.set(kindOf(planned), [...(this.#durations.get(kindOf(planned)) ?? []).slice(-20), ms]);
  }

  estimate(cases: readonly AppCase[]): number {
    const usual = mean(this.#durations.get('pause') ?? this.#durations.get('') ?? []);
    return cases.map(kindOf).reduce((sum, kind) => {
      const known = this.#durations.get(kind) ?? [];
      // The first crashes are quick, because their spares have already started.
      if (kind === 'crash') return sum + (known.length > 3 ? mean(known.slice(2)) : usual + this.#startup);
      return sum + (known.length > 0 ? mean(known) : usual);
    }, 0);
  }

  /** Returns a text such as '35 of 302, about 2 min left'. @param runs the remaining runs, including the current one */
  update(runs: number, ms: number): Text {
    const [current, total] = [this.#done + 1, this.#done + Math.max(runs, 1)];
    this.fraction = Math.max(this.fraction, this.#done / total);
    const count = text(`${current} of ${total}`, `第 ${current} 次，共 ${total} 次`);
    if (this.#done === 0) return count;
    const [seconds, minutes] = [5 * Math.max(1, Math.round(ms / 5000)), Math.round(ms / 60_000)];
    const left =
      seconds < 90
        ? text(`${seconds} s`, `${seconds} 秒`)
        : text(`${Math.max(2, minutes)} min`, `${Math.max(2, minutes)} 分钟`);
    return text(`${count.en}, about ${left.en} left`, `${count['zh-cn']}，约剩 ${left['zh-cn']}`);
  }
}
