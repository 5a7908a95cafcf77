/**
 * Maintains a server's status record. The record combines status updates from the monitor with traffic gaps reported by
 * the proxy.
 */
import type { ServerRecord } from '../common/protocol/inspector/records.ts';
import { type Text, text } from '../common/text/text.ts';
import type { EventLog } from './event-log.ts';
import type { TrafficSink } from './traffic.ts';

type Gap = Parameters<TrafficSink['gap']>[1];

/** How long to keep showing a gap notice after the proxy stops skipping traffic, in nanoseconds. */
const gapNotice = 5e9;

const gapTexts: Readonly<Record<Gap, Text>> = {
  detail: text(
    'Traffic is heavy, so commands that do not affect locks are not recorded.',
    '流量较大，与锁无关的命令未被记录。',
  ),
  overload: text(
    'Traffic is too heavy to record completely. Short locks, transactions and warnings may be missing.',
    '流量过大，无法完整记录，可能遗漏短暂的锁、事务和警告。',
  ),
  unreadable: text(
    'A connection is encrypted or uses an unknown protocol. Its traffic is forwarded but not recorded.',
    '有连接已加密或使用了未知协议，其流量照常转发，但不会被记录。',
  ),
};

export class ServerStatus {
  readonly #log: EventLog;
  readonly #gaps = new Map<Gap, number>();
  #record: ServerRecord;

  constructor(log: EventLog, server: Pick<ServerRecord, 'id' | 'kind' | 'address'>, now: number) {
    const { id, kind, address } = server;
    this.#log = log;
    this.#record = { id, kind, address, state: 'connecting', version: '', limitations: [] };
    this.update({}, now);
  }

  update(change: Partial<ServerRecord>, now: number): void {
    this.#record = { ...this.#record, ...change };
    const gaps = Array.from(this.#gaps.keys(), (code) => ({ code, text: gapTexts[code] }));
    this.#log.put('server', { ...this.#record, limitations: [...gaps, ...this.#record.limitations] }, 'seen', now);
  }

  gap(reason: Gap, now: number): void {
    const isNew = !this.#gaps.has(reason);
    this.#gaps.set(reason, now);
    if (isNew) this.update({}, now);
  }

  tick(now: number): void {
    for (const [reason, time] of this.#gaps) {
      if (now - time <= gapNotice) continue;
      this.#gaps.delete(reason);
      this.update({}, now);
    }
  }
}
