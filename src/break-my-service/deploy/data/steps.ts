/** Runs the Redis commands and scripts in a service file. They use the servers directly, so they get no faults. */
import type { JsonPath } from '../../../common/history/json-position.ts';
import { within } from '../../../common/platform/timeouts.ts';
import { errorMessage } from '../../../common/text/errors.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { Endpoint } from '../../../servers/core/admin.ts';
import { withRedis } from '../../../servers/redis/connection.ts';
import { AppFileError } from '../../setup/service-file/app-file-error.ts';
import type { Command, RedisCommand } from '../../setup/service-file/config.ts';
import { expand, type Variables } from '../../setup/service-file/variables.ts';
import { launchOf } from '../processes/environment.ts';
import type { Program } from '../processes/program.ts';
import { startProgram } from '../processes/start-program.ts';
import type { AppSandbox } from '../sandbox.ts';

const scriptSeconds = 60;

/**
 * Returns the reply. A variable is always one argument, whatever its value contains.
 * @throws AppFileError at `path` if Redis rejects the command.
 */
export async function runRedis(
  { app, endpoints }: AppSandbox,
  { redis: command, db }: RedisCommand,
  path: JsonPath,
  variables: Variables = {},
): Promise<unknown> {
  const [name = '', ...args] = command.map((word) => expand(word, variables));
  try {
    return await withRedis(endpoints.get('redis') as Endpoint, async (redis) => {
      if (db) await redis.select(db);
      // The driver converts the reply to HGETALL to an object only if the name is in lowercase.
      return redis.call(name.toLowerCase(), args);
    });
  } catch (error) {
    throw new AppFileError(
      app,
      path,
      text(`${name} failed: ${errorMessage(error)}`, `${name} 执行失败：${errorMessage(error)}`),
      text(
        'Correct the Redis command. If an argument contains spaces or quotes, write the command as an array.',
        '请修正这条 Redis 命令。如果参数含有空格或引号，请把命令写成数组。',
      ),
    );
  }
}

export interface Script {
  readonly name: string;
  readonly command: Command;
  readonly path: JsonPath;
  readonly variables: Variables & { readonly port: number };
  readonly env?: NodeJS.ProcessEnv;
  /** The entry of `services` whose `root` and `env` apply. */
  readonly service?: string;
}

/** @throws AppFileError if the script does not exit in time. */
export async function runScript(
  sandbox: AppSandbox,
  { name, command, path, variables, env, service }: Script,
): Promise<{ program: Program; ending: Text }> {
  const { app, endpoints, signal } = sandbox;
  const launch = launchOf(sandbox, command, endpoints, variables, service);
  const program = startProgram(sandbox, { ...launch, env: { ...launch.env, ...env } }, endpoints, () => {});
  const why = text(
    `the command "${name}" did not exit within ${scriptSeconds} s`,
    `命令“${name}”在 ${scriptSeconds} 秒内没有退出`,
  );
  const exit = within(scriptSeconds * 1000, program.ended, () => new AppFileError(app, path, why), signal);
  return { program, ending: await exit.finally(() => program.kill()) };
}
