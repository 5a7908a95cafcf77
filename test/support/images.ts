/**
 * Images that keep the contract of the official images of each kind of server (ports, environment
 * variables, entrypoint arguments). `npm test` makes them on this machine, because tests depend on no registry.
 */
import { allKinds, type ServiceKind } from '../../src/protocol/servers.ts';

export const standInImages = Object.fromEntries(
  allKinds.map((kind) => [kind, `distributed-lab-standin-${kind}:2`]),
) as Readonly<Record<ServiceKind, string>>;
