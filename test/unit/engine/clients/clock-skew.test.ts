import assert from 'node:assert/strict';
import { setClockSkew } from '../../../../src/engine/clients/clock-skew.ts';

const hour = 3_600_000;

describe('client clock skew', () => {
  const RealDate = globalThis.Date;

  afterEach(() => {
    globalThis.Date = RealDate;
  });

  it('shifts Date.now(), new Date() and Date(), and can be reset', () => {
    const ahead = (time: number): string => ((time - RealDate.now()) / hour).toFixed(0).replace('-0', '0');
    for (const by of [1, -1, 0]) {
      setClockSkew(by * hour);
      const readings = [Date.now(), Date.parse(new Date().toISOString()), Date.parse(Date())];
      assert.deepEqual(readings.map(ahead), Array(3).fill(String(by)));
    }
  });

  it('does not affect dates created from explicit values', () => {
    setClockSkew(hour);
    const date = new Date(2026, 11, 24);
    assert.ok(date instanceof Date);
    assert.equal(date.getTime(), new RealDate(2026, 11, 24).getTime());
    assert.equal(new Date(5).toISOString(), '1970-01-01T00:00:00.005Z');
    assert.equal(Date.UTC(1970), 0);
  });
});
