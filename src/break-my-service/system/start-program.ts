/** Starts one of the user's commands with the sandbox's hooks, and watches its connections. */

import type { Text } from '../../common/text/text.ts';
import { channelVariable } from '../../servers/driver-hooks/channel.ts';
import type { Launch } from './environment.ts';
import type { Endpoints } from './gateway.ts';
import { Program } from './program.ts';
import type { AppSandbox } from './sandbox.ts';

/** @param who names a program that is not part of the service, such as a migration. It needs no source lines. */
export function startProgram(
  { sourceLines, isolation }: AppSandbox,
  launch: Launch,
  endpoints: Endpoints,
  log: (line: string) => void,
  who?: Text,
): Program {
  const { [channelVariable]: channel, JAVA_TOOL_OPTIONS, ...preloads } = sourceLines.environment(launch.env);
  const hooks = who ? preloads : sourceLines.environment(launch.env);
  const start = (variables: Record<string, string>): Program =>
    new Program({ ...launch, env: { ...launch.env, ...hooks, ...variables } }, log);
  return isolation.connections.watch(start, [...endpoints.values()], who);
}
