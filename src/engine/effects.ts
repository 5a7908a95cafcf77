/** How each fault of `src/protocol/faults.ts` is done and undone. The compiler asks for one here for each entry there. */
import type { Link } from '../network/link.ts';
import { canStrike, clockError, type FaultKind, type FaultOn, linkDelay, type Victim } from '../protocol/faults.ts';
import type { ServerNode } from '../runtimes/runtime.ts';
import type { ClientProcess } from './client-process.ts';
import type { Observers } from './observers.ts';

/** Whom a fault can strike, by name: 'A', 'redis', 'A>redis'. */
export interface Targets {
  readonly clients: ReadonlyMap<string, ClientProcess>;
  readonly nodes: ReadonlyMap<string, ServerNode>;
  readonly links: ReadonlyMap<string, Link>;
  /** Has a server lead its group; undefined: it follows nobody. */
  readonly promotions: ReadonlyMap<string, Effect>;
  /** Starts a client again that was killed; of those with whom that makes sense. */
  readonly revivals: ReadonlyMap<string, () => Promise<void>>;
  readonly observers: Pick<Observers, 'duringKill' | 'duringRestart'>;
  /** Resolves when the server's observer is connected and up to date. */
  catchUp(service: string): Promise<void>;
}

export interface Effect {
  /** Begins it. */
  strike(): Promise<void> | void;
  /** Undoes it; absent: it cannot be undone (a killed client) or is over at once. */
  readonly heal?: (() => Promise<void> | void) | undefined;
  /** Faults on the same target that are over with it: who is started again is neither down nor frozen. */
  readonly ends?: readonly FaultKind[];
  /** Not undone when the scene is over: nobody needs a client then. */
  readonly outlasts?: boolean;
}

/** An effect that is undefined cannot be had with this victim. */
type Effects<V extends Victim, Body> = Readonly<
  Record<FaultOn<V>, (victim: Body, name: string, targets: Targets) => Effect | undefined>
>;

const onClient: Effects<'client', ClientProcess> = {
  freeze: (client) => ({ strike: () => client.freeze(), heal: () => client.thaw() }),
  kill: (client, name, { revivals }) => ({
    strike: () => client.kill(),
    heal: revivals.get(name),
    ends: ['freeze', 'stop'],
    outlasts: true,
  }),
  // It strikes by itself, when the client comes to a crash point.
  stop: () => undefined,
  'clock-ahead': (client) => wrongClock(client, clockError),
  'clock-behind': (client) => wrongClock(client, -clockError),
};

const onServer: Effects<'server', ServerNode> = {
  freeze: (node) => ({ strike: () => node.pause(), heal: () => node.resume() }),
  kill: (node, name, all) => ({
    strike: () => all.observers.duringKill(name, () => node.kill()),
    heal: () => restart(node, name, all),
    ends: ['freeze'],
  }),
  cut: ({ peers }, name, all) =>
    peers && {
      strike: () => changeNetwork(() => peers.cut(), name, all),
      heal: () => changeNetwork(() => peers.heal(), name, all),
    },
  restart: (node, name, all) => ({ strike: () => restart(node, name, all), ends: ['kill', 'freeze'] }),
  'restart-empty': (node, name, all) => ({ strike: () => restart(node, name, all, true), ends: ['kill', 'freeze'] }),
  promote: (_node, name, { promotions }) => promotions.get(name),
};

const onLink: Effects<'link', Link> = {
  cut: (link) => ({ strike: () => link.cut(), heal: () => link.flow() }),
  hold: (link) => ({ strike: () => link.hold('replies'), heal: () => link.flow('replies') }),
  delay: (link) => ({ strike: () => link.delay(linkDelay), heal: () => link.delay(0) }),
  sever: (link) => ({ strike: () => link.sever() }),
};

/** What kind of victim a target is, and what a fault does to it; nothing where it cannot be struck so. */
export function effectOf(fault: FaultKind, name: string, targets: Targets): readonly [Victim, Effect | undefined] {
  const [client, node, link] = [targets.clients.get(name), targets.nodes.get(name), targets.links.get(name)];
  if (client && canStrike(fault, 'client')) return ['client', onClient[fault](client, name, targets)];
  if (node && canStrike(fault, 'server')) return ['server', onServer[fault](node, name, targets)];
  return ['link', link && canStrike(fault, 'link') ? onLink[fault](link, name, targets) : undefined];
}

function wrongClock(client: ClientProcess, minutes: number): Effect {
  return { strike: () => client.setClock(minutes * 60_000), heal: () => client.setClock(0), outlasts: true };
}

/** Rootless Podman closes all connections to a container when its networks change, including the observer's. */
async function changeNetwork(change: () => Promise<void>, name: string, targets: Targets): Promise<void> {
  // The change starts at once, so that a cut and its heal reach the runtime in order.
  await Promise.all([targets.catchUp(name), change()]);
  await targets.catchUp(name);
}

function restart(node: ServerNode, name: string, { observers }: Targets, empty = false): Promise<void> {
  return observers.duringRestart(name, () => node.restart({ empty }));
}
