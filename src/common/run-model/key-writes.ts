/** Finds the command that changed a message, a registration, a lock or another key. */
import { hasTrait, isWritingScript } from '../commands/traits.ts';
import {
  type Cause,
  cheapest,
  confirmedAt,
  type KnownChanges,
  type MatchedRun,
  maxCandidates,
  reportDelay,
} from './cause-matching.ts';
import { argumentsOf, fieldOf, isStreamEntry, parseRow, rowIdOf, tableOf } from './json-rows.ts';
import type { Change, RunOperation } from './model-types.ts';
import { insertSorted, lastIndex, startTime } from './sorted-lists.ts';

/** A time to live and a consumer group are not part of the observed value. */
const changesValue = (name: string): boolean =>
  isWritingScript(name) || (hasTrait(name, 'write', 'denyoom') && !hasTrait(name, 'expires', 'group'));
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
  readonly #run: MatchedRun;

  constructor(run: MatchedRun) {
    this.#run = run;
  }

  add(command: RunOperation): void {
    if (changesValue(command.name) && !wasRejected(command)) insertSorted(this.#commands, command, startTime);
  }

  /** @param lastSeen when the key's previous state was reported */
  find(change: Change, known: KnownChanges, lastSeen: number): Cause | undefined {
    const { service, key, value, time, cause } = change.state;
    if (cause === 'expired' || cause === 'closeSession' || key === 'standing' || tableOf(key) === 'overdue')
      return undefined;
    if (value && isStreamEntry(key)) this.#entries.set(rowIdOf(key), value);
    const erased = this.#run
      .faultsOf('restart-empty')
      .findLast(({ target, from }) => value === null && target === service && from <= time);
    const commands = this.#candidates(time).filter(({ from }) => from >= (erased?.from ?? 0));
    const isTaken = (command: RunOperation): boolean =>
      known(command).some(({ state }) => state.key === key || (brokerCommands.has(cause) && state.cause === cause));
    const costOf = (command: RunOperation): number => {
      const mismatch = mismatchOf(command, change, this.#entries, this.#run);
      return Number.isFinite(mismatch) && isTaken(command) ? mismatch + takenCost : mismatch;
    };
    // If the observer missed a holder, the value that it last saw was removed by the first of several deletions.
    const removals = value === null ? commands.filter(({ from, outcome }) => from > lastSeen && outcome === 'ok') : [];
    // A broker reports every message in order, whereas a poll of a key sees only the latest write.
    const command = cheapest(brokerCommands.has(cause) ? commands : [...removals, ...commands.reverse()], costOf);
    return command && { command, isReliable: costOf(command) <= 1 };
  }

  /** Returns the latest commands. Rejected ones are discarded, so that polling for a lock cannot displace the others. */
  #candidates(time: number): RunOperation[] {
    const found: RunOperation[] = [];
    for (let i = lastIndex(this.#commands, time, startTime); i >= 0 && found.length < maxCandidates; i--) {
      const command = this.#commands[i] as RunOperation;
      if (wasRejected(command)) this.#commands.splice(i, 1);
      else found.push(command);
    }
    return found.reverse();
  }
}

const wasRejected = ({ name, outcome, reply }: RunOperation): boolean =>
  outcome === 'fail' || reply === 0 || (reply === null && /\.(set|create)$/i.test(name));

/** Rates how badly a command fits a change: 0 for a perfect fit, or Infinity if it is not the cause. */
function mismatchOf(
  command: RunOperation,
  { state, before }: Change,
  entries: ReadonlyMap<unknown, string>,
  run: MatchedRun,
): number {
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
    const unlists = name.endsWith('.cancel') || args.includes('OUT_OF_SERVICE');
    return (value ?? '').length < (before ?? '').length === unlists ? 0 : Infinity;
  }
  // The value of a lock queue is the path of its first znode.
  if (before?.startsWith(`${key}/`)) return name.endsWith('.delete') && command.key === before ? 0 : Infinity;
  // ZooKeeper appends a ten-digit sequence number to the requested path.
  if (name === 'zookeeper.create' && value !== null && command.key === key.slice(0, -10))
    return reply === key ? 0 : outcome !== 'ok' && state.owner === command.process ? 1 : Infinity;
  if (command.key !== key && !args.includes(isStreamEntry(key) ? tableOf(key) : key)) return Infinity;
  if (reply === rowIdOf(key)) return value === null ? Infinity : 0;
  if (name === 'redis.xadd' && outcome === 'ok') return Infinity;
  if (/\.(set|create)$/i.test(name)) return value === '' || args.includes(value) ? 0 : Infinity;
  if (hasTrait(name, 'deletes') && !isStreamEntry(key)) return value === null ? 0.5 : Infinity;
  // A script that returns the reply of its SET fits better than the cleanup script that follows it.
  if (reply === 'OK' && args.includes(value)) return 0.5;
  // A release script removes the key or hands it to the next client. Another script may only have renewed the lease.
  if (before !== null && run.parentOf(command)?.name === 'release')
    return args.includes(before) ? 0 : value === null ? 0.5 : 2;
  if (!isStreamEntry(key)) return args.includes(value ?? before) ? 1 : 2;
  if (value === null) return args.includes(rowIdOf(key)) ? 1 : Infinity;
  // A script either copies another entry or receives the new entry's content.
  const [content] = Object.values(parseRow(value) ?? {}).sort((a, b) => String(b).length - String(a).length);
  return args.some((one) => one === content || entries.get(one) === value) ? 1 : Infinity;
}
