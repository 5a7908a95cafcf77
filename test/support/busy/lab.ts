/** A benchmark lab with ten clients, which together produce 1,000 events per second. */

import type { LabInfo } from '../../../src/common/protocol/catalogue.ts';
import { text } from '../../../src/common/text/text.ts';
import type { Lab } from '../../../src/course/lab.ts';
import { clients } from '../../../src/engine/processes/process-spec.ts';
import type { Stage } from '../../../src/engine/stage/stage.ts';

const names = ['A', 'B', 'C', 'D', 'E', 'F', 'G', 'H', 'I', 'J'];
const label = text('busy', '繁忙');
/** How long the clients write, in milliseconds. Must be shorter than a scene's timeout for a single event. */
const length = 12_000;

export const busy: Lab = {
  id: 'busy',
  track: 'locks',
  services: [{ id: 'redis', kind: 'redis' }],
  clients: [{ id: 'naive', title: label, file: '../../test/support/busy/client.ts' }],
  exercise: { file: '', solution: '' },
  scenes: [
    {
      id: 'busy',
      processes: clients('lock', ...names),
      watch: ['busy:'],
      expect: {},
      async run({ clients }: Stage) {
        await Promise.all(clients.map((client) => client.invoke('acquire', 'busy', length).ok()));
      },
      check: () => ({ outcome: 'holds', name: 'held-by-one', sentence: label, operations: [] }),
    },
  ],
};

export const busyInfo: LabInfo = {
  id: busy.id,
  track: busy.track,
  title: label,
  summary: label,
  services: [...busy.services],
  scenes: [{ id: 'busy', title: label, text: label, processes: names }],
  clients: [{ id: 'naive', title: label, file: 'busy/client.ts' }],
  exercise: { file: '', solution: '', text: label, hints: [] },
};
