import type { ContainerFactory } from '../core/container.ts';
import { postgresArguments, postgresSettings, settingsFor } from './executable.ts';

export const postgresContainer: ContainerFactory = (secret, _peers, purpose = 'lab') => ({
  port: 5432,
  environment: {
    POSTGRES_USER: 'lab',
    POSTGRES_PASSWORD: secret,
    POSTGRES_DB: 'postgres',
    // Speed up initdb. Skipping its disk sync is safe because the data is discarded with the container.
    POSTGRES_INITDB_ARGS: '--no-sync --wal-segsize=1',
  },
  command: ['postgres', ...postgresArguments({ ...postgresSettings, ...settingsFor(purpose) })],
  access: { user: 'lab', password: secret, database: 'postgres' },
});
