/** The situations that the search for saga coordinators must reach. */
import { text } from '../../common/text/text.ts';
import type { Asked, Shop } from '../../course/workloads/orders/model.ts';
import { limits, sellingOut } from '../../course/workloads/orders/order-situations.ts';
import { isCall } from '../../engine/search/injection-points.ts';
import type { Situation } from '../../engine/search/workload/situations.ts';

/** Long enough for a coordinator to give up, in milliseconds. */
const tenTimeouts = 6500;

/** Pauses a service inside a step's transaction, so that retries, compensations and a recovery all time out behind it. */
const lateStep = (process: string, step: string): Situation<Shop, Asked> => ({
  description: text(`'${step}' takes effect after its call has timed out.`, `${step} 在调用超时之后才生效。`),
  during: [['ordinary']],
  process,
  faults: [
    { id: 'stop:long', meanwhile: ['recovery'], until: { patient: true, fastForward: true, most: tenTimeouts } },
  ],
  at: ({ during, command }) => during === step && command.startsWith('INSERT'),
  occurs: (_, run) =>
    run.named(step).some((one) => one.outcome === 'ok' && (run.parentOf(one)?.to ?? Infinity) < (one.to ?? 0)),
});

export const situations: Record<string, Situation<Shop, Asked>> = {
  limits,
  'selling-out': { ...sellingOut, faults: ['kill', 'stop'], at: ({ operation }) => isCall(operation) },
  'sold-out': {
    description: text('A fault occurs during an order that exceeds the stock.', '处理库存不足的订单时发生故障。'),
    during: [['tooMany']],
    faults: ['hold:discard-once', 'kill', 'cut:refuse'],
    at: ({ service, operation }) => service === 'orders' || operation === 'call reserve',
    occurs: ({ request, state, faults }) =>
      faults.length > 0 && request.quantity > (state.totals[`stock/${request.item}`] ?? 0),
  },
  'late-reserve': lateStep('stock-service', 'reserve'),
  'late-charge': lateStep('account-service', 'charge'),
  'late-approve': lateStep('order-service', 'approve'),
};
