/** Keeps a scheduled job from taking the work that a scenario's `before` steps leave for it, until the run begins. */
import type { Deployment } from '../deploy/deployment.ts';
import type { AppCommand, Interceptor } from '../deploy/traffic/gateway.ts';
import { type Behavior, isBackground } from './behavior.ts';

/** A `before` step may itself be waiting for the job, or for its connection. In milliseconds. */
const longestHold = 2000;

/** Returns a function that passes the held commands and replies on to the next observer. */
export function holdPolls(deployment: Deployment, behavior: Behavior): () => void {
  const { promise, resolve } = Promise.withResolvers<void>();
  const isJob = (command: AppCommand): boolean =>
    ['read', 'lock', 'write'].includes(command.statement.role) &&
    !command.transaction?.has('write') &&
    (command.connection.client.id.startsWith('worker') || isBackground(behavior, command));
  setTimeout(resolve, longestHold).unref();
  const holder: Interceptor = {
    before: (command) => (isJob(command) ? promise.then(() => next()?.before(command)) : undefined),
    after: (command, reply) => (isJob(command) ? promise.then(() => next()?.after(command, reply)) : undefined),
    closed: () => {},
  };
  const next = (): Interceptor | undefined => (deployment.observer === holder ? undefined : deployment.observer);
  deployment.observer = holder;
  return resolve;
}
