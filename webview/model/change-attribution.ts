/**
 * Joins what a server reports with the command that did it. The two come over different connections, each with its own delay, so
 * they are matched by key, value and time, once the command's reply is known.
 */
import type { Change, Operation } from './run-types.ts';

/** A server's report reaches the recorder at most so long after the reply to the command that caused it, ns. */
const reportDelay = 250e6;
/** Stamps of two processes on one clock differ by no more than this for things that happen at once, ns. */
const stampSlack = 1e6;
/** How many recent ones of each are looked through for a partner. */
const reach = 32;

const reads = /\.(get|mget|exists|children|ttl|pttl|time|ping|info|watch|sync|getchildren|getdata|select)$/i;

export class ChangeAttribution {
  readonly #changes = new Map<string, Change[]>();
  readonly #commands = new Map<string, Operation[]>();

  /** A server said that a key changed. */
  changed(change: Change): void {
    // A lease that runs out is nobody's doing, and neither is a session that does.
    if (change.cause === 'expired' || change.cause === 'closeSession') return;
    const key = change.left ?? change.key;
    const commands = this.#commands.get(key) ?? [];
    const index = commands.findLastIndex((command) => fits(change, command));
    if (index >= 0) change.by = commands.splice(index, 1)[0];
    else remember(this.#changes, key, change);
  }

  /** A command has its reply, or will have none. */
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

/** Whether a command changed something, or may have: nobody knows when its reply was lost. */
function effective({ name, outcome, reply }: Operation): boolean {
  if (reads.test(name) || outcome === 'fail' || outcome === 'pending') return false;
  // ZooKeeper has nothing to reply to a delete that was done.
  if (/\.delete$/.test(name)) return true;
  return outcome === 'info' || !(reply === null || reply === 0 || reply === false);
}

function fits(change: Change, command: Operation): boolean {
  if (change.time < command.from - stampSlack) return false;
  if (change.time > (command.to ?? Number.POSITIVE_INFINITY) + reportDelay) return false;
  if (change.left !== undefined) return /\.delete$/i.test(command.name);
  const args = Array.isArray(command.args) ? command.args : [];
  if (change.value !== null) return args.includes(change.value);
  // Only a removal names no value, or the value that it removes.
  return !/\.(set|create)$/i.test(command.name);
}
