/** Recognizes the queries with which a scene checks the system. A reader could mistake them for the code under test. */

import { commandRole } from '../../../src/common/commands/traits.ts';
import type { RunOperation } from '../../../src/common/run-model/model-types.ts';
import { sqlOf } from '../../../src/common/run-model/sql-commands.ts';
import type { RunIndex } from './run-index.ts';
import { isAdministrative } from './sql-labels.ts';

/**
 * Returns the `index` of each event of a probe: a request to another process than the tested ones that only reads from
 * a server. A probe that fails, is blocked or is cited says something about the run, so it does not count.
 */
export function probeEvents(run: RunIndex, testedProcesses: ReadonlySet<string>): Set<number> {
  const isRead = (command: RunOperation): boolean => {
    const sql = sqlOf(command);
    const onlyReads = sql
      ? sql.writes.length === 0 && !isAdministrative(command) && !sql.isTwoPhase
      : commandRole(command.name) === 'read' || command.name.endsWith('.get');
    return onlyReads && !run.wasBlocked(command) && run.model.changesBy(command).length === 0;
  };
  const probes = run.operations.flatMap((request) => {
    const { op, parent, process } = request;
    if (parent !== undefined || testedProcesses.size === 0 || testedProcesses.has(process) || run.requests.of(op))
      return [];
    const commands = run.model.childrenOf(request);
    const all = [request, ...commands];
    return commands.length > 0 &&
      commands.every(isRead) &&
      all.every((one) => one.outcome === 'ok' && !run.isCited(one))
      ? all
      : [];
  });
  return new Set(probes.flatMap((one) => [...run.startOf(one), ...run.endOf(one)]));
}
