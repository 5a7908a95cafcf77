/**
 * Injects and heals the faults defined in `fault-table.ts`. The type checker ensures that every fault has an
 * implementation.
 */

import type { TargetKind } from '../../common/faults/fault-definition.ts';
import { clockSkewMinutes, linkDelay } from '../../common/faults/fault-table.ts';
import { appliesTo, type FaultKind, type FaultOn } from '../../common/faults/faults.ts';
import type { Link } from '../../servers/network/link.ts';
import type { ServerNode } from '../../servers/runtimes/runtime.ts';
import type { ClientProcess } from '../processes/client-process.ts';
import type { Observers } from '../recording/observers.ts';

/** The possible fault targets, by name ('A', 'redis', 'A>redis'). */
export interface FaultTargets {
  readonly clients: ReadonlyMap<string, ClientProcess>;
  readonly nodes: ReadonlyMap<string, ServerNode>;
  readonly links: ReadonlyMap<string, Link>;
  /** Maps each follower to an effect that makes it the leader of its group. */
  readonly promotions: ReadonlyMap<string, Effect>;
  /** Functions that restart a killed client, for the clients that support restarting. */
  readonly revivals: ReadonlyMap<string, () => Promise<void>>;
  readonly observers: Pick<Observers, 'duringKill' | 'duringRestart'>;
  /** Resolves when the server's observer is connected and up to date. */
  catchUp(service: string): Promise<void>;
}

export interface Effect {
  inject(): Promise<void> | void;
  /** Heals the fault. Absent if the fault is permanent (a killed client) or instantaneous. */
  readonly heal?: (() => Promise<void> | void) | undefined;
  /**
   * Injecting this fault clears the listed faults on the same target. For example, a restarted server is no longer down
   * or frozen.
   */
  readonly ends?: readonly FaultKind[];
  /**
   * Whether the fault is left unhealed when the scene ends. The kill and clock skew faults on clients use this option,
   * because the clients are no longer needed by then.
   */
  readonly outlastsRun?: boolean;
}

/** Effect factories by fault kind. A factory returns undefined if its target does not support the fault. */
type Effects<V extends TargetKind, Body> = Readonly<
  Record<FaultOn<V>, (target: Body, name: string, targets: FaultTargets) => Effect | undefined>
>;

const onClient: Effects<'client', ClientProcess> = {
  freeze: (client) => ({ inject: () => client.freeze(), heal: () => client.thaw() }),
  kill: (client, name, { revivals }) => ({
    inject: () => client.crash(),
    heal: revivals.get(name),
    ends: ['freeze', 'stop'],
    outlastsRun: true,
  }),
  // This fault is not injected directly. It begins when the client reaches a crash point.
  stop: () => undefined,
  // This fault affects the whole system, so `TimeSkipper` injects it.
  'time-skip': () => undefined,
  'clock-ahead': (client) => clockSkew(client, clockSkewMinutes),
  'clock-behind': (client) => clockSkew(client, -clockSkewMinutes),
};

const onServer: Effects<'server', ServerNode> = {
  freeze: (node) => ({ inject: () => node.pause(), heal: () => node.resume() }),
  kill: (node, name, all) => ({
    inject: () => all.observers.duringKill(name, () => node.kill()),
    heal: () => restart(node, name, all),
    ends: ['freeze'],
  }),
  cut: ({ peers }, name, all) =>
    peers && {
      inject: () => changeNetwork(() => peers.cut(), name, all),
      heal: () => changeNetwork(() => peers.heal(), name, all),
    },
  restart: (node, name, all) => ({ inject: () => restart(node, name, all), ends: ['kill', 'freeze'] }),
  'restart-empty': (node, name, all) => ({ inject: () => restart(node, name, all, true), ends: ['kill', 'freeze'] }),
  promote: (_node, name, { promotions }) => promotions.get(name),
  // Only Break My Service has a broker.
  'restart-broker': () => undefined,
};

const onLink: Effects<'link', Link> = {
  cut: (link) => ({ inject: () => link.cut(), heal: () => link.flow() }),
  hold: (link) => ({ inject: () => link.hold('replies'), heal: () => link.flow('replies') }),
  delay: (link) => ({ inject: () => link.delay(linkDelay), heal: () => link.delay(0) }),
  sever: (link) => ({ inject: () => link.sever() }),
  'expire-session': ({ interceptor, target }) => interceptor?.expire && { inject: () => interceptor.expire?.(target) },
  // This fault needs options, so `ActiveFaults.reject` injects it.
  reject: () => undefined,
  // Only Break My Service decodes HTTP calls and messages.
  unavailable: () => undefined,
  late: () => undefined,
  duplicate: () => undefined,
  'hold-message': () => undefined,
  redeliver: () => undefined,
};

/** Returns the target type and the fault's effect. The effect is undefined if the target does not support the fault. */
export function effectOf(
  fault: FaultKind,
  name: string,
  targets: FaultTargets,
): readonly [TargetKind, Effect | undefined] {
  const [client, node, link] = [targets.clients.get(name), targets.nodes.get(name), targets.links.get(name)];
  if (client && appliesTo(fault, 'client')) return ['client', onClient[fault](client, name, targets)];
  if (node && appliesTo(fault, 'server')) return ['server', onServer[fault](node, name, targets)];
  return ['link', link && appliesTo(fault, 'link') ? onLink[fault](link, name, targets) : undefined];
}

function clockSkew(client: ClientProcess, minutes: number): Effect {
  return { inject: () => client.setClock(minutes * 60_000), heal: () => client.setClock(0), outlastsRun: true };
}

/**
 * Applies a network change and waits for the observer to catch up. The observer may need to reconnect, because rootless
 * Podman closes all connections to a container when its networks change.
 */
async function changeNetwork(change: () => Promise<void>, name: string, targets: FaultTargets): Promise<void> {
  // Start the change without waiting for the observer. Otherwise, the requests to create and heal a partition could
  // reach the runtime out of order.
  await Promise.all([targets.catchUp(name), change()]);
  await targets.catchUp(name);
}

function restart(node: ServerNode, name: string, { observers }: FaultTargets, empty = false): Promise<void> {
  return observers.duringRestart(name, () => node.restart({ empty }));
}
