/** Checks that a run has not locked the next run out of the server, for example by changing the password. */
import type { Client } from 'pg';
import type { Endpoint } from '../core/admin.ts';
import { withPostgres } from './connection.ts';

/**
 * Selects the state that decides whether the session's user can log in. A catalog row's `xmin` changes with every
 * update, and the load time changes whenever the server rereads pg_hba.conf or its settings.
 */
const loginState = `
  SELECT concat_ws('/', pg_conf_load_time(),
    (SELECT (xmin, rolvaliduntil < now()) FROM pg_authid WHERE rolname = session_user),
    (SELECT xmin FROM pg_database WHERE datname = current_database()),
    ARRAY(SELECT xmin FROM pg_db_role_setting), ARRAY(SELECT xmin FROM pg_event_trigger)) AS state`;

/** The state at the last successful login, by the connection that read it. */
const verified = new WeakMap<Client, string>();

/**
 * Logs in again, unless nothing relevant has changed since the previous check. Each login costs a server process.
 * @param client An open connection. It is already authenticated, so it keeps working after a password change.
 * @throws the socket or server error if the login fails.
 */
export async function checkLogin(endpoint: Endpoint, client: Client): Promise<void> {
  const state = await client.query<{ state: string }>(loginState).then(
    ({ rows }) => rows[0]?.state,
    // Only a superuser can read pg_authid.
    () => undefined,
  );
  if (state !== undefined && state === verified.get(client)) return;
  await withPostgres(endpoint, async () => {});
  if (state !== undefined) verified.set(client, state);
}
