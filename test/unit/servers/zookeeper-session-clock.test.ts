import assert from 'node:assert/strict';
import fc from 'fast-check';
import { SessionClock } from '../../../src/servers/zookeeper/connector/session-clock.ts';

describe('when a server was last heard', () => {
  it('is connected, suspended from two thirds of the timeout, and lost from the whole of it', () => {
    const heard = new SessionClock(3000, 500);
    const expected = { 500: 'connected', 2499: 'connected', 2500: 'suspended', 3499: 'suspended', 3500: 'lost' };
    for (const [now, state] of Object.entries(expected)) assert.equal(heard.at(Number(now)), state, now);
  });

  it('counts from the sending of what was answered, and never back', () => {
    const heard = new SessionClock(3000, 500);
    heard.recordResponse(2000);
    heard.recordResponse(1000);
    assert.equal(heard.validUntil, 5000);
  });

  it('is asked for before its silence means something', () => {
    const heard = new SessionClock(3000, 500);
    assert.ok(heard.pingAt < heard.suspectAt && heard.suspectAt < heard.validUntil);
  });

  it('never takes a session for alive that a server has ended, whatever was delayed', () => {
    const delay = fc.nat(2000);
    const request = fc.record({ gap: fc.nat(3000), there: delay, back: fc.option(delay) });
    fc.assert(
      fc.property(fc.array(request, { minLength: 1 }), fc.nat(10_000), (requests, wait) => {
        const timeout = 3000;
        let sent = 0;
        // On one connection what is sent later arrives later.
        let arrived = 0;
        let touched = 0;
        const answers: { readonly sent: number; readonly at: number }[] = [];
        for (const { gap, there, back } of requests) {
          sent += gap;
          arrived = Math.max(arrived, sent + there);
          if (arrived >= touched + timeout && touched > 0) break;
          touched = arrived;
          if (back !== null) answers.push({ sent, at: arrived + back });
        }
        const now = sent + wait;
        const known = answers.filter(({ at }) => at <= now);
        const [first, ...rest] = known;
        if (!first) return;
        const heard = new SessionClock(timeout, first.sent);
        for (const answer of rest) heard.recordResponse(answer.sent);
        const ended = now >= touched + timeout;
        assert.ok(!ended || heard.at(now) === 'lost');
      }),
    );
  });
});
