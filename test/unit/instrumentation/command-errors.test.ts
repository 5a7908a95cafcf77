import assert from 'node:assert/strict';
import { isRefusal } from '../../../src/instrumentation/tracer.ts';

/** As the classes of libraries are in a bundle: by another name. */
class Renamed2 extends Error {
  constructor(fields: object) {
    super('no');
    Object.assign(this, fields);
  }
}

describe('an error of a command', () => {
  it('is an answer where a server has sent it, whatever its class is called', () => {
    assert.ok(isRefusal(new Renamed2({ name: 'error', severity: 'ERROR', code: '23503' })));
    assert.ok(isRefusal(new Renamed2({ name: 'ReplyError' })));
  });

  it('leaves the outcome open otherwise', () => {
    assert.ok(!isRefusal(new Renamed2({ code: 'ECONNRESET' })));
    assert.ok(!isRefusal(new Renamed2({ code: '23503' })));
    assert.ok(!isRefusal(new Error('Connection is closed.')));
    assert.ok(!isRefusal('ReplyError'));
  });
});
