import assert from 'node:assert/strict';
import fc from 'fast-check';
import { SessionClock } from '../../../src/servers/zookeeper/connector/session-clock.ts';

describe('the ZooKeeper session clock', () => {
  it('reports suspended after two thirds of the timeout, and lost after the full timeout', () => {
    const clock = new SessionClock(3000, 500);
    const expected = { 500: 'connected', 2499: 'connected', 2500: 'suspended', 3499: 'suspended', 3500: 'lost' };
    for (const [now, state] of Object.entries(expected)) assert.equal(clock.at(Number(now)), state, now);
  });

  it('measures from the send time of the last acknowledged request, and never moves backward', () => {
    const clock = new SessionClock(3000, 500);
    clock.recordResponse(2000);
    clock.recordResponse(1000);
    assert.equal(clock.validUntil, 5000);
  });

  it('schedules a ping before the session would be suspended', () => {
    const clock = new SessionClock(3000, 500);
    assert.ok(clock.pingAt < clock.suspectAt && clock.suspectAt < clock.validUntil);
  });

  it('always reports an expired session as lost, regardless of network delays', () => {
    const delay = fc.nat(2000);
    const request = fc.record({ gap: fc.nat(3000), there: delay, back: fc.option(delay) });
    fc.assert(
      fc.property(fc.array(request, { minLength: 1 }), fc.nat(10_000), (requests, wait) => {
        const timeout = 3000;
        let sent = 0;
        // Requests on one connection arrive in the order they were sent.
        let arrived = 0;
        let touched = 0;
        const responses: { readonly sent: number; readonly at: number }[] = [];
        for (const { gap, there, back } of requests) {
          sent += gap;
          arrived = Math.max(arrived, sent + there);
          if (arrived >= touched + timeout && touched > 0) break;
          touched = arrived;
          if (back !== null) responses.push({ sent, at: arrived + back });
        }
        const now = sent + wait;
        const known = responses.filter(({ at }) => at <= now);
        const [first, ...rest] = known;
        if (!first) return;
        const clock = new SessionClock(timeout, first.sent);
        for (const response of rest) clock.recordResponse(response.sent);
        const ended = now >= touched + timeout;
        assert.ok(!ended || clock.at(now) === 'lost');
      }),
    );
  });
});
