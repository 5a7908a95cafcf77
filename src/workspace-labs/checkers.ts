/** The checks that a lab's file can name. */
import { checkExclusion } from '../checkers/locks/exclusion/mutual-exclusion.ts';
import { checkLock } from '../checkers/locks/granted-and-released.ts';
import { checkCrashRecovery } from '../checkers/locks/leases/crash-recovery.ts';
import { checkSelfWait } from '../checkers/locks/waiting/waiting-for-own-lock.ts';
import type { Scene } from '../course/lab.ts';
import type { CheckerData } from './schema.ts';

/** The longest pause of a waiter between two tries that a lab need not mention, ms. */
const usualSlack = 500;

/** @param key what is judged where `checker` names none */
export function checkerOf(checker: CheckerData, key: string): Scene['check'] {
  const about = checker.key ?? key;
  switch (checker.check) {
    case 'mutual-exclusion':
      return (events) => checkLock(events, about, checkExclusion);
    case 'recovery': {
      const { dead, slack = usualSlack } = checker;
      const options = { slack, ...(dead === undefined ? {} : { dead }) };
      return (events) => checkLock(events, about, (seen) => checkCrashRecovery(seen, about, options));
    }
    case 'self-wait':
      return (events) => checkLock(events, about, checkSelfWait);
  }
}
