/** Checks that money went to the right accounts. A conserved total does not show that. */
import type { HistoryEvent, ServerState } from '../../../common/protocol/history.ts';
import { lastStates } from '../../../common/run-model/row-changes.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { formatMoney } from '../../../common/text/money.ts';
import { text } from '../../../common/text/text.ts';
import { blameWrites } from '../core/blame.ts';
import { type CheckResult, violated } from '../core/check-result.ts';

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
  const run = runModelOf(events);
  for (const last of lastStates(events).filter(({ key }) => key.startsWith(prefix))) {
    const owner = last.key.slice(prefix.length);
    const [first = last] = run.statesOf(last.key);
    const expected = transfers.reduce(
      (balance, { from, to, amount }) => balance + (to === owner ? amount : 0) - (from === owner ? amount : 0),
      balanceIn(first),
    );
    if (balanceIn(last) === expected) continue;
    const [actual, due] = [balanceIn(last), expected].map(formatMoney);
    const sentence = text(
      `Account '${owner}' ended with ${actual}, but the completed payments should have left it with ${due}.`,
      `账户 ${owner} 最后的余额是 ${actual}，但按已完成的付款计算应为 ${due}。`,
    );
    return violated('wrong-balance', sentence, blameWrites(run, last));
  }
  return undefined;
}
