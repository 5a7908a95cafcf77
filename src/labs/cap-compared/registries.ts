/**
 * The three registries under comparison. In each registry, the service registers with the first server and the client
 * queries the last server, which the scene isolates.
 */
import { type LabKind, serverKindInfo } from '../../common/servers/server-kinds.ts';

export interface System {
  readonly kind: LabKind;
  readonly name: string;
  readonly servers: readonly string[];
  readonly last: string;
  readonly client: string;
  /** The state key that holds the address of `payments`. */
  readonly registered: string;
}

function system(kind: LabKind, length: number, registered: string): System {
  const servers = Array.from({ length }, (_, i) => `${kind}-${i + 1}`);
  return {
    kind,
    name: serverKindInfo[kind].name,
    servers,
    last: `${kind}-${length}`,
    client: `on-${kind}`,
    registered,
  };
}

export const eureka: System = system('eureka', 2, 'payments');

export const systems: readonly System[] = [
  system('zookeeper', 3, '/services/payments'),
  system('consul', 3, 'payments'),
  eureka,
];
