/** The rows and the selection of one run's command list. */

import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { lastIndex, startTime } from '../../src/common/run-model/sorted-lists.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Frame } from '../state/frame.ts';
import { detailsOf } from './command-details.ts';
import { commandsOf } from './commands-of-run.ts';

/** Only one page is rendered, so the cost of a frame does not grow with the run. */
export const pageSize = 100;

export interface CommandFilter {
  /** Words that must all occur in a command. */
  readonly text: string;
  readonly failuresOnly: boolean;
}

export class ListState {
  readonly #model: RunModel;
  #matches: { all: readonly RunOperation[]; filter: CommandFilter; rows: readonly RunOperation[] } | undefined;
  /** The command that the user chose. The playhead alone cannot distinguish commands that were sent at the same time. */
  selected: RunOperation | undefined;

  constructor(model: RunModel) {
    this.#model = model;
  }

  /** Returns the commands that match a filter. */
  rows(filter: CommandFilter): readonly RunOperation[] {
    const all = commandsOf(this.#model);
    if (this.#matches?.all !== all || this.#matches.filter !== filter) {
      const words = filter.text.toLowerCase().match(/\S+/g) ?? [];
      const rows = all.filter(
        (command) =>
          (!filter.failuresOnly || this.#isFailure(command)) &&
          words.every((word) => detailsOf(command).searchText.includes(word)),
      );
      this.#matches = { all, filter, rows };
    }
    return this.#matches.rows;
  }

  /**
   * Returns the index of the row at the playhead, or -1 if the playhead precedes every row. During a live run, returns
   * the newest row unless the user has selected one.
   */
  current(rows: readonly RunOperation[], { at, live }: Pick<Frame, 'at' | 'live'>): number {
    const { selected } = this;
    const index = selected && (live || selected.from === at) ? rows.indexOf(selected) : -1;
    if (index >= 0) return index;
    if (live) return rows.length - 1;
    const completed = rows.findIndex(({ to }) => to === at);
    return completed >= 0 ? completed : lastIndex(rows, at, startTime);
  }

  #isFailure(command: RunOperation): boolean {
    return !['ok', 'pending'].includes(detailsOf(command).status) || isBlamed(this.#model, command);
  }
}

export function isBlamed({ verdict }: RunModel, { op }: RunOperation): boolean {
  return verdict?.outcome === 'violated' && verdict.guilty === op;
}
