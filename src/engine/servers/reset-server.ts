/** Resets a server, whatever state the previous run left it in. */

import { within } from '../../platform/timeouts.ts';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';
import { ExternalNode } from '../../runtimes/external/external-runtime.ts';
import type { RunningServer } from './server-spec.ts';

/** How long a reset may take before a lab server is restarted, in milliseconds. */
const resetTimeout = 3000;
/**
 * Timeout for resetting a server after a restart, in milliseconds. It is longer than `resetTimeout` in case the first
 * attempt failed only because the machine was busy.
 */
const timeoutAfterRestart = 20_000;

/**
 * Deletes a server's data. If that fails (for example, because the password was changed, a script is looping or the
 * server is paused), kills the server and restarts it empty. An external server is never restarted and loses only the
 * lab's own data.
 * @throws HumanError if the restart does not help, or if an external server contains foreign data.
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
