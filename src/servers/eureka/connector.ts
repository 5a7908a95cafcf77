/** The Eureka client passed to the code under test. Every request is traced and is never retried. */
import { randomBytes } from 'node:crypto';
import type { Eureka } from '../../common/learner-api/api.ts';
import type { ClientLink } from '../../common/protocol/client-messages.ts';
import type { Tracer } from '../instrumentation/tracer.ts';
import { type EurekaTarget, instancesOf, register, requestEureka, setStatus } from './http-api.ts';

/** Request timeout in milliseconds. */
const limit = 2000;

export async function connect(link: ClientLink, tracer: Tracer, service: string): Promise<Eureka> {
  // Each run uses a new instance ID, because the previous run's last requests may still be replicating between servers.
  let id = `${tracer.name}-${randomBytes(4).toString('hex')}`;
  const traced = <T>(name: string, args: readonly string[], send: (server: EurekaTarget) => Promise<T>): Promise<T> =>
    tracer.command({ operation: `eureka.${name}`, service, args }, () =>
      send({ ...link, signal: AbortSignal.timeout(limit) }),
    );
  return {
    instances: (app) =>
      traced('get', [app], async (server) =>
        (await instancesOf(server)).filter((one) => one.app === app.toUpperCase()).map(({ hostName }) => hostName),
      ),
    register(app, host, ownId) {
      id = ownId ?? id;
      return traced('register', [app, host, ...(ownId ? [ownId] : [])], (server) => register(server, app, id, host));
    },
    setStatus: (...args) => traced('status', args, (server) => setStatus(server, ...args)),
    renew: (app) => traced('renew', [app], async (server) => (await requestEureka(server, 'PUT', [app, id])).found),
    cancel: (app) => traced('cancel', [app], async (server) => void (await requestEureka(server, 'DELETE', [app, id]))),
  };
}
