/** Recognizes commands that a driver rejected, without sending them, because it had lost its connection. */

import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { type Text, text } from '../../src/common/text/text.ts';

export const notSentText: Text = text('not sent: no connection', '未发送：连接已断开');

export function wasNotSent({ outcome, error = '', service, name }: RunOperation): boolean {
  // The error of a call to another process may quote an error from that process's own driver.
  if (service === undefined || name.startsWith('call ')) return false;
  return (
    /not queryable|in closed state|^Stream isn't writeable/.test(error) ||
    (outcome === 'fail' && error.startsWith('ConnectionLoss'))
  );
}
