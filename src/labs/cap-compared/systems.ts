/** The three registries. The service registers with the first server of each; the client asks the last, which is cut off. */
import { factsOf, type ServiceKind } from '../../protocol/servers.ts';

export interface System {
  readonly kind: ServiceKind;
  readonly name: string;
  readonly servers: readonly string[];
  readonly last: string;
  readonly client: string;
  /** The key under which a server tells where `payments` is. */
  readonly registered: string;
}

function system(kind: ServiceKind, length: number, registered: string): System {
  const servers = Array.from({ length }, (_, i) => `${kind}-${i + 1}`);
  return { kind, name: factsOf[kind].name, servers, last: `${kind}-${length}`, client: `on-${kind}`, registered };
}

export const eureka: System = system('eureka', 2, 'payments');

export const systems: readonly System[] = [
  system('zookeeper', 3, '/services/payments'),
  system('consul', 3, 'payments'),
  eureka,
];
