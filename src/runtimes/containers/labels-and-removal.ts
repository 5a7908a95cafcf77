/** Whose a container or a network is, by its labels, and the removal of those that belong to nobody any more. */
import * as v from 'valibot';
import type { Owner } from '../../platform/processes/process-identity.ts';
import { boot, isDead, machine, self } from '../../platform/processes/process-identity.ts';
import type { EngineAddress } from './docker-address.ts';
import { parseEngineAddress } from './docker-address.ts';
import { DockerApi, engineMessage } from './docker-api.ts';

const prefix = 'distributed-lab';

/** Labels of every container and network of this process; enough to find them all. */
export function ownLabels(): Record<string, string> {
  return {
    [`${prefix}.machine`]: machine,
    [`${prefix}.boot`]: boot,
    [`${prefix}.pid`]: String(self.pid),
    [`${prefix}.start`]: self.start,
  };
}

/** Labels of what is started for a window. */
export function windowLabels(owner: Owner): Record<string, string> {
  return { ...ownLabels(), [`${prefix}.window`]: owner.window };
}

/** Labels of one container: the window's, and a name of its own by which it is found if its start is given up. */
export function labelsFor(owner: Owner, node: string): Record<string, string> {
  return { ...windowLabels(owner), [`${prefix}.node`]: node };
}

const listed = v.array(v.object({ Id: v.string(), Labels: v.record(v.string(), v.string()) }));
type Listed = v.InferOutput<typeof listed>[number];

async function list(
  engine: DockerApi,
  what: 'containers' | 'networks',
  labels: Record<string, string>,
): Promise<Listed[]> {
  const path = { containers: '/containers/json?all=1&', networks: '/networks?' }[what];
  const filters = { label: Object.entries(labels).map(([name, value]) => `${name}=${value}`) };
  return v.parse(listed, await engine.requestOk(`${path}filters=${encodeURIComponent(JSON.stringify(filters))}`));
}

/** Removes a container by force, with its anonymous volumes; one that is gone already is no error. */
export async function removeContainer(engine: DockerApi, id: string): Promise<void> {
  // An engine that removes dozens at once takes longer over each than over any other request.
  const limit = 60_000;
  let { status, body } = await engine.request(`/containers/${id}?force=1&v=1`, { method: 'DELETE', limit });
  // 409: somebody else is removing it. It is on its network until that is done.
  if (status === 409)
    ({ status, body } = await engine.request(`/containers/${id}/wait?condition=removed`, { method: 'POST', limit }));
  if (status >= 400 && status !== 404) throw new Error(`Container ${id}: ${engineMessage(body)}`);
}

/** Removes a network that no container is on; one that is gone already is no error. */
export async function removeNetwork(engine: DockerApi, id: string): Promise<void> {
  const { status, body } = await engine.request(`/networks/${id}`, { method: 'DELETE' });
  if (status >= 400 && status !== 404) throw new Error(`Network ${id}: ${engineMessage(body)}`);
}

/** Removes all containers that have these labels. @returns how many */
export async function removeContainers(address: EngineAddress, labels: Record<string, string>): Promise<number> {
  const engine = new DockerApi(address);
  const found = await list(engine, 'containers', labels);
  await Promise.all(found.map(({ Id }) => removeContainer(engine, Id)));
  return found.length;
}

/** Removes all that this process has on an engine: containers, then the networks that they were on. */
export async function removeOwn(address: EngineAddress): Promise<void> {
  await removeContainers(address, ownLabels());
  const engine = new DockerApi(address);
  for (const { Id } of await list(engine, 'networks', ownLabels())) await removeNetwork(engine, Id);
}

/**
 * Removes containers of this machine whose owner is no more, and their networks. It tries all before it throws.
 * @returns how many containers
 * @throws HumanError when the engine does not answer; Error with its words when it has refused to remove one
 */
export async function sweepContainers(address: EngineAddress): Promise<number> {
  const engine = new DockerApi(address);
  await engine.ping(2000);
  const orphans = async (what: 'containers' | 'networks'): Promise<Listed[]> => {
    const dead: Listed[] = [];
    for (const each of await list(engine, what, { [`${prefix}.machine`]: machine })) {
      if (await isOrphan(address, each.Labels)) dead.push(each);
    }
    return dead;
  };
  const dead = await orphans('containers');
  const containers = await Promise.allSettled(dead.map(({ Id }) => removeContainer(engine, Id)));
  const networks = await Promise.allSettled((await orphans('networks')).map(({ Id }) => removeNetwork(engine, Id)));
  const failed = [...containers, ...networks].find((one) => one.status === 'rejected');
  if (failed) throw failed.reason;
  return dead.length;
}

async function isOrphan(address: EngineAddress, labels: Record<string, string>): Promise<boolean> {
  const owner = { pid: Number(labels[`${prefix}.pid`]), start: labels[`${prefix}.start`] ?? '' };
  if (!Number.isInteger(owner.pid) || owner.pid < 2 || owner.start === '') return false;
  if (labels[`${prefix}.boot`] === boot) return isDead(owner);
  // Of another boot: an earlier one of ours, unless the engine is shared and the machine a copy of ours.
  return parseEngineAddress(address).socketPath !== undefined;
}
