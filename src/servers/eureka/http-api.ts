/** Requests to a Eureka. Source: https://github.com/Netflix/eureka/wiki/Eureka-REST-operations */
import type { Endpoint } from '../core/admin.ts';

// An import of it would load all that it offers, WebSockets too, which takes longer than all the rest of a client.
const { request } = process.getBuiltinModule('node:http');

export interface Instance {
  readonly instanceId: string;
  /** In capitals, however it was registered. */
  readonly app: string;
  readonly hostName: string;
  /** When it registered, wherever that was, ms. */
  readonly lastDirtyTimestamp: string;
  readonly leaseInfo: { readonly durationInSecs: number; readonly lastRenewalTimestamp: number };
}

/** A server, and until when it is waited for. */
export interface EurekaTarget extends Pick<Endpoint, 'host' | 'port'> {
  readonly signal: AbortSignal;
  /** What it is told so, it does not pass on. */
  readonly asPeer?: boolean;
}

interface Reply<Body> {
  /** false: it knows no such thing. */
  readonly found: boolean;
  readonly body: Body | undefined;
  /** By the server's clock, to the second, ms. */
  readonly date: number;
}

/** @param names of the application and the instance @throws Error when it refuses, or does not answer */
export function requestEureka<Body>(
  { host, port, signal, asPeer = false }: EurekaTarget,
  method: string,
  names: readonly string[],
  sent?: object,
): Promise<Reply<Body>> {
  const path = ['/eureka/apps', ...names.map(encodeURIComponent)].join('/');
  const headers = {
    accept: 'application/json',
    'content-type': 'application/json',
    'x-netflix-discovery-replication': `${asPeer}`,
  };
  return new Promise((resolve, reject) => {
    const asking = request({ host, port, signal, method, path, headers, agent: false }, async (response) => {
      try {
        const words = (await response.setEncoding('utf8').toArray()).join('');
        const { statusCode = 0 } = response;
        const found = statusCode !== 404;
        if (found && statusCode >= 300) throw new Error(`HTTP ${statusCode} ${words}`.trim());
        resolve({
          found,
          body: found && words ? JSON.parse(words) : undefined,
          date: Date.parse(response.headers.date ?? ''),
        });
      } catch (error) {
        reject(error);
      }
    });
    asking.on('error', (error) => reject(signal.aborted ? new Error('Eureka did not answer in time.') : error));
    asking.end(sent && JSON.stringify(sent));
  });
}

async function allOf(server: EurekaTarget): Promise<Instance[]> {
  const { body } = await requestEureka<{ applications: { application: { instance: Instance[] }[] } }>(
    server,
    'GET',
    [],
  );
  if (!body) throw new Error('It has no registry yet.');
  return body.applications.application.flatMap(({ instance }) => instance);
}

/** Registered by a reset, to say when that was. */
const mark = 'RESET';

/** Cancels all. A heartbeat that is still on its way from the peer brings its instance back: so the time is noted, too. */
export async function cancelAll(server: EurekaTarget): Promise<void> {
  const alone = { ...server, asPeer: true };
  for (const { app, instanceId } of await allOf(alone)) await requestEureka(alone, 'DELETE', [app, instanceId]);
  await register(alone, mark, mark, mark);
}

/** Those that have registered since the last reset, in the order of their hosts' names. */
export async function instancesOf(server: EurekaTarget): Promise<Instance[]> {
  const all = await allOf(server);
  const since = Number(all.find(({ app }) => app === mark)?.lastDirtyTimestamp ?? 0);
  return all
    .filter((one) => one.app !== mark && Number(one.lastDirtyTimestamp) >= since)
    .sort((a, b) => a.hostName.localeCompare(b.hostName));
}

/** With a lease of a second, where 90 are usual. */
export async function register(server: EurekaTarget, app: string, instanceId: string, hostName: string): Promise<void> {
  const instance = {
    ...{ instanceId, app: app.toUpperCase(), hostName, ipAddr: '127.0.0.1', status: 'UP' },
    dataCenterInfo: { '@class': 'com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo', name: 'MyOwn' },
    leaseInfo: { renewalIntervalInSecs: 1, durationInSecs: 1 },
  };
  await requestEureka(server, 'POST', [app], { instance });
}
