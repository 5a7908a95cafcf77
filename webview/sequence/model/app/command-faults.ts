/** Finds the faults that are drawn on the call or message that they hit, instead of in a row of their own. */
import type { FaultInterval, RunOperation } from '../../../../src/common/run-model/model-types.ts';
import { isCall } from '../../../../src/common/run-model/operations.ts';
import type { RunModel } from '../../../model/run-model.ts';

const drawnKinds: readonly FaultInterval['kind'][] = ['cut', 'hold', 'unavailable', 'late', 'duplicate'];

export function faultAt(model: RunModel, command: RunOperation): FaultInterval | undefined {
  if (!isCall(command) && command.service !== 'rabbitmq') return undefined;
  return model.faults.findLast((fault) => fault.command === command.op && drawnKinds.includes(fault.kind));
}
