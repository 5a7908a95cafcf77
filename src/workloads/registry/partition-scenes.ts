/** What a partition does to a registry, and to whoever asks it: scenes that are the same on every kind of server. */
import type { Scene } from '../../course/lab.ts';
import { type Participant, part } from '../../engine/processes/process-spec.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { EnsembleHarness, type Majority } from './ensemble-harness.ts';
import { checkLookups } from './lookup-checker.ts';
import { clientOf, type Registry, roleKey } from './registry.ts';

/** Where the service goes while a server is cut off. */
export const newAddress = '10.0.0.2:8080';

export type RegistryScene = Pick<Scene, 'id' | 'processes' | 'watch' | 'check' | 'run'>;

/** @param payments the service that is looked up */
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
        await askBothSides(stage, ensemble, majority);
      },
    },
    deposedLeader: {
      ...all,
      id: 'deposed-leader',
      async run(stage) {
        const ensemble = await EnsembleHarness.begin(stage, registry);
        const { leader } = ensemble;
        // What is frozen notices nothing; and when it is thawed, nobody can tell it yet what has happened meanwhile.
        await ensemble.freezeLeader();
        const majority = await ensemble.replaceLeader();
        await askBothSides(stage, ensemble, majority, () => stage.heal('freeze', leader));
      },
    },
  };
}

/** The service moves, which the majority hears of; all are asked where it is, and the one that was cut off again, when it is back. */
async function askBothSides(
  stage: Stage,
  ensemble: EnsembleHarness,
  { leader, members, back }: Majority,
  thaw: () => Promise<void> = async () => {},
): Promise<void> {
  const old = ensemble.leader;
  await ensemble.register(newAddress, leader, members);
  const question = ensemble.startLookup(old);
  // A frozen server has the question before it is thawed, and so before it can notice anything.
  await question.sent(old);
  await thaw();
  await question.done;
  await back;
  const answers = await Promise.all(ensemble.followers.map((server) => ensemble.lookup(server)));
  await stage.heal('cut', old);
  await ensemble.waitForRole(old, 'follower');
  await ensemble.waitForAddress(old, newAddress);
  if (answers.every(Boolean)) await ensemble.lookupUntilAnswered(old);
}
