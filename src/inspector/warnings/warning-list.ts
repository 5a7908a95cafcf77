/** Groups repeated findings into a bounded list of warnings. */
import type { EventLog } from '../event-log.ts';
import type { Finding } from '../tracker.ts';

/** The maximum number of warnings of each type. Separate limits keep a frequent problem from hiding other problems. */
const limitPerName = 25;

export class WarningList {
  readonly #log: EventLog;
  readonly #now: () => number;
  /**
   * Warning IDs, keyed by warning name and then by group, with the least recently updated group first. Group keys are
   * not used as IDs because they contain file paths.
   */
  readonly #ids = new Map<string, Map<string, string>>();
  #count = 0;

  constructor(log: EventLog, now: () => number) {
    this.#log = log;
    this.#now = now;
  }

  add(finding: Finding): void {
    const { name, server, subject, line } = finding;
    const ids = this.#ids.get(name) ?? new Map<string, string>();
    this.#ids.set(name, ids);
    const group = `${server} ${line ? `${line.file}:${line.line}` : subject}`;
    const id = ids.get(group) ?? `${name}-${++this.#count}`;
    ids.delete(group);
    ids.set(group, id);
    const count = (this.#log.get('warning', id)?.count ?? 0) + 1;
    this.#log.put('warning', { ...finding, id, count }, 'seen', this.#now());
    for (const [oldest, oldestId] of ids) {
      if (ids.size <= limitPerName) break;
      ids.delete(oldest);
      this.#log.remove('warning', oldestId, 'seen', this.#now());
    }
  }
}
