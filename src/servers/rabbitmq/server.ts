import type { ServerProbe } from '../core/admin.ts';
import type { ServerDefinition } from '../core/server.ts';
import { rabbitMqProbe } from './connection.ts';
import { rabbitMqContainer } from './container.ts';
import { rabbitMqExecutable } from './executable.ts';

export const server: ServerDefinition<ServerProbe> = {
  admin: rabbitMqProbe,
  executable: rabbitMqExecutable,
  container: rabbitMqContainer,
};
