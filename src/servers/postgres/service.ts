import { accessDenied, claimMark, inUse, Loss, notEmpty } from '../claims.ts';
import { GiveUp, untilAnswered } from '../limit.ts';
import type { Claim, Endpoint, Login, OwnService } from '../service.ts';
import { connectPostgres, disconnect, withKeptPostgres, withPostgres } from './connection.ts';
import { empty, fingerprint, isEmpty, markOf, noMark, setMark } from './content.ts';
import { observePostgres } from './observer.ts';

const claimName = `${claimMark} claim`;
/** The advisory lock that a claim holds: 'dlab' in ASCII. */
const claimLock = 0x646c6162;

async function ready(endpoint: Endpoint, signal: AbortSignal): Promise<{ readonly version: string }> {
  return untilAnswered(signal, 10, async () => {
    try {
      return await withPostgres(endpoint, async (client) => {
        await client.query('SELECT 1');
        const { rows } = await client.query<{ server_version: string }>('SHOW server_version');
        return { version: rows[0]?.server_version.split(' ')[0] ?? '' };
      });
    } catch (error) {
      // Class 28 is refused authorization, 3D000 an unknown database.
      const { code } = error as { code?: unknown };
      if (error instanceof Error && typeof code === 'string' && /^(28|3D000)/.test(code)) {
        throw new GiveUp(accessDenied('Postgres', endpoint, error));
      }
      throw error;
    }
  });
}

async function claim(endpoint: Endpoint, owner: string): Promise<Claim> {
  const client = await connectPostgres(endpoint, claimName);
  try {
    const { rows } = await client.query<{ taken: boolean }>('SELECT pg_try_advisory_lock($1) AS taken', [claimLock]);
    const mark = await markOf(client);
    if (!rows[0]?.taken) throw inUse('Postgres', endpoint, mark.slice(claimMark.length + 1));
    if (!mark.startsWith(claimMark) && !(await isEmpty(client))) throw notEmpty('Postgres', endpoint);
    await setMark(client, `${claimMark} ${owner}`);
  } catch (error) {
    await disconnect(client);
    throw error;
  }

  const loss = new Loss();
  client.on('end', () => loss.lose('no answer'));
  return {
    onLost: loss.onLost,
    release: async () => {
      if (!loss.giveUp()) return;
      try {
        await empty(endpoint, client);
        await setMark(client, noMark);
      } finally {
        await disconnect(client);
      }
    },
  };
}

async function reset(endpoint: Endpoint): Promise<void> {
  // Fails where a client has changed the password, which a connection that was kept does not notice.
  await withPostgres(endpoint, async () => {});
  await withKeptPostgres(endpoint, (client) => empty(endpoint, client));
}

function fill(endpoint: Endpoint, content: string): Promise<void> {
  return withKeptPostgres(endpoint, async (client) => {
    await client.query(content);
    // A role or a search path that it has set.
    await client.query('DISCARD ALL');
  });
}

/** A role is the whole server's, and a reset drops it only from a server of ours. */
async function admit(endpoint: Endpoint, { user, password }: Login): Promise<void> {
  await withPostgres(endpoint, async (client) => {
    await client.query(`CREATE ROLE ${client.escapeIdentifier(user)} LOGIN PASSWORD ${client.escapeLiteral(password)}`);
  });
}

/**
 * Postgres: one database of one server, all schemas but the system's, and its prepared transactions; on a server that a
 * runtime of ours has started also all other databases and roles. Advisory locks end with their sessions, and `reset`
 * ends all sessions.
 */
export const postgresService: OwnService = {
  kind: 'postgres',
  ready,
  reset,
  admit,
  fill,
  fingerprint,
  observe: observePostgres,
  claim,
};
