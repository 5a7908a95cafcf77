/** The words of a run's story in English: each a short clause with who and what. */
import type { Text } from '../../src/protocol/text.ts';

const about = (what: string): string => (what ? ` for ${what}` : '');

export const storyEn = {
  /** What the list of moments is called. */
  title: 'How it came about',
  asks: (who: string) => `${who} asks for the lock`,
  /** @param tries how often it had to ask */
  gets: (who: string, tries: number) => (tries > 1 ? `${who} gets the lock, at try ${tries}` : `${who} gets the lock`),
  /** @param others who have it, too */
  getsBeside: (who: string, others: string) => `${who} gets the lock as well, beside ${others}`,
  /** It is wrong. */
  believes: (who: string) => `${who} believes that it has the lock`,
  isRefused: (who: string) => `${who} does not get the lock`,
  givesBack: (who: string) => `${who} gives the lock back`,
  runsOut: (who: string) => `${who}’s lease runs out`,
  sessionEnds: (who: string) => `${who}’s session ends, and its lock with it`,
  removes: (who: string, command: string, whose: string) => `${who}’s ${command} removes ${whose}’s lock`,
  findsItLost: (who: string) => `${who} finds that the lock is no longer its own`,
  stopsWork: (who: string) => `${who} stops its work`,
  writes: (who: string) => `${who} writes`,
  /** @param whose write it replaces */
  writesOver: (who: string, whose: string) => `${who} writes over what ${whose} wrote`,
  isWithheld: (who: string) => `${who} knows that it is late, and writes nothing`,
  storeRefuses: (who: string) => `The store refuses ${who}’s write`,
  watch: (n: number, nodes: number) =>
    `${n} waiters watch ${nodes === 1 ? 'the same node' : `${nodes} different nodes`}`,
  rejoins: (server: string) => `${server} reaches the other servers again`,
  looksAgain: (who: string) => `${who} is woken, looks at the queue again, and waits on`,
  wakes: (n: number) => (n === 1 ? 'One waiter is woken' : `${n} waiters are woken`),
  say: (words: Text) => words.en,
  atBreakpoint: (who: string) => `${who} waits at a breakpoint`,
  /** It was started again. */
  isBack: (who: string) => `${who} is back`,
  sends: (who: string, command: string, to: string) => `${who} sends ${command} to ${to}`,
  hearsNothing: (who: string, command: string, from: string, id: string) =>
    `${who} gets no reply to its ${command}${about(id)} from ${from}`,
  fails: (who: string, command: string, to: string, id: string) => `${who}’s ${command}${about(id)} fails at ${to}`,
  /** @param id the order or the request that it is for */
  does: (who: string, task: string, id: string, times: number) =>
    `${who} does ${task}${about(id)}${times > 1 ? `, ${times} times` : ''}`,
  refuses: (who: string, task: string, id: string, reason: string) =>
    `${who} refuses ${task}${about(id)}${reason ? `: ${reason}` : ''}`,
  /** It has the same already, or something newer. */
  ignores: (who: string, task: string, id: string) => `${who} ignores ${task}${about(id)}: nothing is new in it`,
  /** It has asked, and this is what it heard. */
  isTold: (who: string, answer: string) => `${who} is told ${answer}`,
  /** It has asked, and nobody could say; it does not guess. */
  knowsNot: (who: string) => `${who} says that it does not know`,
  /** Nobody has it undo what it did. */
  isLeft: (who: string, task: string, id: string) => `Nobody asks ${who} to take back ${task}${about(id)}`,
  stopsTrying: (who: string, row: string) => `${who} gives up on ${row}`,
  answers: (who: string, answer: string, id: string) => `${who} answers ${answer}${about(id)}`,
  answersCheck: (who: string, word: string, id: string) => `${who} answers the check${about(id)} with ${word}`,
  delivers: (broker: string, id: string, isAgain: boolean) => `${broker} delivers ${id}${isAgain ? ' again' : ''}`,
  lists: (registry: string, instances: string) => `${registry} lists ${instances || 'nobody'}`,
  isAsked: (who: string, task: string, id: string) => `${who} is asked to ${task}${about(id)}`,
  knows: (server: string, value: string, key: string) => `${server} has ${value} as ${key}`,
  /** @param state what the row has come to, where it says so */
  changes: (who: string, row: string, server: string, state: string) =>
    state ? `${who} sets ${row} to ${state}` : `${who} writes ${row} to ${server}`,
  deletes: (who: string, row: string, server: string) => `${who} deletes ${row} from ${server}`,
  /** Another transaction has locked it. */
  waits: (who: string, row: string) => `${who} waits for ${row}, which is locked`,
};
