/** Emptying a server whatever the code that had it before has done to it. */

import { within } from '../../platform/timeouts.ts';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';
import { ExternalNode } from '../../runtimes/external/external-runtime.ts';
import type { RunningServer } from './server-spec.ts';

/** A server of ours that does not let itself be emptied for so long is started anew, ms. */
const resetTimeout = 3000;
/** One that has just been started may have been slow for no other reason than a busy machine, ms. */
const timeoutAfterRestart = 20_000;

/**
 * Empties a server. One that cannot be (its password was changed, it is busy with an endless script, it was told to pause)
 * is killed and started without its data, if the lab started it. An external server loses only the lab's own data.
 * @throws HumanError of the runtime when that does not help, or when an external server contains foreign data
 */
export async function resetServer({ node, service }: RunningServer, log: (line: string) => void): Promise<void> {
  if (node instanceof ExternalNode) return node.reset();
  try {
    await within(resetTimeout, service.reset(node.endpoint), silent);
  } catch (error) {
    log(`${node.id} could not be emptied, and is started anew: ${error}`);
    await node.kill();
    await node.restart({ empty: true });
    await within(timeoutAfterRestart, service.reset(node.endpoint), silent);
  }
}

function silent(): HumanError {
  return new HumanError('service-silent', text('The server did not answer.', '服务器没有响应。'));
}
