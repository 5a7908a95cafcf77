import type { ClaimableAdmin } from '../core/admin.ts';
import type { ServerDefinition } from '../core/server.ts';
import { redisAdmin } from './admin.ts';
import { redisContainer } from './container.ts';
import { redisExecutable } from './executable.ts';
import { redisTimeSkip } from './time-skip.ts';

export const server: ServerDefinition<ClaimableAdmin> = {
  admin: redisAdmin,
  executable: redisExecutable,
  container: redisContainer,
  timeSkip: redisTimeSkip,
};
