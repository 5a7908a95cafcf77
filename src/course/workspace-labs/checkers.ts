/** The checkers that are available in `lab.json`. */
import { checkExclusion } from '../../engine/checkers/locks/exclusion/mutual-exclusion.ts';
import { checkLock } from '../../engine/checkers/locks/granted-and-released.ts';
import { checkCrashRecovery } from '../../engine/checkers/locks/leases/crash-recovery.ts';
import { checkSelfWait } from '../../engine/checkers/locks/waiting/waiting-for-own-lock.ts';
import type { Scene } from '../lab.ts';
import type { CheckerData } from './schema.ts';

/** Default for `slack`, the longest time in milliseconds that a waiting client may take to retry. */
const defaultSlack = 500;

/** @param key the key to check if `checker` does not specify one */
export function checkerOf(checker: CheckerData, key: string): Scene['check'] {
  const checkedKey = checker.key ?? key;
  switch (checker.check) {
    case 'mutual-exclusion':
      return (events) => checkLock(events, checkedKey, checkExclusion);
    case 'recovery': {
      const { dead, slack = defaultSlack } = checker;
      const options = { slack, ...(dead === undefined ? {} : { dead }) };
      return (events) => checkLock(events, checkedKey, (seen) => checkCrashRecovery(seen, checkedKey, options));
    }
    case 'self-wait':
      return (events) => checkLock(events, checkedKey, checkSelfWait);
  }
}
