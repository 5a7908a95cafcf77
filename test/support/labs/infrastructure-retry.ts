/**
 * The retry policy for scripts and tests. A run is retried after an infrastructure failure, but never because its
 * verdict was unexpected.
 */
import type { Verdict } from '../../../src/common/protocol/history.ts';

type Outcome = Pick<Verdict, 'outcome' | 'reason'>;

const maxAttempts = 3;

/**
 * Returns whether the run could not be checked because the machine was overloaded or an observer missed events.
 * `timeout` and `service-down` do not qualify, because the code under test can hang or crash a server.
 */
export function isInfrastructureFailure({ outcome, reason }: Outcome): boolean {
  return outcome === 'aborted' && (reason === 'starved' || reason === 'observer-disconnected');
}

/**
 * Retries `run` after an infrastructure failure, and reports every retry. Makes at most `maxAttempts` attempts and
 * returns the last result.
 */
export async function retryInfrastructureFailures<T extends { readonly verdict: Outcome; readonly file: string }>(
  run: () => Promise<T>,
  report: (line: string) => void = console.log,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    const result = await run();
    if (attempt === maxAttempts || !isInfrastructureFailure(result.verdict)) return result;
    report(`Retrying after attempt ${attempt} of ${maxAttempts} (${result.verdict.reason}). History: ${result.file}`);
  }
}
