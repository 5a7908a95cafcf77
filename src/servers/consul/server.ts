import type { ServerDefinition } from '../core/server.ts';
import { consulAdmin } from './admin.ts';
import { consulContainer } from './container.ts';
import { consulExecutable } from './executable.ts';

export const server: ServerDefinition = {
  admin: consulAdmin,
  executable: consulExecutable,
  container: consulContainer,
};
