import type { ClaimableAdmin } from '../core/admin.ts';
import type { ServerDefinition } from '../core/server.ts';
import { postgresAdmin } from './admin.ts';
import { postgresContainer } from './container.ts';
import { postgresExecutable } from './executable.ts';
import { postgresTimeSkip } from './time-skip.ts';

export const server: ServerDefinition<ClaimableAdmin> = {
  admin: postgresAdmin,
  executable: postgresExecutable,
  container: postgresContainer,
  timeSkip: postgresTimeSkip,
};
