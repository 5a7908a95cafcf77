/** Restores a server to a clean state between runs. */

import { within } from '../../common/platform/timeouts.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { ExternalNode } from '../../servers/runtimes/external/external-runtime.ts';
import type { RunningServer } from './server-spec.ts';

/** How long a reset may take before a lab server is restarted, in milliseconds. */
const resetTimeout = 3000;
/**
 * Timeout for resetting a server after a restart, in milliseconds. It is longer than `resetTimeout` in case the first
 * attempt failed only because the machine was busy.
 */
const timeoutAfterRestart = 20_000;

/**
 * Deletes a server's data. Deletion can fail if, for example, the password was changed, a script is stuck in a loop or
 * the server is paused. In that case, the server is killed and restarted with no data. External servers are never
 * restarted, and only lab data is deleted from them.
 * @throws HumanError if the reset still fails after a restart.
 * @throws HumanError if an external server contains data that does not belong to the lab.
 */
export async function resetServer({ node, service }: RunningServer, log: (line: string) => void): Promise<void> {
  if (node instanceof ExternalNode) return node.reset();
  try {
    await within(resetTimeout, service.reset(node.endpoint), noResponse);
  } catch (error) {
    log(`Restarting ${node.id} because it could not be reset: ${error}`);
    await node.kill();
    await node.restart({ empty: true });
    await within(timeoutAfterRestart, service.reset(node.endpoint), noResponse);
  }
}

function noResponse(): HumanError {
  return new HumanError('service-silent', text('The server did not respond.', '服务器没有响应。'));
}
