/**
 * Labels each container and network with the process that owns it. Also removes containers and networks whose owner has
 * exited.
 */
import * as v from 'valibot';
import { boot, isDead, machine, type Owner, self } from '../../../common/platform/processes/process-identity.ts';
import { type EngineAddress, parseEngineAddress } from './docker-address.ts';
import { DockerApi, engineMessage } from './docker-api.ts';

const prefix = 'distributed-lab';

/** Returns the labels that identify all of this process's containers and networks. */
export function ownLabels(): Record<string, string> {
  return {
    [`${prefix}.machine`]: machine,
    [`${prefix}.boot`]: boot,
    [`${prefix}.pid`]: String(self.pid),
    [`${prefix}.start`]: self.start,
  };
}

/** Returns the labels for a window's resources. */
export function windowLabels(owner: Owner): Record<string, string> {
  return { ...ownLabels(), [`${prefix}.window`]: owner.window };
}

/**
 * Returns a container's labels, which consist of the editor window's labels and a unique name. The name is used to find
 * the container if startup is canceled.
 */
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

/** Force-removes a container and its anonymous volumes. Does nothing if the container no longer exists. */
export async function removeContainer(engine: DockerApi, id: string): Promise<void> {
  // Removal needs a longer timeout than other requests, because the engine may be removing dozens of containers at
  // once.
  const limit = 60_000;
  let { status, body } = await engine.request(`/containers/${id}?force=1&v=1`, { method: 'DELETE', limit });
  // Status 409 means that the container is already being removed. Wait for the removal to finish, so that the container
  // is no longer attached to its network.
  if (status === 409)
    ({ status, body } = await engine.request(`/containers/${id}/wait?condition=removed`, { method: 'POST', limit }));
  if (status >= 400 && status !== 404) throw new Error(`Container ${id}: ${engineMessage(body)}`);
}

/** Removes an unused network. Does nothing if the network no longer exists. */
export async function removeNetwork(engine: DockerApi, id: string): Promise<void> {
  const { status, body } = await engine.request(`/networks/${id}`, { method: 'DELETE' });
  if (status >= 400 && status !== 404) throw new Error(`Network ${id}: ${engineMessage(body)}`);
}

/** Removes all containers that have these labels, and returns how many there were. */
export async function removeContainers(address: EngineAddress, labels: Record<string, string>): Promise<number> {
  const engine = new DockerApi(address);
  const found = await list(engine, 'containers', labels);
  await Promise.all(found.map(({ Id }) => removeContainer(engine, Id)));
  return found.length;
}

/** Removes the containers that this process owns, and then removes their networks. */
export async function removeOwn(address: EngineAddress): Promise<void> {
  await removeContainers(address, ownLabels());
  const engine = new DockerApi(address);
  for (const { Id } of await list(engine, 'networks', ownLabels())) await removeNetwork(engine, Id);
}

/**
 * Removes this machine's containers and networks whose owner has exited. Attempts every removal before throwing.
 * @returns the number of containers removed
 * @throws HumanError if the engine does not respond.
 * @throws Error with the engine's message if a removal fails.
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
  // On a local container engine, a different boot ID means that the resource was created before the last reboot. On a
  // shared engine, the resource must be kept, because a clone of this machine may be using it.
  return parseEngineAddress(address).socketPath !== undefined;
}
