/** Requests to Eureka's REST API. Source: https://github.com/Netflix/eureka/wiki/Eureka-REST-operations */
import type { Endpoint } from '../core/admin.ts';

// An `import` of node:http would eagerly load every export, including WebSocket. Loading those exports would more than
// double the client's startup time.
const { request } = process.getBuiltinModule('node:http');

export interface Instance {
  readonly instanceId: string;
  /** Application name, always in uppercase. */
  readonly app: string;
  readonly hostName: string;
  readonly status: string;
  /** Time of the original registration in milliseconds, regardless of which server received it. */
  readonly lastDirtyTimestamp: string;
  readonly leaseInfo: { readonly durationInSecs: number; readonly lastRenewalTimestamp: number };
}

/** A Eureka server's address, with an abort signal for canceling requests. */
export interface EurekaTarget extends Pick<Endpoint, 'host' | 'port'> {
  readonly signal: AbortSignal;
  /** Marks requests as replication traffic, which the server does not forward to its peers. */
  readonly asPeer?: boolean;
  /** The query string, including the question mark. */
  readonly query?: string;
}

interface Reply<Body> {
  /** False if the server returned 404. */
  readonly found: boolean;
  readonly body: Body | undefined;
  /** The server's time in milliseconds, with one-second precision. */
  readonly date: number;
}

/**
 * Sends a request to Eureka and parses the JSON response.
 * @param names Path segments for the application name and instance ID.
 * @throws Error if the server rejects the request or does not respond.
 */
export function requestEureka<Body>(
  { host, port, signal, asPeer = false, query = '' }: EurekaTarget,
  method: string,
  names: readonly string[],
  sent?: object,
): Promise<Reply<Body>> {
  const path = ['/eureka/apps', ...names.map(encodeURIComponent)].join('/') + query;
  const headers = {
    accept: 'application/json',
    'content-type': 'application/json',
    'x-netflix-discovery-replication': `${asPeer}`,
  };
  return new Promise((resolve, reject) => {
    const outgoing = request({ host, port, signal, method, path, headers, agent: false }, async (response) => {
      try {
        const content = (await response.setEncoding('utf8').toArray()).join('');
        const { statusCode = 0 } = response;
        const found = statusCode !== 404;
        if (found && statusCode >= 300) throw new Error(`HTTP ${statusCode} ${content}`.trim());
        resolve({
          found,
          body: found && content ? JSON.parse(content) : undefined,
          date: Date.parse(response.headers.date ?? ''),
        });
      } catch (error) {
        reject(error);
      }
    });
    outgoing.on('error', (error) => reject(signal.aborted ? new Error('Eureka did not respond in time.') : error));
    outgoing.end(sent && JSON.stringify(sent));
  });
}

async function allOf(server: EurekaTarget): Promise<Instance[]> {
  const { body } = await requestEureka<{ applications: { application: { instance: Instance[] }[] } }>(
    server,
    'GET',
    [],
  );
  if (!body) throw new Error('Eureka has not loaded its registry yet.');
  return body.applications.application.flatMap(({ instance }) => instance);
}

/** Name of the marker instance that records the time of the last reset. */
const mark = 'RESET';

/**
 * Cancels all registrations. Also records the time of the reset, because a heartbeat that is still in flight from the
 * peer can restore a canceled instance.
 */
export async function cancelAll(server: EurekaTarget): Promise<void> {
  const unreplicated = { ...server, asPeer: true };
  for (const { app, instanceId } of await allOf(unreplicated))
    await requestEureka(unreplicated, 'DELETE', [app, instanceId]);
  await register(unreplicated, mark, mark, mark);
}

/** Returns the instances registered since the last reset, sorted by hostname. Eureka's client also keeps only UP ones. */
export async function instancesOf(server: EurekaTarget): Promise<Instance[]> {
  const all = await allOf(server);
  const since = Number(all.find(({ app }) => app === mark)?.lastDirtyTimestamp ?? 0);
  return all
    .filter((one) => one.app !== mark && one.status === 'UP' && Number(one.lastDirtyTimestamp) >= since)
    .sort((a, b) => a.hostName.localeCompare(b.hostName));
}

/** Registers an instance with a one-second lease instead of the default 90 seconds. */
export async function register(server: EurekaTarget, app: string, instanceId: string, hostName: string): Promise<void> {
  const instance = {
    ...{ instanceId, app: app.toUpperCase(), hostName, ipAddr: '127.0.0.1', status: 'UP' },
    dataCenterInfo: { '@class': 'com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo', name: 'MyOwn' },
    leaseInfo: { renewalIntervalInSecs: 1, durationInSecs: 1 },
  };
  await requestEureka(server, 'POST', [app], { instance });
}

/**
 * Overrides an instance's status. UP removes the override instead, which would hide the status that the instance reports.
 * @throws Error if the server has no such instance.
 */
export async function setStatus(server: EurekaTarget, app: string, instanceId: string, status: string): Promise<void> {
  const method = status === 'UP' ? 'DELETE' : 'PUT';
  const { found } = await requestEureka({ ...server, query: `?value=${status}` }, method, [app, instanceId, 'status']);
  if (!found) throw new Error(`Eureka has no instance ${instanceId} of ${app}.`);
}
