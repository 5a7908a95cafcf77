import type { ForkOptions } from 'node:child_process';

/** How the lab process is forked. @param window identifies the editor's window */
export function forkOptions(dist: string, window: string, platform: NodeJS.Platform = process.platform): ForkOptions {
  const { NODE_OPTIONS: _, ...env } = process.env;
  return {
    cwd: dist,
    // The host's own arguments would make it wait for the host's debugger.
    execArgv: [],
    env: { ...env, ELECTRON_RUN_AS_NODE: '1', DISTRIBUTED_LAB_WINDOW: window },
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    // Windows would end it together with the host, and it has servers to end first. Elsewhere it outlives the host by itself.
    // Source: uv__init_global_job_handle in libuv's src/win/process.c
    detached: platform === 'win32',
  };
}
