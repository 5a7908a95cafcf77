/** Makes the server answer a command with an error that a real server could return. */
import { errorText } from '../../../common/faults/fault-table.ts';
import { distinctErrors } from '../../../common/servers/server-errors.ts';
import { text } from '../../../common/text/text.ts';
import { linkOf } from '../execution.ts';
import type { ServiceFault } from './fault.ts';

export const serverError: ServiceFault = {
  case: ({ error }) => (error ? `reject:${error}` : 'reject:repeatedly'),
  before: ({ command, isDurable = false }) =>
    distinctErrors(command.possibleErrors?.() ?? [], isDurable).map((error) => ({ error })),
  canFollow: () => true,
  inject(stage, { fault, step }) {
    const { error } = fault;
    // The fault counts only if the link accepts it, because the error may be impossible in the connection's state.
    stage.injected.pop();
    if (!error || fault.side !== 'before') return;
    step.command.connection.errorInjector?.start({ error }, () => {
      stage.injected.push({ fault, step });
      stage.trace.fault('reject', linkOf(step), step, { error })();
      stage.isDamaged = true;
    });
  },
  describe: ({ who, command, within, error }) =>
    text(
      `${who} gets ${errorText(error).en} for ${command} ${within.en}.`,
      `${who} ${within['zh-cn']}发出 ${command}，收到${errorText(error)['zh-cn']}。`,
    ),
};
