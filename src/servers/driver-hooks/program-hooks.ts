/** Installs the hooks that a lab's program needs. Go programs need none, because their projects include the hook. */
import type { ProgramHooks } from '../../common/protocol/client-messages.ts';
import { openHooksFolder } from './hooks-folder.ts';
import { classPathAgentOption, installJavaAgent, withJavaAgent } from './java/install.ts';
import { isJava, startsJava } from './java-launchers.ts';
import { compilePythonHooks, installPythonHooks, withPythonHooks } from './python/install.ts';

/** The time allowed for building the Java agent, in milliseconds. It counts toward the time limit of the first run. */
const agentTimeout = 30_000;

/** Concurrent runs share one installation. A failed one is kept, so that the runs of a search do not each wait for it. */
const installations = new Map<string, Promise<string | undefined>>();

function javaAgentIn(folder: string, signal: AbortSignal): Promise<string | undefined> {
  const known = installations.get(folder);
  if (known) return known;
  const installing = installJavaAgent(folder, AbortSignal.any([signal, AbortSignal.timeout(agentTimeout)]))
    .catch(() => undefined)
    .then((jar) => {
      // Look for the JAR again next time, because Java fails to start if it has been deleted.
      if (jar || signal.aborted) installations.delete(folder);
      return jar;
    });
  installations.set(folder, installing);
  return installing;
}

/**
 * Returns the additions to a program's command line and environment.
 * @throws Error if the hooks cannot be installed, or the signal's abort reason.
 */
export async function installProgramHooks(
  [executable, option]: readonly [string, ...string[]],
  signal: AbortSignal,
): Promise<Omit<ProgramHooks, 'folder'>> {
  const folder = await openHooksFolder();
  const { JAVA_TOOL_OPTIONS, PYTHONPATH } = process.env;
  if (!startsJava(executable)) {
    const hooks = await installPythonHooks(folder);
    // Python exercise projects run with this option.
    if (option === '-B') await compilePythonHooks(executable, hooks, signal);
    return { arguments: [], environment: { PYTHONPATH: withPythonHooks(PYTHONPATH, hooks) } };
  }
  const jar = await javaAgentIn(folder, signal);
  signal.throwIfAborted();
  if (!jar)
    throw new Error('Could not build the Java agent, which requires a JDK and one download from Maven Central.');
  const options = withJavaAgent(JAVA_TOOL_OPTIONS, jar);
  // Prefer the argument, because Java prints a notice when it reads the variable. In a sandbox terminal, the variable
  // already loads the agent.
  if (isJava(executable) && options !== JAVA_TOOL_OPTIONS)
    return { arguments: [classPathAgentOption(jar)], environment: {} };
  return { arguments: [], environment: { JAVA_TOOL_OPTIONS: options } };
}
