/** Runs a build tool, such as go, mvn or pip, and reports its output as progress. */

import { once } from 'node:events';
import spawn from 'cross-spawn';
import { downloadEnvironment } from '../../common/platform/downloads/http-proxy.ts';
import { toolchainHint } from '../../common/platform/executables/toolchains.ts';
import { startProcess } from '../../common/platform/processes/start-process.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import { redactOutput } from '../../common/redaction/process-secrets.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Run } from './build-context.ts';
import { buildError } from './build-error.ts';
import { utf8Options } from './java/jvm-options.ts';

/**
 * Returns a function that runs tools in a folder.
 * @param name the display name of the file or library that is being built
 * @param variables overrides for the inherited environment
 */
export function runIn(
  folder: string,
  name: string,
  report: (message: Text) => void,
  signal: AbortSignal,
  variables: NodeJS.ProcessEnv = {},
): Run {
  return async (program, ...args) => {
    // npm passes its project folder to child processes, which would make them install packages in the wrong folder.
    const { npm_config_local_prefix: _, ...env } = downloadEnvironment();
    const output: string[] = [];
    const onLine = (raw: string): void => {
      const line = redactOutput(raw.trim());
      if (line === '') return;
      output.push(line);
      report(text(`${name}: ${line}`, `${name}：${line}`));
    };
    const child = startProcess(program, args, {
      cwd: folder,
      env: { ...env, MAVEN_OPTS: [...utf8Options, env['MAVEN_OPTS'] ?? ''].join(' '), ...variables },
      signal,
      launch: spawn,
      onLine,
    });
    // A descendant can keep the pipes open after the tool has exited.
    const [code, killedBy] = await unlessAborted(signal, once(child, 'close')).catch((error: NodeJS.ErrnoException) => {
      throw error.code === 'ENOENT' ? noBuilder(name, program) : error;
    });
    if (code !== 0) throw buildError(name, program, output, killedBy ?? `exit code ${code}`);
  };
}

/** @returns HumanError 'no-builder' */
export function noBuilder(name: string, program: string): HumanError {
  return new HumanError(
    'no-builder',
    text(
      `Building ${name} requires ${program}, which is not on the PATH.`,
      `构建 ${name} 需要 ${program}，但 PATH 里没有。`,
    ),
    toolchainHint(program),
  );
}
