/** Derives the service call graph from a history: processes and servers in columns, and each link's last command. */

import { memoizeByRun } from '../../model/memoize.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { FaultSpan, Operation } from '../../model/run-types.ts';
import { latestAt } from '../../model/sorted-lists.ts';
import { clientAt, covers } from '../../model/state-at-time.ts';

/**
 * The state of the last command on a link:
 * - none: no command has been sent
 * - way: the command is in flight
 * - answered: the command succeeded
 * - refused: the command failed
 * - unknown: no response arrived, but the command may have run
 */
export type ArrowState = 'none' | 'way' | 'answered' | 'refused' | 'unknown';

export interface Arrow {
  readonly from: string;
  readonly to: string;
  readonly state: ArrowState;
  /** The last command sent over the link. */
  readonly command: Operation | undefined;
  /** Active faults on the link. */
  readonly faults: readonly FaultSpan[];
}

export interface FlowNode {
  readonly name: string;
  readonly isServer: boolean;
  /**
   * The column index. Processes that call other processes but have no callers are in column 0, and servers are in the
   * last column.
   */
  readonly column: number;
  /** The node's state. 'ready' means running normally. */
  readonly state: 'ready' | 'killed' | 'done' | 'down' | 'frozen' | 'stopped';
  /** The active fault. */
  readonly fault: FaultSpan | undefined;
  /** The node's most recent operation. If the node is a server, this field contains the last command sent to it. */
  readonly operation: Operation | undefined;
  readonly operationState: ArrowState;
}

export interface Flow {
  readonly columns: readonly (readonly FlowNode[])[];
  readonly arrows: readonly Arrow[];
}

interface Known {
  /** Commands by link name, such as 'coordinator>accounts', sorted by start time. */
  readonly sent: ReadonlyMap<string, readonly Operation[]>;
  /** The requests that each process received. */
  readonly asked: ReadonlyMap<string, readonly Operation[]>;
}

const commandsOf = memoizeByRun(foldOf);

/** Returns the graph at `t` nanoseconds, or undefined if the run has no service processes. */
export function flowAt(model: RunModel, t: number): Flow | undefined {
  if (!model.header.parts) return undefined;
  const { sent, asked } = commandsOf(model);
  const links = model.clients.flatMap(({ process }) => model.linksOf(process));
  const arrows = links.map((link): Arrow => {
    const [from = '', to = ''] = link.split('>');
    const command = latestAt(sent.get(link) ?? [], t);
    const faults = model.client(from)?.links.filter((one) => one.target === link && covers(one, t)) ?? [];
    return { from, to, command, state: stateOf(model, command, t), faults };
  });
  const node = (name: string, column: number): FlowNode => {
    const lane = model.client(name);
    const operation = lane ? latestAt(asked.get(name) ?? [], t) : lastSent(arrows, name);
    const about = { name, column, operation, operationState: stateOf(model, operation, t) };
    if (lane) {
      const { belief, frozen } = clientAt(model, lane, t);
      const ended = belief === 'killed' || belief === 'done' ? belief : undefined;
      const held = frozen && (frozen.kind === 'stop' ? 'stopped' : 'frozen');
      return { ...about, isServer: false, state: ended ?? held ?? 'ready', fault: frozen };
    }
    const fault = model.service(name)?.down.findLast((stretch) => covers(stretch, t));
    const state = fault === undefined ? 'ready' : fault.kind === 'freeze' ? 'frozen' : 'down';
    return { ...about, isServer: true, state, fault };
  };
  const columns = columnsOf(model, arrows);
  return { columns: columns.map((names, column) => names.map((name) => node(name, column))), arrows };
}

/**
 * Returns a command's state at `t` nanoseconds. The state is 'unknown' if the sender exited before receiving a
 * response.
 */
export function stateOf(model: RunModel, command: Operation | undefined, t: number): ArrowState {
  if (!command) return 'none';
  if (command.to !== undefined && command.to <= t) {
    return command.outcome === 'ok' ? 'answered' : command.outcome === 'fail' ? 'refused' : 'unknown';
  }
  const lane = model.client(command.process);
  const ends = [lane?.exit?.time, ...(lane?.deaths.map(({ time }) => time) ?? [])];
  return ends.some((end) => end !== undefined && end >= command.from && end <= t) ? 'unknown' : 'way';
}

function lastSent(arrows: readonly Arrow[], server: string): Operation | undefined {
  const commands = arrows.flatMap(({ to, command }) => (to === server && command ? [command] : []));
  return commands.toSorted((a, b) => a.from - b.from).at(-1);
}

function foldOf(model: RunModel): Known {
  const all = [...model.operations.values()].sort((a, b) => a.from - b.from);
  return {
    sent: Map.groupBy(
      all.filter(({ service }) => service !== undefined),
      ({ process, service }) => `${process}>${service}`,
    ),
    asked: Map.groupBy(
      all.filter(({ service }) => service === undefined),
      ({ process }) => process,
    ),
  };
}

/**
 * Arranges the nodes in columns. Each process is placed to the right of its callers. The last column contains the
 * servers, which are sorted to reduce arrow crossings.
 */
function columnsOf(model: RunModel, arrows: readonly Arrow[]): string[][] {
  const depths = new Map(model.clients.map(({ process }) => [process, 0]));
  // Limit the number of iterations. If the call graph has a cycle, the depths never converge.
  for (let round = 1; round < depths.size; round++) {
    for (const { from, to } of arrows) {
      const [caller, called] = [depths.get(from), depths.get(to)];
      if (caller !== undefined && called !== undefined && called <= caller) depths.set(to, Math.min(caller + 1, round));
    }
  }
  const deepest = Math.max(...depths.values());
  const isProcess = (name: string): boolean => depths.has(name);
  const asking = new Set(arrows.filter(({ to }) => isProcess(to)).flatMap(({ from, to }) => [from, to]));
  // Processes that connect only to servers go in the column next to the servers.
  for (const name of depths.keys()) if (!asking.has(name)) depths.set(name, deepest);
  const last = deepest + 1;
  const columns: string[][] = Array.from({ length: last + 1 }, () => []);
  for (const [process, depth] of depths) columns[depth]?.push(process);
  columns[last] = model.services.map(({ service }) => service);
  // Sort the servers by the average height of their clients. If any clients are in the adjacent column, use only those
  // clients.
  const place = (server: string): number => {
    const rows = arrows.flatMap(({ from, to }) => {
      if (to !== server) return [];
      const column = columns[depths.get(from) ?? 0] ?? [];
      return [{ row: (column.indexOf(from) + 0.5) / column.length, near: depths.get(from) === last - 1 }];
    });
    const counted = rows.some(({ near }) => near) ? rows.filter(({ near }) => near) : rows;
    return counted.reduce((sum, { row }) => sum + row, 0) / Math.max(1, counted.length);
  };
  columns[last].sort((a, b) => place(a) - place(b));
  return columns.filter((names) => names.length > 0);
}
