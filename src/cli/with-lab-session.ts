/** Creates a lab session for one CLI command, and closes it when the command finishes or is interrupted. */

import { bypassProxyForLoopback } from '../common/platform/downloads/http-proxy.ts';
import { withResolvedPaths } from '../common/platform/files/user-path.ts';
import { emptyView, type View } from '../common/protocol/panel-state.ts';
import type { Settings } from '../common/protocol/settings.ts';
import { registerPasswordsIn } from '../common/redaction/process-secrets.ts';
import type { LabSession } from '../course/session/lab-session.ts';
import { chooseRuntime } from '../servers/runtimes/choose-runtime.ts';
import { cleanUpWhenKilled, releaseAll, sweep } from '../servers/runtimes/cleanup/sweep.ts';
import type { AllLabs } from './find-labs.ts';
import { warn } from './output/output.ts';
import { interruptible } from './signals.ts';

export interface SessionContext {
  readonly session: LabSession;
  /** Aborts when the command is interrupted. */
  readonly signal: AbortSignal;
  /** Returns the server runtime, or an empty string if no lab has been opened yet. */
  runtime(): string;
  /** Returns what the panel would show. */
  view(): View;
}

/** Runs `work` in a new lab session and always releases the session's resources afterward. */
export function withLabSession<T>(
  all: Pick<AllLabs, 'labs' | 'catalogue'>,
  settings: Settings,
  work: (context: SessionContext) => Promise<T>,
): Promise<T> {
  return interruptible((signal) => withLabSessionUntil(signal, all, settings, work));
}

/** Sets up redaction and cleanup for this process, and returns the settings with absolute paths. */
export function prepareToStartServers(settings: Settings): Settings {
  const resolved = withResolvedPaths(settings, process.cwd());
  registerPasswordsIn(settings);
  bypassProxyForLoopback();
  cleanUpWhenKilled();
  return resolved;
}

async function withLabSessionUntil<T>(
  signal: AbortSignal,
  { labs, catalogue }: Pick<AllLabs, 'labs' | 'catalogue'>,
  settings: Settings,
  work: (context: SessionContext) => Promise<T>,
): Promise<T> {
  const resolved = prepareToStartServers(settings);
  // Break My Service also imports this file, and needs neither module.
  const { LabSession } = await import('../course/session/lab-session.ts');
  const { withInterpreter } = await import('../engine/toolchains/user-program.ts');
  let runtime = '';
  let shown = emptyView;
  const session = new LabSession({
    labs,
    catalogue,
    chooseRuntime: async (chosen) => {
      await sweep();
      const found = await chooseRuntime(chosen, { window: `cli-${process.pid}` });
      runtime = found.kind;
      return found;
    },
    notify: warn,
    onView(message) {
      if (message.type === 'snapshot') shown = message.view;
    },
    withInterpreter: (file, runSignal) => withInterpreter(file, runSignal, { setting: settings.pythonPath }),
  });
  const view = (): View => {
    session.snapshot();
    return shown;
  };
  session.configure(resolved);
  try {
    return await work({ session, signal, runtime: () => runtime, view });
  } finally {
    await session.close();
    await releaseAll();
  }
}
