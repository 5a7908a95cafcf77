/** Finds the command that changed a message, a registration or a key in a run with services. */
import { type Cause, cheapest, confirmedAt, type KnownChanges, maxCandidates, reportDelay } from './cause-matching.ts';
import { argumentsOf, fieldOf, isStreamEntry, parseRow, rowIdOf, tableOf } from './json-rows.ts';
import type { Change, FaultInterval, RunOperation } from './model-types.ts';
import { insertSorted, recentAt, startTime } from './sorted-lists.ts';

const writeCommand =
  /\.(set\w*|create|del\w*|unlink|eval\w*|fcall|xadd|xdel|hset\w*|hdel|incr\w*|put|register|cancel|prepare|commit|rollback|ack)$/;
const brokerCommands = new Map([
  ['prepared', /\.prepare$/],
  ['ended', /\.(commit|rollback)$/],
  ['delivered', /\.commit$/],
  ['acknowledged', /\.ack$/],
]);

/** The cost of a command that has already caused such a change. */
const takenCost = 4;

export class KeyWrites {
  readonly #commands: RunOperation[] = [];
  /** The content of each stream entry, by entry ID. */
  readonly #entries = new Map<unknown, string>();
  readonly #faults: readonly FaultInterval[];

  constructor(faults: readonly FaultInterval[]) {
    this.#faults = faults;
  }

  add(command: RunOperation): void {
    if (writeCommand.test(command.name)) insertSorted(this.#commands, command, startTime);
  }

  find(change: Change, known: KnownChanges): Cause | undefined {
    const { service, key, value, time, cause } = change.state;
    if (cause === 'expired' || key === 'standing' || tableOf(key) === 'overdue') return undefined;
    if (value && isStreamEntry(key)) this.#entries.set(rowIdOf(key), value);
    const erased = this.#faults.findLast(
      ({ kind, target, from }) => value === null && kind === 'restart-empty' && target === service && from <= time,
    );
    const commands = recentAt(this.#commands, time, maxCandidates).filter(({ from }) => from >= (erased?.from ?? 0));
    const isTaken = (command: RunOperation): boolean =>
      known(command).some(({ state }) => state.key === key || (brokerCommands.has(cause) && state.cause === cause));
    const costOf = (command: RunOperation): number => {
      const mismatch = mismatchOf(command, change, this.#entries);
      return Number.isFinite(mismatch) && isTaken(command) ? mismatch + takenCost : mismatch;
    };
    // A broker reports every message in order, whereas a poll of a key sees only the latest write.
    const command = cheapest(brokerCommands.has(cause) ? commands : commands.reverse(), costOf);
    return command && { command, isReliable: costOf(command) <= 1 };
  }
}

/** Rates how badly a command fits a change: 0 for a perfect fit, or Infinity if it is not the cause. */
function mismatchOf(command: RunOperation, { state, before }: Change, entries: ReadonlyMap<unknown, string>): number {
  const { name, reply, outcome } = command;
  const { key, value, cause, time } = state;
  const args = argumentsOf(command);
  if (name.startsWith('rocketmq.')) {
    const isSame =
      brokerCommands.get(cause)?.test(name) &&
      fieldOf(command.args, 'key') === fieldOf(parseRow(value ?? before ?? ''), 'key');
    return !isSame ? Infinity : outcome === 'ok' && time < (command.to ?? time) + reportDelay ? 0 : 1;
  }
  if (time > confirmedAt(command) + reportDelay) return Infinity;
  // Only Consul's catalog is observed, not its key-value store or its sessions.
  if (name.startsWith('consul.') && /^\/v1\/(kv|session)\//.test(String(args[0]))) return Infinity;
  if (!/^(redis|zookeeper)\./.test(name)) {
    return (value ?? '').length < (before ?? '').length === name.endsWith('.cancel') ? 0 : Infinity;
  }
  if (!args.includes(isStreamEntry(key) ? tableOf(key) : key)) return Infinity;
  if (reply === rowIdOf(key)) return value === null ? Infinity : 0;
  if (reply === 0 || (name === 'redis.xadd' && outcome === 'ok')) return Infinity;
  if (/\.(set|create)$/.test(name)) return reply !== null && (value === '' || args.includes(value)) ? 0 : Infinity;
  if (!isStreamEntry(key)) return args.includes(value ?? before) ? 1 : 2;
  if (value === null) return args.includes(rowIdOf(key)) ? 1 : Infinity;
  // A script either copies another entry or receives the new entry's content.
  const [content] = Object.values(parseRow(value) ?? {}).sort((a, b) => String(b).length - String(a).length);
  return args.some((one) => one === content || entries.get(one) === value) ? 1 : Infinity;
}
