import assert from 'node:assert/strict';
import type { History } from '../../../src/common/protocol/history.ts';
import { catalogueOf } from '../../../src/course/catalogue.ts';
import { labs } from '../../../src/labs/index.ts';
import { recorded } from '../../support/histories/read-recording.ts';

function has({ header, events }: History, name: string): boolean {
  const [service, word = ''] = name.split(':');
  return (
    header.processes.includes(name) ||
    events.some((event) => event.type === 'state' && event.service === service && event.key.includes(word))
  );
}

describe('lanes that a guide highlights', () => {
  it("exist in the scene's recorded runs", async () => {
    const named = (await catalogueOf(labs)).flatMap(({ id, scenes, clients }) =>
      scenes.flatMap(({ id: scene, look = [] }) =>
        look.map((name) => ({ name, runs: clients.map((client) => `${id}/${client.id}/${scene}`) })),
      ),
    );
    assert.ok(named.length > 50);
    assert.deepEqual(
      named.filter(({ name, runs }) => !runs.some((run) => has(recorded(run), name))),
      [],
    );
  });
});
