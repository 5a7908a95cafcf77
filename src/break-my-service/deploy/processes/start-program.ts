/** Starts one of the user's commands in the copy of the project, with the hooks and the fence. */
import { channelVariable } from '../../../servers/driver-hooks/channel.ts';
import type { AppSandbox } from '../sandbox.ts';
import type { Endpoints } from '../traffic/gateway.ts';
import type { Launch } from './environment.ts';
import { Program } from './program.ts';

/**
 * @param isObserved whether the program is part of the service, unlike a migration, so that its commands need lines
 * @throws AppFileError if nothing would keep the program in the sandbox.
 */
export function startProgram(
  { sourceLines, guard, files, directory }: AppSandbox,
  launch: Launch,
  endpoints: Endpoints,
  log: (line: string) => void,
  isObserved = false,
): Program {
  guard.allow([...endpoints.values(), ...directory.addresses]);
  const cwd = files.toCopy(launch.cwd);
  // An inherited proxy would hide each destination, and allowing it would allow them all.
  const variables = Object.entries(launch.env)
    .filter(([name, value]) => !(/^(https?|all)_proxy$/i.test(name) && value === process.env[name]))
    .map(([name, value]) => [name, value && files.toCopy(value)]);
  const own = { npm_config_update_notifier: 'false', ...Object.fromEntries(variables), PWD: cwd };
  const hooks = sourceLines.environment(own);
  const { fence, env } = guard.confine(launch, 'JAVA_TOOL_OPTIONS' in hooks);
  return new Program(
    {
      argv: launch.argv.map((word) => files.toCopy(word)),
      cwd,
      env: { ...own, ...hooks, ...env, ...(!isObserved && { [channelVariable]: undefined }) },
    },
    log,
    { fence, rewrite: (line) => files.toReal(line) },
  );
}
