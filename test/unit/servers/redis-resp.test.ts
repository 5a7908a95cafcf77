/** Tests the RESP parser that the tracing relay uses. */
import assert from 'node:assert/strict';
import { randomFrom } from '../../../src/engine/search/random.ts';
import { readMessage } from '../../../src/servers/redis/connector/resp.ts';

type Value = string | number | boolean | null | Value[];

/** Encodes a value in RESP3. */
function encode(value: Value): string {
  if (value === null) return '_\r\n';
  if (typeof value === 'number') return `:${value}\r\n`;
  if (typeof value === 'boolean') return `#${value ? 't' : 'f'}\r\n`;
  if (typeof value === 'string') return `$${Buffer.byteLength(value)}\r\n${value}\r\n`;
  return `*${value.length}\r\n${value.map(encode).join('')}`;
}

describe('the RESP parser', () => {
  it('reads exactly one message, and only once it is complete', () => {
    const random = randomFrom(7);
    const any = <T>(...of: T[]): T => of[Math.floor(random() * of.length)] as T;
    const value = (depth: number): Value => {
      const simple = any<Value>('', 'OK', 'a\r\nb', '锁 $5\r\n', -1, 42, true, null);
      return depth > 0 && random() < 0.6 ? Array.from({ length: any(0, 1, 3) }, () => value(depth - 1)) : simple;
    };
    for (let i = 0; i < 300; i++) {
      const one = value(3);
      const bytes = Buffer.from(encode(one));
      const whole = Buffer.concat([bytes, Buffer.from(':7\r\n')]);
      assert.deepEqual(readMessage(whole), { value: one, isPush: false, end: bytes.length });
      assert.equal(readMessage(whole, bytes.length)?.value, 7);
      const cut = Math.floor(random() * bytes.length);
      assert.equal(readMessage(bytes.subarray(0, cut)), undefined, `${cut} of ${JSON.stringify(encode(one))}`);
    }
  });

  it('decodes nulls, errors, pushes, maps, attributes and verbatim strings', () => {
    const read = (text: string) => readMessage(Buffer.from(text));
    assert.equal(read('$-1\r\n')?.value, null);
    assert.equal(read('*-1\r\n')?.value, null);
    const refusal = read('-NOSCRIPT No matching script.\r\n')?.value as Error;
    assert.deepEqual([refusal.name, refusal.message], ['ReplyError', 'NOSCRIPT No matching script.']);
    assert.equal(read('>2\r\n+message\r\n+hello\r\n')?.isPush, true);
    assert.deepEqual(read('%1\r\n+role\r\n+master\r\n')?.value, ['role', 'master']);
    assert.equal(read('|1\r\n+ttl\r\n:3\r\n+OK\r\n')?.value, 'OK');
    assert.equal(read('=7\r\ntxt:abc\r\n')?.value, 'abc');
  });

  it('rejects malformed messages', () => {
    for (const text of ['GET key\r\n', '$x\r\n', '*1.5\r\n']) assert.throws(() => readMessage(Buffer.from(text)), text);
  });
});
