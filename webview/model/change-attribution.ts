/**
 * Matches each change that a server reports to the command that caused it. Changes and commands arrive over separate
 * connections with different delays, so they are matched by key, value and time once the command completes.
 */
import type { Change, Operation } from './run-types.ts';

/** Maximum delay between a command's response and the report of its change, in nanoseconds. */
const reportDelay = 250e6;
/** Maximum difference between two processes' timestamps for simultaneous events, in nanoseconds. */
const stampSlack = 1e6;
/** Maximum number of unmatched changes to keep for each key. The same limit applies to unmatched commands. */
const reach = 32;

const reads = /\.(get|mget|exists|children|ttl|pttl|time|ping|info|watch|sync|getchildren|getdata|select)$/i;
const scripts = /\.(eval|evalsha|fcall)$/;

export class ChangeAttribution {
  readonly #changes = new Map<string, Change[]>();
  readonly #commands = new Map<string, Operation[]>();
  /** Commands that are meant to remove their key. Any other script may have been a renewal or a failed attempt. */
  readonly #removals = new WeakSet<Operation>();

  /** Records a key change that a server reported. */
  changed(change: Change): void {
    // Lease and session expirations are not caused by a command.
    if (change.cause === 'expired' || change.cause === 'closeSession') return;
    const key = change.left ?? change.key;
    const commands = this.#commands.get(key) ?? [];
    const fitting = commands.filter((command) => fits(change, command));
    change.by =
      fitting.findLast((command) => this.#isCertain(change, command)) ??
      fitting.findLast((command) => namesValue(change, command));
    if (change.by) commands.splice(commands.indexOf(change.by), 1);
    if (!change.by || !this.#isCertain(change, change.by)) remember(this.#changes, key, change);
  }

  /** Records a command that has received its response or will never receive one. */
  completed(command: Operation, parent: Operation | undefined): void {
    if (command.key === undefined || !effective(command)) return;
    if (parent?.name === 'release' || /\.(del|delete|unlink)$/.test(command.name)) this.#removals.add(command);
    const changes = this.#changes.get(command.key) ?? [];
    const fitting = changes.filter((change) => fits(change, command));
    const change =
      fitting.find((one) => this.#isCertain(one, command)) ??
      fitting.find((one) => !one.by && namesValue(one, command));
    if (change) change.by = command;
    if (change && this.#isCertain(change, command)) changes.splice(changes.indexOf(change), 1);
    else remember(this.#commands, command.key, command);
  }

  /** Returns whether a match is final. Otherwise, a better command may still complete. */
  #isCertain({ value, before }: Change, command: Operation): boolean {
    const isPlainWrite = value !== null && (before === null || !scripts.test(command.name));
    return isPlainWrite || this.#removals.has(command);
  }
}

/** Returns whether a command contains the value that was written or removed. */
function namesValue({ value, before }: Change, { args }: Operation): boolean {
  return Array.isArray(args) && args.includes(value ?? before);
}

function remember<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key) ?? [];
  list.push(item);
  if (list.length > reach) list.shift();
  lists.set(key, list);
}

/** Returns whether a command may have changed data. This includes writes whose response was lost. */
function effective({ name, outcome, reply }: Operation): boolean {
  if (reads.test(name) || outcome === 'fail' || outcome === 'pending') return false;
  // A successful ZooKeeper delete returns no value.
  if (/\.delete$/.test(name)) return true;
  return outcome === 'info' || !(reply === null || reply === 0 || reply === false);
}

function fits(change: Change, command: Operation): boolean {
  if (change.time < command.from - stampSlack) return false;
  if (change.time > (command.to ?? Number.POSITIVE_INFINITY) + reportDelay) return false;
  if (change.left !== undefined) return /\.delete$/i.test(command.name);
  const args = Array.isArray(command.args) ? command.args : [];
  // A release script can hand the lock directly to the next client.
  const handsOver = change.before !== null && scripts.test(command.name) && args.includes(change.before);
  if (change.value !== null) return handsOver || args.includes(change.value);
  // A null value means that the key was removed, which rules out `set` and `create` commands.
  return !/\.(set|create)$/i.test(command.name);
}
