/**
 * English text for a run's steps. Each step must be a single clause, must name a process or server, and must be shorter
 * than 110 characters. Never use an operation name as a verb, because the code under test can choose any name.
 */
import type { Text } from '../../src/common/protocol/text.ts';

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
  hearsNothing: (who: string, command: string, from: string) => `${who} gets no response from ${from} to ${command}`,
  fails: (who: string, command: string, to: string) => `The ${command} request from ${who} to ${to} fails`,
};
