/** The requests that scenes send to a transaction coordinator. */
import type { Operation, Stage } from '../../../engine/stage/stage.ts';
import { shop } from './shop-databases.ts';

/** Sends the coordinator a book order from Ann. */
export function order(stage: Stage, id: string, quantity = 1): Operation {
  const request = { id, customer: 'ann', item: 'book', quantity, amount: quantity * shop.price };
  return stage.client('coordinator').ask('order', request);
}

/** Asks a coordinator to finish the transactions that are still open. */
export async function recover(stage: Stage, process = 'coordinator'): Promise<void> {
  await stage.client(process).ask('recover', {}).ok();
}

/** Restarts the coordinator if it was killed, and runs its recovery. */
export async function restartAndRecover(stage: Stage): Promise<void> {
  await stage.heal('kill', 'coordinator');
  await recover(stage);
}
