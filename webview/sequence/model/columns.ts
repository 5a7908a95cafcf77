/** Assigns a run's processes and servers to the columns of its sequence diagram. */
import { isAppRun } from '../../../src/common/course/service-lab-info.ts';
import { isDatabase } from '../../../src/common/servers/server-kinds.ts';
import { httpCallsOf } from '../../model/http-calls.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { Participant } from './sequence-types.ts';

export interface Columns {
  readonly participants: readonly Participant[];
  /** Returns the column of a process or server. A private database is in the column of the `user` that accesses it. */
  of(name: string, user?: string): string;
  /** Returns the processes and servers that a process connects to. */
  targetsOf(process: string): readonly string[];
}

export function columnsOf(model: RunModel): Columns {
  const { processes, services, parts } = model.header;
  const targets = new Map(processes.map((name) => [name, model.linksOf(name).map((link) => link.split('>')[1] ?? '')]));
  const targetsOf = (process: string): string[] => targets.get(process) ?? [];
  if (isAppRun(model)) {
    // The servers and callees go between the two instances, so that each request has its own side of the diagram.
    const callees = httpCallsOf(model).flatMap((call) =>
      [call.service ?? [], model.childrenOf(call).map(({ process }) => process)].flat(),
    );
    const uncalled = model.verdict?.summary?.missing.map(({ to }) => to) ?? [];
    const ids = [...new Set(processes.toSpliced(1, 0, ...services.map(({ id }) => id), ...callees, ...uncalled))];
    return {
      participants: ids.map((id) => ({ id, isServer: model.service(id) !== undefined, stores: [] })),
      of: (name) => name,
      targetsOf,
    };
  }
  const usersOf = (name: string): string[] => processes.filter((process) => targetsOf(process).includes(name));
  const databases = services.filter(({ kind }) => isDatabase(kind)).map(({ id }) => id);
  const roleOf = (process: string): string => parts?.[process] ?? '';
  // A service may share its database with one companion, such as an outbox relay. A database needs its own column if
  // several instances compete for it, or if it takes part in a transaction that spans databases.
  const stores = databases.filter((id) => {
    const users = usersOf(id);
    const spansDatabases = users.some((user) => targetsOf(user).some((to) => to !== id && databases.includes(to)));
    return [1, 2].includes(users.length) && new Set(users.map(roleOf)).size === users.length && !spansDatabases;
  });
  const shared = clusterColumns(model, targetsOf);
  for (const store of stores) {
    const users = usersOf(store);
    shared.set(store, users.find((user) => usersOf(user).length > 0) ?? users[0] ?? store);
  }

  const order = callersFirst(processes, usersOf);
  for (const { id, kind, group } of services.filter(({ id }) => !stores.includes(id))) {
    const users = order.filter((name) => targetsOf(name).includes(id));
    const isBroker = !isDatabase(kind) && users.length > 1 && stores.length > 0;
    const isCoordinated = isDatabase(kind) && databases.length > 1;
    const dedicated = group === undefined ? undefined : users.find((user) => targetsOf(user).length === 1);
    // A server goes between its users where possible, so that their arrows do not cross each other's columns.
    const next = isBroker ? users.at(-1) : isCoordinated ? order.filter((name) => targets.has(name))[1] : undefined;
    order.splice(dedicated ? order.indexOf(dedicated) + 1 : next ? order.indexOf(next) : order.length, 0, id);
  }
  const isMemberClient = (name: string): boolean =>
    targetsOf(name).length === 1 && model.service(targetsOf(name)[0] ?? '')?.grouped === true;
  const ids = new Set([...order.filter((name) => !shared.has(name)), ...shared.values()]);
  return {
    participants: [...ids].map((id) => ({
      id,
      isServer: !targets.has(id),
      stores: targetsOf(id).filter((to) => stores.includes(to)),
      peerGroup: isMemberClient(id) ? id.replace(/\d+$/, '*') : undefined,
    })),
    of: (name, user = '') => (stores.includes(name) && targets.has(user) ? user : (shared.get(name) ?? name)),
    targetsOf,
  };
}

/** Sorts processes so that each one follows its callers. Processes that call each other keep their declared order. */
function callersFirst(processes: readonly string[], callersOf: (name: string) => readonly string[]): string[] {
  const order: string[] = [];
  const visited = new Set<string>();
  const visit = (name: string): void => {
    if (visited.has(name)) return;
    visited.add(name);
    const [caller] = callersOf(name);
    if (caller !== undefined && !callersOf(caller).includes(name)) visit(caller);
    order.push(name);
  };
  processes.forEach(visit);
  return order;
}

/** If a run has several clusters, maps the members and dedicated clients of each one to a single column. */
function clusterColumns({ header }: RunModel, targetsOf: (process: string) => readonly string[]): Map<string, string> {
  const columns = new Map(header.services.flatMap(({ id, kind, group }) => (group === undefined ? [] : [[id, kind]])));
  if (new Set(columns.values()).size < 2) return new Map();
  for (const process of header.processes) {
    const [cluster, ...others] = new Set(targetsOf(process).map((to) => columns.get(to)));
    if (cluster !== undefined && others.length === 0) columns.set(process, cluster);
  }
  return columns;
}
