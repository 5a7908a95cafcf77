/** A lab for engine tests, with an endless ten-client scene. Three clients loop forever, and three more are frozen. */

import type { LabInfo } from '../../../src/common/protocol/catalogue.ts';
import { text } from '../../../src/common/text/text.ts';
import type { Lab } from '../../../src/course/lab.ts';
import { clients } from '../../../src/engine/processes/process-spec.ts';
import type { Stage } from '../../../src/engine/stage/stage.ts';

const names = ['C0', 'C1', 'C2', 'C3', 'C4', 'C5', 'C6', 'C7', 'C8', 'C9'] as const;
const label = text('hazards', '险情');

export const hazards: Lab = {
  id: 'hazards',
  track: 'locks',
  services: [
    { id: 'redis', kind: 'redis' },
    { id: 'zookeeper', kind: 'zookeeper' },
    { id: 'postgres', kind: 'postgres' },
  ],
  clients: [{ id: 'naive', title: label, file: '../../test/support/hazards/client.ts' }],
  exercise: { file: '', solution: '' },
  scenes: [
    {
      id: 'ten-clients',
      processes: clients('lock', ...names),
      watch: ['ready'],
      allowBlocking: true,
      expect: {},
      async run(stage: Stage) {
        await Promise.all(stage.clients.map((client) => client.invoke('acquire', 'warm', 60_000).ok()));
        for (const client of stage.clients.slice(0, 3)) client.invoke('acquire', 'endless-loop', 1);
        for (const name of names.slice(3, 6)) await stage.fault('freeze', name);
        // The state event for this key signals to the test that the setup is complete.
        await stage.client('C9').invoke('acquire', 'ready', 60_000).ok();
        // Wait until the run is aborted, which happens when the test kills a process.
        await new Promise((resolve) => stage.signal.addEventListener('abort', resolve));
      },
      check: () => ({ outcome: 'holds', name: 'held-by-one', sentence: label, operations: [] }),
    },
  ],
};

export const hazardsInfo: LabInfo = {
  id: hazards.id,
  track: hazards.track,
  title: label,
  summary: label,
  services: [...hazards.services],
  scenes: [{ id: 'ten-clients', title: label, text: label, processes: [...names] }],
  clients: [{ id: 'naive', title: label, file: 'hazards/client.ts' }],
  exercise: { file: '', solution: '', text: label, hints: [] },
};
