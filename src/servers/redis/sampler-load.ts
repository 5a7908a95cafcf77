/**
 * Measures Redis's CPU usage between samples. The sampler is idle during that time, so the load comes from other
 * clients.
 */
import type { ReadCommands } from './sampler-commands.ts';

/**
 * The CPU usage threshold for a busy server, as a fraction of one core. The threshold is low because a container may be
 * limited to less than one core.
 */
const busyLoad = 0.3;

export class ServerLoad {
  /** A value from 0 (busy) to 1 (idle). A server that does not report its CPU time is treated as busy. */
  idleness = 0;
  #pause: { readonly started: number; readonly cpuMs: number } | undefined;

  async beginPause(commands: ReadCommands): Promise<void> {
    this.#pause = { cpuMs: await usedCpuMs(commands), started: performance.now() };
  }

  async endPause(commands: ReadCommands): Promise<void> {
    const pause = this.#pause;
    this.#pause = undefined;
    this.idleness = 0;
    if (!pause?.cpuMs) return;
    const elapsedMs = performance.now() - pause.started;
    const load = ((await usedCpuMs(commands)) - pause.cpuMs) / elapsedMs;
    if (load >= 0 && load < busyLoad) this.idleness = 1 - load / busyLoad;
  }
}

/** Returns the server's total CPU time, or 0 if the server does not report it. */
async function usedCpuMs(commands: ReadCommands): Promise<number> {
  const times = String(await commands.attempt('info', 'cpu')).matchAll(/^used_cpu_(?:sys|user):([\d.]+)/gm);
  return [...times].reduce((sum, [, seconds]) => sum + Number(seconds) * 1000, 0);
}
