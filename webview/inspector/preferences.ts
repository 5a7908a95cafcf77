/** How the user has arranged the view of one session. */
import { type Filter, filterFor } from './model/filter.ts';
import { LaneCache } from './timeline/lane-cache.ts';

/** No list grows beyond this; the filter finds the remaining rows. */
export const maximumRows = 200;

export class Preferences {
  readonly collapsed = new Set<string>();
  /** Rows whose details are open. */
  readonly expanded = new Set<string>();
  /** Each dismissed warning's count at the time. The warning returns when it occurs again. */
  readonly dismissed = new Map<string, number>();
  readonly lanes = new LaneCache();
  /** The time of the command list, which stops scrolling while the user points at one of its links. */
  commandsAt = 0;
  query = '';
  matches: Filter = filterFor('');
  readonly #limits = new Map([['warnings', 3]]);

  filter(query: string): void {
    this.query = query;
    this.matches = filterFor(query);
  }

  limitOf(list: string): number {
    return this.#limits.get(list) ?? 10;
  }

  showMore(list: string): void {
    this.#limits.set(list, Math.min(this.limitOf(list) + 40, maximumRows));
  }
}

export function toggle(set: Set<string>, id: string): void {
  if (!set.delete(id)) set.add(id);
}
