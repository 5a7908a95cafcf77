import assert from 'node:assert/strict';
import { setClockSkew } from '../../../src/clients/clock-skew.ts';

const hour = 3_600_000;

describe('the clock of a client', () => {
  const right = globalThis.Date;

  afterEach(() => {
    globalThis.Date = right;
  });

  it('is as far ahead as it is told to, whoever asks, and right again', () => {
    const ahead = (time: number): string => ((time - right.now()) / hour).toFixed(0).replace('-0', '0');
    for (const by of [1, -1, 0]) {
      setClockSkew(by * hour);
      const asked = [Date.now(), Date.parse(new Date().toISOString()), Date.parse(Date())];
      assert.deepEqual(asked.map(ahead), Array(3).fill(String(by)));
    }
  });

  it('leaves times alone that do not come from it', () => {
    setClockSkew(hour);
    const date = new Date(2026, 11, 24);
    assert.ok(date instanceof Date);
    assert.equal(date.getTime(), new right(2026, 11, 24).getTime());
    assert.equal(new Date(5).toISOString(), '1970-01-01T00:00:00.005Z');
    assert.equal(Date.UTC(1970), 0);
  });
});
