/** The laboratory of a call: made for it, ended with it, also when it is interrupted. */
import { Laboratory } from '../engine/laboratory.ts';
import { withInterpreter } from '../libraries/own-program.ts';
import type { Settings } from '../protocol/settings.ts';
import { bypassProxyForLoopback } from '../proxy.ts';
import { registerPasswordsIn } from '../redaction/secrets.ts';
import { chooseRuntime } from '../runtimes/choose.ts';
import { cleanUpWhenKilled, releaseAll, sweep } from '../runtimes/leftovers.ts';
import { withResolvedPaths } from '../user-path.ts';
import { interruptible } from './interruption.ts';
import type { AllLabs } from './labs.ts';

export interface Bench {
  readonly laboratory: Laboratory;
  /** Aborts when the call is interrupted. */
  readonly signal: AbortSignal;
  /** What the servers run on; empty before the first lab is open. */
  runtime(): string;
}

/** Has `work` done in a laboratory; whatever becomes of it, nothing is left behind. */
export function inLaboratory<T>(
  all: Pick<AllLabs, 'labs' | 'catalogue'>,
  settings: Settings,
  work: (bench: Bench) => Promise<T>,
): Promise<T> {
  return interruptible((signal) => inLaboratoryUntil(signal, all, settings, work));
}

async function inLaboratoryUntil<T>(
  signal: AbortSignal,
  { labs, catalogue }: Pick<AllLabs, 'labs' | 'catalogue'>,
  settings: Settings,
  work: (bench: Bench) => Promise<T>,
): Promise<T> {
  const resolved = withResolvedPaths(settings, process.cwd());
  registerPasswordsIn(settings);
  bypassProxyForLoopback();
  cleanUpWhenKilled();
  let runtime = '';
  const laboratory = new Laboratory({
    labs,
    catalogue,
    chooseRuntime: async (chosen) => {
      await sweep();
      const found = await chooseRuntime(chosen, { window: `cli-${process.pid}` });
      runtime = found.kind;
      return found;
    },
    withInterpreter: (file, ends) => withInterpreter(file, ends, { setting: settings.pythonPath }),
  });
  laboratory.configure(resolved);
  try {
    return await work({ laboratory, signal, runtime: () => runtime });
  } finally {
    await laboratory.close();
    await releaseAll();
  }
}
