/** Checks that money went to the right accounts. A conserved total does not show that. */
import type { HistoryEvent, ServerState } from '../../../common/protocol/history.ts';
import { formatMoney } from '../../../common/protocol/money.ts';
import { text } from '../../../common/protocol/text.ts';
import { operationsOf } from '../../../common/run-model/operations.ts';
import { commandOf, lastStates } from '../../../common/run-model/row-changes.ts';
import { blameCommands } from '../core/blame.ts';
import type { CheckResult } from '../core/check-result.ts';

/** An amount in cents that must have left one account and, unless it is kept elsewhere, reached another. */
export interface Transfer {
  readonly from: string;
  readonly to?: string;
  readonly amount: number;
}

const prefix = 'account/';
const balanceIn = ({ value }: ServerState): number => Number(JSON.parse(value ?? '{}').balance);

/** Finds a row of the `account` table whose final balance is not its initial balance after the given transfers. */
export function findWrongBalance(
  events: readonly HistoryEvent[],
  transfers: readonly Transfer[],
): CheckResult | undefined {
  for (const last of lastStates(events).filter(({ key }) => key.startsWith(prefix))) {
    const owner = last.key.slice(prefix.length);
    const first = events.find((event): event is ServerState => event.type === 'state' && event.key === last.key);
    const expected = transfers.reduce(
      (balance, { from, to, amount }) => balance + (to === owner ? amount : 0) - (from === owner ? amount : 0),
      balanceIn(first ?? last),
    );
    if (balanceIn(last) === expected) continue;
    const [actual, due] = [balanceIn(last), expected].map(formatMoney);
    const operations = operationsOf(events);
    return {
      outcome: 'violated',
      name: 'wrong-balance',
      sentence: text(
        `Account '${owner}' ended with ${actual}, but the completed payments should have left it with ${due}.`,
        `账户 ${owner} 最后的余额是 ${actual}，但按已完成的付款计算应为 ${due}。`,
      ),
      ...blameCommands(operations, commandOf(operations, last)),
    };
  }
  return undefined;
}
