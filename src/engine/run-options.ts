/** What a run is given. */
import type { HistoryEvent, RunHeader } from '../protocol/history.ts';
import type { ServerNode } from '../runtimes/runtime.ts';
import type { Service } from '../servers/service.ts';
import type { KeptClients } from './kept-clients.ts';
import type { Lab, Scene } from './lab.ts';

/** Takes note of processes, so that they can be found again should this one die. */
export interface ProcessNotes {
  begun(pid: number): void;
  ended(pid: number): void;
}

/** A service as a run uses it. */
export interface RunningService {
  readonly node: ServerNode;
  readonly service: Service;
}

export interface RunOptions {
  readonly id: string;
  readonly lab: Lab;
  readonly scene: Scene;
  /** Which code the clients run: its name for the history, and its absolute path. */
  readonly client: { readonly id: string; readonly file: string };
  /** The client that waits for a debugger; with one, no wait of the run has a limit. */
  readonly debug?: { readonly process: string; onReady(port: number): void } | undefined;
  /** The scene is played without its faults: what comes of it then, the faults did not cause. */
  readonly faultless?: boolean | undefined;
  /** No other run goes beside it: a client that gets its turns too late then is late by itself. */
  readonly alone?: boolean | undefined;
  /** Where processes are taken from, and left afterwards: ours, and those of the code that is searched. Others are forked for this run. */
  readonly kept?: { readonly ours: KeptClients; readonly searched?: KeptClients | undefined } | undefined;
  readonly runtime: string;
  readonly services: ReadonlyMap<string, RunningService>;
  /** Aborted: the run ends at once, its verdict says 'cancelled'. */
  readonly signal: AbortSignal;
  /** The run is about to begin; its clock starts when this resolves. */
  onHeader(header: RunHeader): Promise<void>;
  /** Numbered events, as they come. */
  onEvents(events: readonly HistoryEvent[]): void;
  /** Called with a client's process id before it runs any code, and when it has ended. */
  readonly processes: ProcessNotes;
  log(line: string): void;
}
