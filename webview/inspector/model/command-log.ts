/** The most recent commands, each paired with its reply. */

import { windowLimits } from '../../../src/common/inspector/event-window.ts';
import type { Completion, Invoke } from '../../../src/common/protocol/history.ts';
import { insertSorted, lastIndex } from '../../../src/common/run-model/sorted-lists.ts';
import type { Filter } from './filter.ts';

export interface LoggedCommand {
  readonly invoke: Invoke;
  completion: Completion | undefined;
}

const limit = windowLimits.commandEvents / 2;
const timeOf = ({ invoke }: LoggedCommand): number => invoke.time;

export class CommandLog {
  readonly #commands: LoggedCommand[] = [];
  readonly #pending = new Map<number, LoggedCommand>();

  get size(): number {
    return this.#commands.length;
  }

  apply(event: Invoke | Completion): void {
    if (event.type !== 'invoke') {
      const command = this.#pending.get(event.op);
      if (command) command.completion = event;
      this.#pending.delete(event.op);
      return;
    }
    const command = { invoke: event, completion: undefined };
    insertSorted(this.#commands, command, timeOf);
    this.#pending.set(event.op, command);
    if (this.size <= limit) return;
    for (const { invoke } of this.#commands.splice(0, limit / 10)) this.#pending.delete(invoke.op);
  }

  /**
   * Returns the matching commands closest to `time`.
   * @param earlier the maximum number of commands to return from before `time`
   * @param later the maximum number of commands to return from after `time`
   */
  around(
    time: number,
    earlier: number,
    later: number,
    matches: Filter,
  ): { before: LoggedCommand[]; after: LoggedCommand[] } {
    const collect = (start: number, direction: 1 | -1, wanted: number): LoggedCommand[] => {
      const found: LoggedCommand[] = [];
      for (let i = start; found.length < wanted; i += direction) {
        const command = this.#commands[i];
        if (!command) break;
        if (matches(command.invoke)) found.push(command);
      }
      return found;
    };
    const last = lastIndex(this.#commands, time, timeOf);
    return { before: collect(last, -1, earlier).reverse(), after: collect(last + 1, 1, later) };
  }
}
