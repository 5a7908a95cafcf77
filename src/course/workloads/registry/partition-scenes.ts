/** Network partition scenes shared by the registry labs, independent of the server type. */

import { type Participant, part } from '../../../engine/processes/process-spec.ts';
import type { Stage } from '../../../engine/stage/stage.ts';
import type { Scene } from '../../lab.ts';
import { EnsembleHarness, type Majority } from './ensemble-harness.ts';
import { checkLookups } from './lookup-checker.ts';
import { clientOf, type Registry, roleKey } from './registry.ts';

/** The address that the service moves to during the partition. */
export const newAddress = '10.0.0.2:8080';

export type RegistryScene = Pick<Scene, 'id' | 'processes' | 'watch' | 'check' | 'run'>;

/**
 * Builds the partition scenes for a registry.
 * @param payments The service that clients look up.
 */
export function registryScenes(
  registry: Registry,
  payments: Participant,
): Readonly<Record<'cutFollower' | 'cutLeader' | 'deposedLeader', RegistryScene>> {
  const { servers, registered } = registry;
  const clients = servers.map((server) =>
    part(clientOf(server), { part: 'discovery', operations: ['lookup'], reaches: [server] }),
  );
  const all = {
    processes: [...clients, payments],
    watch: [registered, roleKey],
    check: (events) => checkLookups(events, registry),
  } satisfies Partial<Scene>;

  return {
    cutFollower: {
      ...all,
      id: 'cut-follower',
      async run(stage) {
        const ensemble = await EnsembleHarness.begin(stage, registry);
        const { leader, followers } = ensemble;
        const [cut = '', other = ''] = followers;
        await stage.fault('cut', cut);
        await ensemble.register(newAddress, leader, stage.faultless ? servers : [leader, other]);
        const answers = await Promise.all([other, cut].map((server) => ensemble.lookup(server)));
        await stage.heal('cut', cut);
        await ensemble.waitForAddress(cut, newAddress);
        if (answers[0]) await ensemble.lookupUntilAnswered(cut);
      },
    },
    cutLeader: {
      ...all,
      id: 'cut-leader',
      async run(stage) {
        const ensemble = await EnsembleHarness.begin(stage, registry);
        const majority = await ensemble.replaceLeader();
        await ensemble.waitForRole(ensemble.leader, 'undecided');
        await queryBothSides(stage, ensemble, majority);
      },
    },
    deposedLeader: {
      ...all,
      id: 'deposed-leader',
      async run(stage) {
        const ensemble = await EnsembleHarness.begin(stage, registry);
        const { leader } = ensemble;
        // The leader cannot detect the partition while frozen. It is still isolated when it resumes, so it receives no
        // messages about the election.
        await ensemble.freezeLeader();
        const majority = await ensemble.replaceLeader();
        await queryBothSides(stage, ensemble, majority, () => stage.heal('freeze', leader));
      },
    },
  };
}

/**
 * Registers a new address on the majority side of the partition, and performs lookups on both sides. This function then
 * heals the partition and queries the old leader again.
 */
async function queryBothSides(
  stage: Stage,
  ensemble: EnsembleHarness,
  { leader, members, back }: Majority,
  resume: () => Promise<void> = async () => {},
): Promise<void> {
  const old = ensemble.leader;
  await ensemble.register(newAddress, leader, members);
  const lookup = ensemble.startLookup(old);
  // Send the request before resuming a frozen server, so the request arrives before the server detects the partition.
  await lookup.sent(old);
  await resume();
  await lookup.done;
  await back;
  const answers = await Promise.all(ensemble.followers.map((server) => ensemble.lookup(server)));
  await stage.heal('cut', old);
  await ensemble.waitForRole(old, 'follower');
  await ensemble.waitForAddress(old, newAddress);
  if (answers.every(Boolean)) await ensemble.lookupUntilAnswered(old);
}
