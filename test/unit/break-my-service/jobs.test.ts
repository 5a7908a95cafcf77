import assert from 'node:assert/strict';
import type { AppOptions } from '../../../src/break-my-service/deploy/sandbox.ts';
import { type GiveWay, runJobs } from '../../../src/break-my-service/session/jobs.ts';
import type { AppSession } from '../../../src/break-my-service/session/session.ts';
import { HumanError } from '../../../src/common/text/errors.ts';
import { text } from '../../../src/common/text/text.ts';

describe('the jobs of Break My Service', () => {
  let events: string[];
  let controller: AbortController;
  beforeEach(() => {
    events = [];
    controller = new AbortController();
  });

  /** Each job gives way once. `act` is called with each event, such as 'a cheap' or 'a crashes'. */
  function run(act: (event: string) => void = () => {}): Promise<void> {
    const note = (event: string): void => {
      events.push(event);
      act(event);
    };
    const handlers = {
      async run({ signal }: AppSession, job: string, giveWay: GiveWay) {
        note(`${job} cheap`);
        await giveWay();
        note(`${job} ${signal.aborted ? 'partial' : 'crashes'}`);
      },
      failed: (job: string) => note(`${job} failed`),
    };
    return runJobs({} as AppOptions, ['a', 'b', 'c'], handlers, (_, use) => {
      note('start');
      return use({ signal: controller.signal } as AppSession);
    });
  }

  const failingAt = (at: string, code: string) => (event: string) => {
    if (event === at) throw new HumanError(code, text('Failed.', '失败。'));
  };

  it('run the cheap faults of every scenario before any crashes', async () => {
    await run();
    assert.equal(events.join(), 'start,a cheap,b cheap,c cheap,a crashes,b crashes,c crashes');
  });

  it('report the partial results of the scenarios that had started when they are canceled', async () => {
    const cancel = (event: string): void => {
      if (event === 'b cheap') controller.abort(new Error('canceled'));
      if (event === 'b cheap') controller.signal.throwIfAborted();
    };
    await assert.rejects(run(cancel), /canceled/);
    assert.equal(events.join(), 'start,a cheap,b cheap,a partial');
  });

  it("go on after a scenario's own error, and stop at an unsafe one", async () => {
    await run(failingAt('b cheap', 'bad-app-file'));
    assert.equal(events.splice(0).join(), 'start,a cheap,b cheap,b failed,c cheap,a crashes,c crashes');
    await assert.rejects(run(failingAt('b cheap', 'app-not-connected')), { code: 'app-not-connected' });
    assert.equal(events.join(), 'start,a cheap,b cheap');
  });

  it('blame a scenario for a broken session only if it had the session to itself', async () => {
    await run(failingAt('a crashes', 'app-start-failed'));
    assert.deepEqual(events.join().split('start,').slice(1), [
      'a cheap,b cheap,c cheap,a crashes,',
      'a cheap,a crashes,a failed,',
      'b cheap,b crashes,c cheap,c crashes',
    ]);
  });
});
