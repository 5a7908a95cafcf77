import type { ServerDefinition } from '../core/server.ts';
import { adminFor } from './admin.ts';
import { mariaDbContainer } from './container.ts';
import { mariaDbExecutable } from './executable.ts';

export const server: ServerDefinition = {
  admin: adminFor('mariadb'),
  executable: mariaDbExecutable,
  container: mariaDbContainer,
};
