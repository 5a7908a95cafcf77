import type { Summarizer } from '../../course/summarize-run.ts';
import { traceOrders } from '../../course/workloads/messaging/summaries/order-traces.ts';
import { summarizeOrders } from '../../course/workloads/messaging/summaries/summarize-orders.ts';

export const summarize: Summarizer = (run) => summarizeOrders(traceOrders(run), 'rocketmq');
