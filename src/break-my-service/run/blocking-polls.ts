/** A worker that waits in a blocking Redis command looks for lost or delayed work only when that command times out. */
import type { AppCommand } from '../deploy/traffic/gateway.ts';
import type { AppStage } from './stage.ts';

/** The longest timeout that a run waits for, in milliseconds. */
const longestPoll = 30_000;

/** Returns a command's timeout in milliseconds, or 0 if it has none. */
function timeoutOf({ operation, args, statement }: AppCommand): number {
  if (!statement.blocks || !operation.startsWith('redis.')) return 0;
  if (!operation.startsWith('redis.xread')) return 1000 * Number(args.at(operation.endsWith('mpop') ? 0 : -1));
  const option = args.findIndex((one) => String(one).toUpperCase() === 'BLOCK');
  return option < 0 ? 0 : Number(args[option + 1]);
}

/** Waits until each pending poll has a reply. A driver may reconnect and send it again, as BullMQ does after its own timeout. */
export async function awaitPolls(stage: AppStage): Promise<void> {
  const { trace } = stage;
  const began = trace.now();
  const polls = trace.steps
    .map(({ command }) => command)
    .filter((one) => one.connection.pending === one && timeoutOf(one) > 0 && timeoutOf(one) <= longestPoll);
  const isAnswered = ({ connection: { gateway }, key }: AppCommand): boolean =>
    trace.steps.some(
      ({ command, reply, time = 0 }) =>
        reply &&
        time > began &&
        command.statement.blocks &&
        command.key === key &&
        command.connection.gateway === gateway,
    );
  const deadline = began + 2e6 * Math.max(0, ...polls.map(timeoutOf));
  while (!polls.every(isAnswered) && trace.now() < deadline) await stage.wait(50);
}
