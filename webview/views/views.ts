/** Lab-specific diagrams. A diagram appears only if the run's history contains relevant data. */

import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import { fencedWritesView } from './fenced-writes.ts';
import { metricsView } from './metrics-chart.ts';
import { mastersView } from './redlock-votes.ts';
import { registryReadsView } from './registry-reads.ts';
import { replicationView } from './replication.ts';
import { queueView } from './znode-queue.ts';

type ViewPart = (frame: Frame, model: RunModel) => Card[];

const views: readonly ViewPart[] = [
  metricsView,
  queueView,
  mastersView,
  registryReadsView,
  fencedWritesView,
  replicationView,
];

/** Returns a run's diagram cards, from the most specialized to the most general. */
export function cardsOf(frame: Frame, model: RunModel): Card[] {
  return views.flatMap((view) => view(frame, model));
}
