/** Counts the calls that took effect at the built-in test doubles during a run. */
import { unescape as decode } from 'node:querystring';
import { type Call, replayHeader } from '../deploy/traffic/call.ts';
import type { AppCommand, Interceptor } from '../deploy/traffic/gateway.ts';
import { routesFor } from '../setup/service-file/call-conditions.ts';
import { stringifyExact } from '../setup/service-file/exact-json.ts';
import { matchRoute } from '../setup/service-file/route-patterns.ts';
import type { CallFilter } from '../setup/service-file/syntax.ts';
import { expand, type Variables } from '../setup/service-file/variables.ts';
import type { Delivery } from './execution.ts';
import type { AppStage } from './stage.ts';

/** Unlike `Delivery.tookEffect`, this includes reads, because a condition can name a GET route. */
export function isCounted({ response }: Delivery): boolean {
  return response != null && response.status < 400 && response.headers[replayHeader] !== 'true';
}

export function countedCalls({ trace, deployment }: AppStage, filter: CallFilter, variables: Variables): Delivery[] {
  const service = routesFor(deployment.config, filter)[0]?.service;
  const route = expand(filter.route, variables, encodeURIComponent);
  const part = expand(filter.containing, variables);
  return trace.deliveries.filter(isCounted).filter((delivery) => {
    const { call, connection } = delivery.call.command;
    return (
      call && connection.server === service && matchRoute(route, `${call.method} ${call.path}`) && contains(call, part)
    );
  });
}

/** Records only the calls to built-in test doubles. An `after` step or background work can cause them during a check. */
export function checkObserver(stage: AppStage): Interceptor {
  const { services } = stage.deployment.config;
  const isToDouble = ({ connection }: AppCommand): boolean => services[connection.server]?.routes !== undefined;
  return {
    before(command) {
      if (!isToDouble(command)) return undefined;
      stage.trace.stepOf(command, false).isDuringCheck = true;
      return stage.before(command);
    },
    after: (command, reply) => (isToDouble(command) ? stage.after(command, reply) : undefined),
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
