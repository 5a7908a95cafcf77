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

export class ChangeAttribution {
  readonly #changes = new Map<string, Change[]>();
  readonly #commands = new Map<string, Operation[]>();

  /** Records a key change that a server reported. */
  changed(change: Change): void {
    // Lease and session expirations are not caused by a command.
    if (change.cause === 'expired' || change.cause === 'closeSession') return;
    const key = change.left ?? change.key;
    const commands = this.#commands.get(key) ?? [];
    const index = commands.findLastIndex((command) => fits(change, command));
    if (index >= 0) change.by = commands.splice(index, 1)[0];
    else remember(this.#changes, key, change);
  }

  /** Records a command that has received its response or will never receive one. */
  completed(command: Operation): void {
    if (command.key === undefined || !effective(command)) return;
    const changes = this.#changes.get(command.key) ?? [];
    const index = changes.findIndex((change) => fits(change, command));
    const change = index >= 0 ? changes.splice(index, 1)[0] : undefined;
    if (change) change.by = command;
    else remember(this.#commands, command.key, command);
  }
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
  if (change.value !== null) return args.includes(change.value);
  // A null value means that the key was removed, which rules out `set` and `create` commands.
  return !/\.(set|create)$/i.test(command.name);
}
