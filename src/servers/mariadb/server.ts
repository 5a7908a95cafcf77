import type { ServerDefinition } from '../core/server.ts';
import { mariaDbAdmin } from './admin.ts';
import { mariaDbContainer } from './container.ts';
import { mariaDbExecutable } from './executable.ts';

export const server: ServerDefinition = {
  admin: mariaDbAdmin,
  executable: mariaDbExecutable,
  container: mariaDbContainer,
};
