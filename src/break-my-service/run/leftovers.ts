/** Finds the damage that stays in a process after a run, which the invariants cannot see and the next reset would hide. */

import { failsCommand } from '../../common/protocol/app/cases.ts';
import { text } from '../../common/text/text.ts';
import { recoveryLimit } from '../deploy/processes/subscriptions.ts';
import type { Gateway } from '../deploy/traffic/gateway.ts';
import type { IdleTime } from './idle-time.ts';
import { activityOf } from './record/steps.ts';
import type { AppStage } from './stage.ts';

/** The next request on that connection would commit the transaction, and others would wait for its locks. */
export function reportOpenTransaction({ trace, warnings }: AppStage): void {
  const step = trace.steps.findLast(({ attempt, within, transaction, command: { connection } }) => {
    const isOpen = transaction === connection.transaction && !connection.socket.destroyed;
    return isOpen && (transaction?.has('write') || transaction?.has('lock')) && (within ?? attempt)?.response?.status;
  });
  if (!step) return;
  const [operation, last] = [(step.within ?? step.attempt)?.invoke.operation, step.command.statement.label];
  const message = text(
    `${operation} responded, but left its transaction open after ${last}.`,
    `${operation} 已经响应，但它的事务在 ${last} 之后一直没有结束。`,
  );
  warnings.add({ name: 'transaction-left-open', message, line: step.invoke?.line });
}

/** Another copy takes over the work of a job that has stopped, until the same error has stopped every copy. */
export async function reportStoppedJob(stage: AppStage, idle: IdleTime): Promise<void> {
  const { trace, behavior, deployment, injected, warnings } = stage;
  const step = injected.findLast(({ fault, step }) => failsCommand(fault) && !activityOf(step))?.step;
  const one = deployment.processes.find(({ gateway }) => gateway === step?.command.connection.gateway);
  if (!step || !one) return;
  const pollsOf = (gateway: Gateway): number[] =>
    trace.steps
      .filter(({ command }) => command.connection.gateway === gateway && behavior.polls.has(command.statement.shape))
      .map(({ command, issuedAt }) => (command.connection.pending === command ? Infinity : issuedAt));
  const goesOn = (gateway: Gateway): boolean => pollsOf(gateway).some((time) => time > step.issuedAt);
  const copies = deployment.processes.filter(
    ({ worker, service }) => `${worker}` === `${one.worker}` && service === one.service,
  );
  if (pollsOf(one.gateway).length === 0 || !copies.some(({ gateway }) => goesOn(gateway))) return;
  const deadline = trace.now() + 1e6 * (behavior.isHopeless ? deployment.config.settle : recoveryLimit);
  await idle.passWhile(() => (one.isRunning && !goesOn(one.gateway) ? (deadline - trace.now()) / 1e6 : -Infinity));
  if (!one.isRunning || goesOn(one.gateway)) return;
  behavior.isHopeless = true;
  const message = text(
    `${one.name} kept running, but stopped looking for work after ${step.command.statement.label} failed.`,
    `${one.name} 仍在运行，但在 ${step.command.statement.label} 失败之后不再查找任务。`,
  );
  warnings.add({ name: 'not-recovered', message, line: step.invoke?.line });
  await stage.replace(one, 'restarted');
}
