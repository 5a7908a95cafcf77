/**
 * Detects operations that always throw. Workloads normally tolerate errors, because injected faults are expected to
 * cause them. However, an operation that throws every time in a fault-free run has a bug.
 */
import type { Completion, Unrecorded } from '../../common/protocol/history.ts';
import { type ClientError, clientError } from '../processes/client-errors.ts';
import { isWaitTimeout } from '../recording/wait-timeout.ts';
import type { Stage } from '../stage/stage.ts';

/**
 * Runs a workload and checks for operations that always throw. Skips the check if a fault was injected or a command
 * received no response.
 * @throws ClientError 'threw' if an operation was called several times and threw every time.
 */
export async function failIfAlwaysThrows(stage: Pick<Stage, 'listen'>, run: () => Promise<void>): Promise<void> {
  const calls: string[] = [];
  const errors: Unrecorded<Completion>[] = [];
  let excused = false;
  const unlisten = stage.listen((event) => {
    if (event.type === 'fault' && event.fault !== 'time-skip') excused = true;
    if (event.type !== 'invoke' && event.type !== 'info') return;
    const isCommand = event.parent !== undefined || event.service !== undefined;
    if (isCommand) excused ||= event.type === 'info';
    else if (event.type === 'invoke') calls.push(event.operation);
    else errors.push(event);
  });
  const failure = (): ClientError | undefined => (excused ? undefined : persistentError(calls, errors));
  try {
    await run();
  } catch (error) {
    // The workload may have timed out because an operation threw. In that case, report the operation's error.
    throw (isWaitTimeout(error) && failure()) || error;
  } finally {
    unlisten();
  }
  const error = failure();
  if (error) throw error;
}

function persistentError(calls: readonly string[], errors: readonly Unrecorded<Completion>[]): ClientError | undefined {
  for (const { process, operation, error = '', line } of errors) {
    const thrown = errors.filter((each) => each.operation === operation).length;
    if (thrown > 1 && thrown === calls.filter((name) => name === operation).length) {
      return clientError({ kind: 'threw', process, operation, error, stack: '', line });
    }
  }
  return undefined;
}
