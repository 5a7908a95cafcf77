/**
 * Images that keep the contract of the official images of each kind of server (ports, environment
 * variables, entrypoint arguments). `npm test` makes them on this machine, because tests depend on no registry.
 */
import { allKinds, type ServerKind } from '../../src/protocol/server-kinds.ts';

export const standInImages = Object.fromEntries(
  allKinds.map((kind) => [kind, `distributed-lab-standin-${kind}:2`]),
) as Readonly<Record<ServerKind, string>>;
