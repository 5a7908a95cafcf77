/** MySQL starts in its own way. Everything else, including its protocol, is in the MariaDB folder. */
import type { ServerDefinition } from '../core/server.ts';
import { adminFor } from '../mariadb/admin.ts';
import { databaseName } from '../mariadb/local-server.ts';
import { mySqlArguments, mySqlExecutable } from './executable.ts';

export const server: ServerDefinition = {
  admin: adminFor('mysql'),
  executable: mySqlExecutable,
  container: (secret, _peers, purpose = 'lab') => ({
    port: 3306,
    environment: {
      MYSQL_ROOT_PASSWORD: secret,
      MYSQL_DATABASE: databaseName,
      // Loading time zones slows down startup. Labs do not use them, but an application in the sandbox might.
      ...(purpose === 'lab' && { MYSQL_INITDB_SKIP_TZINFO: '1' }),
    },
    command: mySqlArguments(purpose),
    access: { user: 'root', password: secret, database: databaseName },
  }),
  fallback: 'mariadb',
};
