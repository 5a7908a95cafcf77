import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import fc from 'fast-check';
import { CommandReader, encode, limits, readTable } from '../../../src/servers/rabbitmq/commands.ts';

// amqplib's encoder is the reference. The package does not export it.
const defs = createRequire(import.meta.resolve('amqplib'))('./lib/defs.js');
const runs = { seed: 1, numRuns: 200 };
const greeting = Buffer.from('AMQP\0\0\x09\x01', 'latin1');

function frame(type, channel, payload) {
  const header = Buffer.from([type, 0, channel, 0, 0, 0, 0]);
  header.writeUInt32BE(payload.length, 3);
  return Buffer.concat([header, payload, Buffer.from([0xce])]);
}

function read(side, chunks) {
  const commands = [];
  const reader = new CommandReader(side, (command) => commands.push(command));
  for (const chunk of chunks) reader.push(chunk);
  return commands;
}

function split(bytes, size) {
  return Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) => bytes.subarray(i * size, (i + 1) * size));
}

const name = fc.string({ unit: 'grapheme', maxLength: 6 });
const ids = fc.record({ correlationId: name, replyTo: name, messageId: name }, { requiredKeys: [] });
const otherProperties = fc.record(
  { contentType: name, headers: fc.dictionary(fc.constantFrom('a', 'b'), name), deliveryMode: fc.nat(2), appId: name },
  { requiredKeys: [] },
);
const publish = fc.record({ exchange: name, routingKey: name, ids, otherProperties, body: fc.uint8Array() });

function framesOf({ exchange, routingKey, ids, otherProperties, body }, channel) {
  return [
    defs.encodeMethod(defs.BasicPublish, channel, { exchange, routingKey }),
    defs.encodeProperties(defs.BasicProperties, channel, body.length, { ...ids, ...otherProperties }),
    ...split(Buffer.from(body), 4).map((part) => frame(3, channel, part)),
  ];
}

describe('the AMQP decoder', () => {
  it('reads the messages of interleaved channels, however the stream is split', () => {
    const property = fc.property(fc.array(publish, { maxLength: 4 }), fc.integer({ min: 1, max: 99 }), (sent, size) => {
      const channels = sent.map((one, i) => framesOf(one, i + 1));
      const turns = channels.flatMap((frames) => frames.map((bytes, turn) => ({ bytes, turn })));
      const stream = Buffer.concat([greeting, ...turns.sort((a, b) => a.turn - b.turn).map(({ bytes }) => bytes)]);
      const [, ...commands] = read('client', split(stream, size));
      assert.equal(commands.length, sent.length);
      for (const { channel, exchange, routingKey, message, bytes, offset } of commands) {
        const { otherProperties: _, ...expected } = sent[channel - 1];
        const { body, type: __, headers: ___, ...found } = message;
        assert.deepEqual([exchange, routingKey, found], [expected.exchange, expected.routingKey, { ...expected.ids }]);
        assert.deepEqual(body, Buffer.from(expected.body));
        assert.deepEqual(bytes, Buffer.concat(channels[channel - 1]));
        assert.equal(stream.indexOf(channels[channel - 1][0]), offset);
      }
    });
    fc.assert(property, runs);
  });

  it('reads flags and tables, and writes the same bytes back', () => {
    const flags = { noLocal: fc.boolean(), noAck: fc.boolean(), exclusive: fc.boolean() };
    const fields = fc.record({ queue: name, consumerTag: name, ...flags });
    const property = fc.property(fields, fc.maxSafeNat(), name, (given, ttl, text) => {
      const table = { nested: { list: [1.5, true, null] }, ttl, text };
      const bytes = defs.encodeMethod(defs.BasicConsume, 7, { ...given, arguments: table });
      const [command] = read('server', [bytes]);
      assert.partialDeepStrictEqual(command, { ...given, name: 'basic.consume', channel: 7 });
      assert.deepEqual([...readTable(command.table).values()], [undefined, ttl, text]);
      assert.deepEqual(encode(7, 'basic.consume', command), bytes);
    });
    fc.assert(property, runs);
  });

  it('reads the long integers of py-amqp, negative integers and flags', () => {
    const table = Buffer.from('\x01aL\0\0\0\0\x9a\x7e\xc8\0\x01bb\xff\x01ct\x01', 'latin1');
    assert.deepEqual([...readTable(table).values()], [30 * 86_400_000, -1, true]);
  });

  it('throws nothing but a RangeError for a damaged stream', () => {
    const property = fc.property(publish, fc.nat(), fc.nat(255), (sent, position, value) => {
      const stream = Buffer.concat(framesOf(sent, 1));
      stream[position % stream.length] = value;
      try {
        assert.ok(read('server', [stream]).length <= 1);
      } catch (error) {
        assert.ok(error instanceof RangeError, String(error));
      }
    });
    fc.assert(property, runs);
  });

  it('refuses an oversized frame or message from its header alone, and other protocols', () => {
    const header = (size) => frame(3, 1, Buffer.alloc(size)).subarray(0, 8);
    assert.deepEqual(read('server', [header(limits.frame)]), []);
    assert.throws(() => read('server', [header(limits.frame + 1)]), /frame exceeds 131072 bytes/);
    const method = defs.encodeMethod(defs.BasicPublish, 1, {});
    const content = defs.encodeProperties(defs.BasicProperties, 1, limits.message + 1, {});
    assert.throws(() => read('server', [method, content]), /message exceeds/);
    assert.throws(() => read('client', [Buffer.from('AMQP\0\x01\0\0', 'latin1')]), /not AMQP 0-9-1/);
  });
});
