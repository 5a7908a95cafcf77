/** Maps connections to the local processes that opened them, so that all connections of a program are one client. */
import { setImmediate } from 'node:timers/promises';
import { isRunning } from '../../common/platform/processes/process-identity.ts';
import type { ClientIdentity } from '../traffic.ts';
import { type FindOwners, type ProcessInfo, portPair } from './process-table.ts';
import { findOwnersInProc } from './socket-owners-linux.ts';
import { findOwnersWithLsof, windowsOwnerFinder } from './socket-owners-macos-windows.ts';

const maxProcesses = 4096;
const maxNames = 4096;
/** The number of recently connected processes to check first when looking for a connection's owner. */
const recentProcesses = 16;
const fallbackName = 'client';

type OwnerCallback = (owner?: ProcessInfo) => void;

function platformFinder(): FindOwners {
  if (process.platform === 'linux') return findOwnersInProc;
  return process.platform === 'win32' ? windowsOwnerFinder() : findOwnersWithLsof;
}

export class ClientIdentifier {
  readonly #findOwners: FindOwners;
  readonly #timeoutMs: number;
  /** Keyed by PID, with the most recently connected process last. */
  readonly #clients = new Map<number, { readonly started: string; readonly identity: ClientIdentity }>();
  readonly #nameCounts = new Map<string, number>();
  #waiting = new Map<string, OwnerCallback[]>();
  #searching = false;

  constructor(findOwners: FindOwners = platformFinder(), timeoutMs = 4000) {
    this.#findOwners = findOwners;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Identifies a connection's client and never rejects. If the process is not found in time, the connection becomes a
   * separate client named 'client', 'client-2' and so on.
   */
  async identify(clientPort: number, proxyPort: number): Promise<ClientIdentity> {
    let timer: NodeJS.Timeout | undefined;
    const owner = await new Promise<ProcessInfo | undefined>((resolve) => {
      timer = setTimeout(() => resolve(undefined), this.#timeoutMs);
      const pair = portPair(clientPort, proxyPort);
      this.#waiting.set(pair, [...(this.#waiting.get(pair) ?? []), resolve]);
      if (!this.#searching) void this.#search();
    });
    clearTimeout(timer);
    return owner ? this.#identityOf(owner) : { id: this.#uniqueId(fallbackName) };
  }

  /**
   * Looks up the owners of waiting connections. Connections that arrive during a lookup are batched into the next
   * lookup.
   */
  async #search(): Promise<void> {
    this.#searching = true;
    while (this.#waiting.size > 0) {
      await setImmediate();
      const batch = this.#waiting;
      this.#waiting = new Map();
      const found = (pair: string, owner?: ProcessInfo): void => {
        for (const callback of batch.get(pair) ?? []) callback(owner);
      };
      const pairs = new Set(batch.keys());
      const knownPids = [...this.#clients.keys()].slice(-recentProcesses).reverse();
      await this.#findOwners({ pairs, knownPids, found, signal: AbortSignal.timeout(this.#timeoutMs) }).catch(() => {});
      for (const pair of pairs) found(pair);
    }
    this.#searching = false;
  }

  #identityOf({ pid, started, name }: ProcessInfo): ClientIdentity {
    const known = this.#clients.get(pid);
    const identity = known?.started === started ? known.identity : { id: this.#uniqueId(name), pid };
    this.#clients.delete(pid);
    if (this.#clients.size >= maxProcesses) this.#forgetOne();
    this.#clients.set(pid, { started, identity });
    return identity;
  }

  #forgetOne(): void {
    const pids = [...this.#clients.keys()];
    this.#clients.delete(pids.find((pid) => !isRunning(pid)) ?? pids[0] ?? 0);
  }

  #uniqueId(programName: string): string {
    // Rename 'worker-2' to 'worker_2', because the ID 'worker-2' is reserved for the second process named 'worker'.
    const wanted = programName.replace(/-(\d+)$/, '_$1');
    const name = this.#nameCounts.has(wanted) || this.#nameCounts.size < maxNames ? wanted : fallbackName;
    const count = (this.#nameCounts.get(name) ?? 0) + 1;
    this.#nameCounts.set(name, count);
    return count === 1 ? name : `${name}-${count}`;
  }
}
