import assert from 'node:assert/strict';
import { ArmedCrashPoints } from '../../../../src/engine/processes/armed-crash-points.ts';
import { ClientClocks } from '../../../../src/engine/processes/client-clocks.ts';
import { ClientProcess } from '../../../../src/engine/processes/client-process.ts';

describe('an adapter that a kill fault spares', function () {
  this.timeout(20_000);
  let client: ClientProcess;
  afterEach(() => client.kill());

  it('is dead for the rest of its run, and responds in the next one', async () => {
    client = new ClientProcess('spared-adapter', false);
    const [exits, clocks] = [[], new ClientClocks(new Map([['A', client]]))];
    const events = { message() {}, output() {}, paused() {}, exit: (...why) => exits.push(why) };
    client.join(events, true);
    await client.crash();
    assert.deepEqual(exits, [['SIGKILL', 'ours']]);
    await client.freeze();
    await new ArmedCrashPoints().arm(client, 'A', { nth: 1 }, () => {});
    assert.deepEqual(await clocks.probe('A'), []);
    assert.equal(await client.leave(), true);

    const received = [];
    client.join({ ...events, message: (message) => received.push(message.type) && clocks.receive('A', message) }, true);
    await clocks.probe('A');
    assert.deepEqual(received, ['timers']);
  });
});
