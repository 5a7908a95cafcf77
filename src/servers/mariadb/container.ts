import type { ContainerFactory } from '../core/container.ts';
import { databaseName, mariaDbArguments } from './executable.ts';

export const mariaDbContainer: ContainerFactory = (own, _peers, purpose = 'lab') => ({
  port: 3306,
  environment: {
    MARIADB_ROOT_PASSWORD: own,
    MARIADB_DATABASE: databaseName,
    // Loading time zones slows the start. Labs use none, but an application in the sandbox may.
    ...(purpose === 'lab' && { MARIADB_INITDB_SKIP_TZINFO: '1' }),
  },
  command: mariaDbArguments,
  access: { user: 'root', password: own, database: databaseName },
});
