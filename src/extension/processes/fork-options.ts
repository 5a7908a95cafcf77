import type { ForkOptions } from 'node:child_process';

/**
 * Returns the options for forking a child process of the extension host.
 * @param window the ID of the editor window
 */
export function forkOptions(dist: string, window: string, platform: NodeJS.Platform = process.platform): ForkOptions {
  const { NODE_OPTIONS: _, ...env } = process.env;
  return {
    cwd: dist,
    // Inheriting the host's arguments would make the child wait for the host's debugger.
    execArgv: [],
    env: { ...env, ELECTRON_RUN_AS_NODE: '1', DISTRIBUTED_LAB_WINDOW: window },
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    // Unless the child process is detached, Windows kills it when the extension host exits, before it can stop its
    // servers. On other platforms, a child process outlives its parent by default.
    // Source: uv__init_global_job_handle in libuv's src/win/process.c
    detached: platform === 'win32',
  };
}
