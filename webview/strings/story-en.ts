/**
 * English text for a run's steps. Each step must be a single clause, must name a process or server, and must be shorter
 * than 110 characters. Never use an operation name as a verb, because the code under test can choose any name.
 */
import type { Text } from '../../src/protocol/text.ts';

const about = (what: string): string => (what ? ` for ${what}` : '');

export const storyEn = {
  /** The accessible name of the list of steps. */
  title: 'Steps',
  /** Joins names as 'A, B and C'. */
  join: (names: readonly string[]) => [names.slice(0, -1).join(', '), names.at(-1)].filter(Boolean).join(' and '),
  asks: (who: string) => `${who} requests the lock`,
  /** @param tries the number of attempts, including the successful one */
  gets: (who: string, tries: number) =>
    tries > 1 ? `${who} acquires the lock after ${tries} attempts` : `${who} acquires the lock`,
  /** @param others the clients that still hold the lock */
  getsBeside: (who: string, others: string) => `${who} acquires the lock while it is still held by ${others}`,
  believes: (who: string) => `${who} wrongly assumes that it holds the lock`,
  isRefused: (who: string) => `${who} fails to acquire the lock`,
  givesBack: (who: string) => `${who} releases the lock`,
  runsOut: (who: string) => `${who}’s lease expires`,
  sessionEnds: (who: string) => `${who}’s session ends, which releases its lock`,
  removes: (who: string, command: string, whose: string) => `${who}’s ${command} deletes ${whose}’s lock`,
  findsItLost: (who: string) => `${who} finds that it no longer holds the lock`,
  stopsWork: (who: string) => `${who} stops its work early`,
  writes: (who: string) => `${who} writes to the store`,
  /** @param whose the client whose write is overwritten */
  writesOver: (who: string, whose: string) => `${who} overwrites ${whose}’s write`,
  isWithheld: (who: string) => `${who} detects that it lost the lock and skips its write`,
  storeRefuses: (who: string) => `The store rejects ${who}’s write`,
  watch: (n: number, nodes: number) =>
    `${n} waiters watch ${nodes === 1 ? 'the same node' : `${nodes} different nodes`}`,
  rejoins: (server: string) => `${server} reconnects to the other servers`,
  looksAgain: (who: string) => `${who} wakes up, rechecks the queue and keeps waiting`,
  wakes: (n: number) => (n === 1 ? 'One waiter wakes up' : `${n} waiters wake up`),
  say: (text: Text) => text.en,
  atBreakpoint: (who: string) => `${who} pauses at a breakpoint`,
  isBack: (who: string) => `${who} restarts`,
  sends: (who: string, command: string, to: string) => `${who} sends ${command} to ${to}`,
  hearsNothing: (who: string, command: string, from: string, id: string) =>
    `${who} gets no response from ${from} to ${command}${about(id)}`,
  fails: (who: string, command: string, to: string, id: string) =>
    `The ${command} request${about(id)} from ${who} to ${to} fails`,
  /** @param id the ID of the related order or request */
  does: (who: string, task: string, id: string, times: number) =>
    `${who} handles the ${task} request${about(id)}${times > 1 ? ` (${times} times)` : ''}`,
  refuses: (who: string, task: string, id: string, reason: string) =>
    `${who} rejects the ${task} request${about(id)}${reason ? `: ${reason}` : ''}`,
  /** The receiver already has this version or a newer one. */
  ignores: (who: string, task: string, id: string) =>
    `${who} ignores the ${task} request${about(id)} as duplicate or stale`,
  /** Describes a lookup that returns an address. */
  isTold: (who: string, answer: string) => `${who}’s lookup returns ${answer}`,
  /**
   * Describes a lookup that cannot get a reliable result. The client reports the failure instead of guessing an
   * address.
   */
  knowsNot: (who: string) => `${who} reports that the address is unknown`,
  /** Describes a transaction step that is never compensated. */
  isLeft: (who: string, task: string, id: string) => `${who} is never asked to undo the ${task} step${about(id)}`,
  stopsTrying: (who: string, row: string) => `${who} stops retrying ${row}`,
  answers: (who: string, answer: string, id: string) => `${who} returns ${answer}${about(id)}`,
  answersCheck: (who: string, decision: string, id: string) =>
    `${who} responds to the status check${about(id)} with ${decision}`,
  delivers: (broker: string, id: string, isAgain: boolean) => `${broker} delivers ${id}${isAgain ? ' again' : ''}`,
  lists: (registry: string, instances: string) => `${registry} lists ${instances || 'no instances'}`,
  isAsked: (who: string, task: string, id: string) => `${who} receives the ${task} request${about(id)}`,
  knows: (server: string, value: string, key: string) => `${key} changes to ${value} on ${server}`,
  /** @param state the row's new status, or '' if it has none */
  changes: (who: string, row: string, server: string, state: string) =>
    state ? `${who} sets ${row} to ${state}` : `${who} writes ${row} to ${server}`,
  deletes: (who: string, row: string, server: string) => `${who} deletes ${row} from ${server}`,
  /** Describes a process that is blocked by another transaction's row lock. */
  waits: (who: string, row: string) => `${who} waits for a lock on ${row}`,
};
