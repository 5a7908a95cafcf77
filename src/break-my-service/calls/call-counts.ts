/** Counts the calls that took effect at the built-in test doubles during a run. */
import { unescape as decode } from 'node:querystring';
import { originOf } from '../run/behavior.ts';
import type { AppStage } from '../run/stage.ts';
import type { Delivery } from '../run/trace.ts';
import { routesFor } from '../service-file/call-conditions.ts';
import { stringifyExact } from '../service-file/exact-json.ts';
import { matchRoute } from '../service-file/route-patterns.ts';
import type { CallFilter } from '../service-file/syntax.ts';
import { expand, type Variables } from '../service-file/variables.ts';
import type { AppCommand } from '../system/gateway.ts';
import { type Call, replayHeader } from './call.ts';

/** Unlike `Delivery.tookEffect`, this includes reads, because a condition can name a GET route. */
export function isCounted({ response }: Delivery): boolean {
  return response != null && response.status < 400 && response.headers[replayHeader] !== 'true';
}

export function countedCalls({ trace, deployment }: AppStage, filter: CallFilter, variables: Variables): Delivery[] {
  const service = routesFor(deployment.sandbox.app.config, filter)[0]?.service;
  const route = expand(filter.route, variables, encodeURIComponent);
  const part = expand(filter.containing, variables);
  return trace.deliveries.filter(isCounted).filter((delivery) => {
    const { call, connection } = delivery.call.command;
    return (
      call && connection.server === service && matchRoute(route, `${call.method} ${call.path}`) && contains(call, part)
    );
  });
}

/**
 * Goes on recording calls while the invariants are evaluated. A second evaluation would otherwise see the data that
 * background work stored in the meantime, but not its calls.
 * @param isProbing whether a step or command that can itself cause calls is running
 */
export function recordCalls(stage: AppStage, isProbing: boolean): void {
  const isBackground = (command: AppCommand): boolean =>
    /^worker(-\d+)?$/.test(command.connection.client.id) ||
    (stage.behavior.background.has(originOf(command)) && !command.origin?.task?.startsWith('request:'));
  stage.deployment.observer = {
    before: (command) => {
      const { call, statement, connection } = command;
      if (call && (!isProbing || isBackground(command))) return stage.before(command);
      if (statement.role === 'write' && stage.deployment.sandbox.app.config.services?.[connection.server]?.routes)
        stage.uncountedCalls.add(statement.label);
      return undefined;
    },
    after: (command, reply) =>
      command.call && stage.trace.steps.some((step) => step.command === command)
        ? stage.after(command, reply)
        : undefined,
    closed: () => {},
  };
}

/** The result does not depend on how the caller's library escapes text or spaces JSON. */
function contains({ path, body }: Call, part: string): boolean {
  const compact = (json: string): string => json.replace(/"\s*:\s*/g, '":').replace(/,\s+"/g, ',"');
  const fields = body instanceof Object ? Object.entries(body) : [];
  const form = fields.map(([name, value]) => `${name}=${typeof value === 'string' ? value : stringifyExact(value)}`);
  const content = typeof body === 'string' ? body : stringifyExact(body);
  return [path, decode(path.replaceAll('+', ' ')), content, form.join('&')].some(
    (one) => one.includes(part) || compact(one).includes(compact(part)),
  );
}
