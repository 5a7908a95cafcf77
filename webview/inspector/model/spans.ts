/**
 * Converts changes in the Inspector's records into spans. A span is an interval or a single instant on the timeline.
 */
import type { Fault, HistoryEvent, ServerState, SourceLine } from '../../../src/common/protocol/history.ts';
import type {
  Holder,
  LockRecord,
  TransactionRecord,
  Waiter,
  WarningRecord,
} from '../../../src/common/protocol/inspector/records.ts';
import { changeOf } from '../../../src/common/protocol/inspector/state.ts';

type Subject =
  | { readonly group: 'lock'; readonly record: LockRecord }
  | { readonly group: 'transaction'; readonly record: TransactionRecord }
  | { readonly group: 'warning'; readonly record: WarningRecord }
  | { readonly group: 'fault'; readonly record: Fault };
export type Group = Subject['group'];

export interface Span {
  readonly kind: 'hold' | 'wait' | 'transaction' | 'fault' | 'renewal' | 'warning';
  /**
   * The lane ID. Each lock and each database session has its own lane. Faults share one lane, and warnings share
   * another.
   */
  readonly lane: string;
  /** The most recent record received while the span was open. */
  subject: Subject;
  readonly client: string | undefined;
  line: SourceLine | undefined;
  stack: Holder['stack'];
  readonly from: number;
  /** When the span was first observed. This time is later than `from` if the span was discovered by sampling. */
  readonly seenAt: number;
  /** The end time, or Infinity while the span is open. */
  to: number;
  /** The reason the span ended. */
  cause: string;
}

type Actor = Pick<Holder & Waiter, 'client' | 'session' | 'task' | 'token' | 'since' | 'line' | 'stack'>;
type Role = readonly [kind: Span['kind'], actor: Actor];

export class SpanIndex {
  /** When the latest span ended. */
  lastEnd: number | undefined;
  #spans: Span[] = [];
  /** The spans that have not ended. The outer map is indexed by record key, and the inner map by role. */
  readonly #open = new Map<string, Map<string, Span>>();
  readonly #warningCounts = new Map<string, number>();

  get all(): readonly Span[] {
    return this.#spans;
  }

  get hasOpen(): boolean {
    return this.#open.size > 0;
  }

  apply(event: HistoryEvent): void {
    if (event.type === 'state') this.#change(event);
    else if (event.type === 'fault') {
      const key = `fault/${event.id}`;
      if (event.phase === 'end') this.#close(key, event.time, 'seen');
      else
        this.#update({ key, time: event.time, cause: 'seen' }, { group: 'fault', record: event }, [
          ['fault', { since: event.time }],
        ]);
    }
  }

  discardBefore(time: number): void {
    this.#spans = this.#spans.filter(({ to }) => to >= time);
  }

  #change(event: ServerState): void {
    const change = changeOf(event);
    if (!change) return;
    const { type, record } = change;
    if (!record) this.#close(event.key, event.time, event.cause);
    else if (type === 'lock') {
      const subject = { group: type, record };
      const holds = record.holders.map((holder): Role => ['hold', holder]);
      this.#update(event, subject, [...holds, ...record.waiters.map((waiter): Role => ['wait', waiter])]);
      if (event.cause === 'renewed') this.#instant(subject, ['renewal', { ...record.holders[0], since: event.time }]);
    } else if (type === 'transaction') {
      const waits: Role[] = record.state === 'blocked' ? [['wait', { ...record, since: record.stateSince }]] : [];
      this.#update(event, { group: type, record }, [['transaction', record], ...waits]);
    } else if (type === 'warning') {
      // An ongoing warning is also sent again when its text changes and when it ends.
      if (this.#warningCounts.get(event.key) === record.count) return;
      this.#warningCounts.set(event.key, record.count);
      this.#instant({ group: type, record }, [
        'warning',
        { since: record.time, line: record.line, stack: record.stack },
      ]);
    }
  }

  #update(
    { key, time, cause }: Pick<ServerState, 'key' | 'time' | 'cause'>,
    subject: Subject,
    roles: readonly Role[],
  ): void {
    const before = this.#open.get(key);
    const after = new Map<string, Span>();
    for (const role of roles) {
      const [kind, { client, session, token, since, line, stack }] = role;
      const id = `${kind} ${client} ${session} ${token} ${since}`;
      const span = before?.get(id) ?? after.get(id) ?? this.#add(subject, role, time);
      span.subject = subject;
      span.line ??= line;
      span.stack ??= stack;
      before?.delete(id);
      after.set(id, span);
    }
    this.#close(key, time, cause);
    if (after.size > 0) this.#open.set(key, after);
  }

  #close(key: string, time: number, cause: string): void {
    for (const span of this.#open.get(key)?.values() ?? []) {
      this.#end(span, Math.max(time, span.seenAt));
      span.cause = cause;
    }
    this.#open.delete(key);
    this.#warningCounts.delete(key);
  }

  #instant(subject: Subject, role: Role): void {
    const span = this.#add(subject, role, role[1].since);
    this.#end(span, span.from);
  }

  #end(span: Span, time: number): void {
    span.to = time;
    this.lastEnd = Math.max(time, this.lastEnd ?? 0);
  }

  #add(subject: Subject, [kind, { client, since, line, stack }]: Role, seenAt: number): Span {
    const { group, record } = subject;
    const lane = group === 'lock' || group === 'transaction' ? `${group}/${record.id}` : group;
    const span = {
      kind,
      lane,
      subject,
      client,
      line,
      stack,
      from: Math.min(since, seenAt),
      seenAt,
      to: Infinity,
      cause: '',
    };
    this.#spans.push(span);
    return span;
  }
}
