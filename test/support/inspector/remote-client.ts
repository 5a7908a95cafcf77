/** Runs ioredis and pg commands in a child process, which the Inspector identifies as a separate client. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { Redis } from 'ioredis';
import pg from 'pg';

export function remoteClient(environment: Record<string, string>) {
  const child = fork(import.meta.filename, { env: { ...process.env, ...environment }, execArgv: [] });
  const pending: PromiseWithResolvers<unknown>[] = [];
  child.on('message', ({ id, result, error }: { id: number; result: unknown; error?: string }) =>
    error ? pending[id]?.reject(new Error(error)) : pending[id]?.resolve(result),
  );
  const request = (kind: string, args: unknown[]) => {
    const response = Promise.withResolvers();
    child.send({ id: pending.push(response) - 1, kind, args });
    return response.promise;
  };
  return {
    pid: child.pid,
    redis: (...args: unknown[]) => request('redis', args),
    sql: (...args: unknown[]) => request('sql', args),
    stop: () => Promise.all([once(child, 'exit'), child.kill('SIGKILL')]),
  };
}

if (process.argv[1] === import.meta.filename) {
  const redis = new Redis(process.env['REDIS_URL'] ?? '');
  const postgres = new pg.Client(process.env['DATABASE_URL']);
  await postgres.connect();
  process.on('disconnect', () => process.exit());
  process.on(
    'message',
    ({ id, kind, args: [first, ...rest] }: { id: number; kind: string; args: [string, ...string[]] }) =>
      (kind === 'redis' ? redis.call(first, ...rest) : postgres.query(first, rest).then(({ rows }) => rows)).then(
        (result) => process.send?.({ id, result }),
        (error) => process.send?.({ id, error: error.message }),
      ),
  );
}
