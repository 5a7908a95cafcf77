import type { ContainerFactory } from '../core/container.ts';
import { postgresArguments, postgresSettings, settingsByPurpose } from './executable.ts';

export const postgresContainer: ContainerFactory = (own, _peers, purpose = 'lab') => ({
  port: 5432,
  environment: {
    POSTGRES_USER: 'lab',
    POSTGRES_PASSWORD: own,
    POSTGRES_DB: 'postgres',
    // Only for the preparation of the data, which ends with the container.
    POSTGRES_INITDB_ARGS: '--no-sync --wal-segsize=1',
  },
  command: ['postgres', ...postgresArguments({ ...postgresSettings, ...settingsByPurpose[purpose] })],
  access: { user: 'lab', password: own, database: 'postgres' },
});
