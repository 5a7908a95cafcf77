/** Advances the clock that column defaults and stored functions read. `clock.ts` handles the clients' statements. */
import type { TimeSkipSupport } from '../core/time-skip.ts';
import { clockSchema, clockSequence, setupWithSkippedTime } from './clock.ts';
import { withPooledPostgres } from './connection.ts';

const createClock = `DO $$ BEGIN
  IF to_regclass('${clockSequence}') IS NULL THEN
    CREATE SCHEMA ${clockSchema};
    CREATE SEQUENCE ${clockSequence};
    GRANT USAGE ON SCHEMA ${clockSchema} TO PUBLIC;
    GRANT SELECT ON ${clockSequence} TO PUBLIC;
  END IF;
END $$;`;

export const postgresTimeSkip: TimeSkipSupport = {
  moves: 'clock',
  prepare(content) {
    const adapted = setupWithSkippedTime(content);
    return adapted === content ? content : `${createClock}\n${adapted}`;
  },
  open: (endpoint) => ({
    // Any later statement may compare a stored timestamp with any threshold.
    horizon: async () => Number.POSITIVE_INFINITY,
    async skip(_ms, total) {
      // The synchronous commit keeps the clock from going back if the server is killed.
      const advance = `SET LOCAL synchronous_commit = on; ${createClock} SELECT setval('${clockSequence}', ${total})`;
      await withPooledPostgres(endpoint, (client) => client.query(advance));
      return false;
    },
    close() {},
  }),
};
