/** Lab-specific diagrams. A diagram appears only if the run's history contains relevant data. */

import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import { rowsView } from './changed-rows.ts';
import { repliesView } from './duplicate-requests.ts';
import { fencedWritesView } from './fenced-writes.ts';
import { messagesView } from './messages.ts';
import { metricsView } from './metrics-chart.ts';
import { preparedView } from './prepared-transactions.ts';
import { mastersView } from './redlock-votes.ts';
import { registryReadsView } from './registry-reads.ts';
import { replicationView } from './replication.ts';
import { flowView } from './service-graph.ts';
import { branchesView } from './transaction-branches.ts';
import { queueView } from './znode-queue.ts';

type ViewPart = (frame: Frame, model: RunModel) => Card[];

const views: readonly ViewPart[] = [
  metricsView,
  repliesView,
  queueView,
  mastersView,
  registryReadsView,
  fencedWritesView,
  replicationView,
  preparedView,
  messagesView,
  branchesView,
  rowsView,
  flowView,
];

/** Returns a run's diagram cards, from the most specialized to the most general. */
export function cardsOf(frame: Frame, model: RunModel): Card[] {
  return views.flatMap((view) => view(frame, model));
}
