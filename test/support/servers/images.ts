/**
 * Stand-in images with the same ports, environment variables and entrypoint arguments as the official server images.
 * `npm test` builds them locally so that tests do not depend on an image registry.
 */
import { allKinds, type ServerKind } from '../../../src/common/servers/server-kinds.ts';

export const standInImages = Object.fromEntries(
  allKinds.map((kind) => [kind, `distributed-lab-standin-${kind}:2`]),
) as Readonly<Record<ServerKind, string>>;
