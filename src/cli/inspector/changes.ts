/** Accumulates state changes and lock releases between reports. */
import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { Holder, LockRecord } from '../../common/protocol/inspector/records.ts';
import { type ChangeCause, changeOf, InspectionState } from '../../common/protocol/inspector/state.ts';
import type { Release, ReportInput } from './json-report.ts';

export const maxReleasesPerReport = 1000;

/** Returns a stable identifier for a holder. The holder's other fields may be filled in after the lock is acquired. */
const identityOf = ({ token, session, client }: Holder): string | undefined => token ?? session ?? client;

export class Changes {
  readonly #state = new InspectionState();
  readonly #locks = new Map<string, LockRecord>();
  readonly #unreported = new Set<string>();
  #released: Release[] = [];
  #omitted = 0;
  #pending = false;

  get pending(): boolean {
    return this.#pending;
  }

  /** Returns whether the event removes a lock that has not yet appeared in a report. */
  removesUnreportedLock(event: HistoryEvent): boolean {
    return event.type === 'state' && event.value === null && this.#unreported.has(event.key);
  }

  apply(event: HistoryEvent): void {
    if (event.type !== 'state') return;
    this.#state.apply(event);
    this.#pending = true;
    const change = event.key.startsWith('lock/') ? changeOf(event) : undefined;
    if (change?.type !== 'lock') return;
    const lock = this.#locks.get(event.key);
    if (change.record) {
      this.#locks.set(event.key, change.record);
      if (!lock) this.#unreported.add(event.key);
    } else {
      this.#locks.delete(event.key);
      this.#unreported.delete(event.key);
    }
    if (!lock) return;
    const remaining = new Set(change.record?.holders.map(identityOf));
    const cause = event.cause === 'acquired' ? 'seen' : (event.cause as ChangeCause);
    for (const holder of lock.holders.filter((each) => !remaining.has(identityOf(each)))) {
      if (this.#released.length < maxReleasesPerReport) this.#released.push({ lock, holder, time: event.time, cause });
      else this.#omitted++;
    }
  }

  /**
   * Returns the data for the next report. Clears the list of released locks, so that each release is reported only
   * once.
   */
  take(now: number): ReportInput {
    const input = { ...this.#state.snapshot(now), released: this.#released, releasedOmitted: this.#omitted };
    this.#released = [];
    this.#omitted = 0;
    this.#pending = false;
    this.#unreported.clear();
    return input;
  }
}
