/**
 * Tests that the decoders' results do not depend on how the input is split into chunks or on which commands are
 * skipped.
 */
import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { Decoder, DecoderListener } from '../../../src/servers/instrumentation/wire/decoder.ts';
import { PostgresDecoder } from '../../../src/servers/postgres/connector/decoder.ts';
import { RedisDecoder } from '../../../src/servers/redis/connector/decoder.ts';
import { readMessage } from '../../../src/servers/redis/connector/resp.ts';
import { ZooKeeperDecoder } from '../../../src/servers/zookeeper/connector/decoder.ts';
import { resp } from '../../support/inspector/recording-proxy.ts';
import { message } from '../../support/servers/postgres-messages.ts';

const options = { seed: 43, numRuns: 150 };
const chunkSizes = fc.array(fc.oneof(fc.integer({ min: 1, max: 7 }), fc.constant(300)), { minLength: 1 });
const texts = fc.string({ unit: fc.constantFrom('a', '锁', ' ', '\r\n', '$1', '*', '"', "'", '\\') });

function* chunks(bytes: Buffer, sizes: readonly number[]): Generator<Buffer> {
  for (let at = 0, index = 0; at < bytes.length; index++) {
    const size = sizes[index % sizes.length] ?? 1;
    yield bytes.subarray(at, at + size);
    at += size;
  }
}

type Part = Buffer | string;
const join = (...parts: Part[]): Buffer => Buffer.concat(parts.map((part) => Buffer.from(part)));
const ints = (...values: number[]): Buffer => Buffer.from(Int32Array.from(values).buffer).swap32();
const counted = (...parts: Part[]): Buffer => join(ints(join(...parts).length), ...parts);

interface Protocol {
  readonly Decoder: new (listener: DecoderListener) => Decoder;
  readonly handshake: readonly [Part, Part];
  exchange(text: string, index: number): { request: Part; response: Part; args: unknown[]; value: unknown };
}

const protocols: Record<string, Protocol> = {
  'RESP3 with pushes and attributes': {
    Decoder: RedisDecoder,
    handshake: ['HELLO 3\r\n', '%1\r\n+proto\r\n:3\r\n'],
    exchange: (text, index) => {
      const args = Array.from({ length: 1 + 5 * index }, () => text);
      return {
        request: resp(['MGET', ...args]),
        response: `|0\r\n>1\r\n+invalidate\r\n|1\r\n+a\r\n*0\r\n*3\r\n${resp([text])}:${index}\r\n$-1\r\n`,
        args,
        value: [[text], index, null],
      };
    },
  },
  'RESP scalars': {
    Decoder: RedisDecoder,
    handshake: ['PING\r\n', '+PONG\r\n'],
    exchange: (text, index) => ({
      request: resp(['GET', text]),
      response: [resp([text]).slice(4), '$-1\r\n', ':-7\r\n'][index % 3] ?? '',
      args: [text],
      value: [text, null, -7][index % 3],
    }),
  },
  'inline commands of a RESP2 subscriber': {
    Decoder: RedisDecoder,
    handshake: ['SUBSCRIBE a\r\n', '*3\r\n+subscribe\r\n+a\r\n:1\r\n'],
    exchange: (text) => ({
      request: `ECHO ${JSON.stringify(text)}\r\n`,
      response: resp(['message', 'a', text]) + resp([text]),
      args: [text],
      value: [text],
    }),
  },
  'the Postgres extended protocol': {
    Decoder: PostgresDecoder,
    handshake: [message('', 3, 0, 'user', 'u', ''), message('Z', join('I'))],
    exchange: (text) => ({
      request: join(
        message('P', '', 'SELECT $1', 0),
        message('B', '', '', 0, 1, counted(text), 0),
        message('D', 'P'),
        message('E', '', 0, 0),
      ),
      response: join(
        message('1'),
        message('2'),
        message('T', 1, 'v', Buffer.alloc(18)),
        message('N', ''),
        message('D', 1, counted(text)),
        message('C', 'SELECT 1'),
      ),
      args: ['SELECT $1', text],
      value: { rowCount: 1, rows: [JSON.stringify({ v: text })] },
    }),
  },
  'ZooKeeper with pings': {
    Decoder: ZooKeeperDecoder,
    handshake: [counted(ints(0)), counted(ints(0, 3000, 0, 1, 0))],
    exchange: (text, xid) => ({
      request: join(counted(ints(-2, 11)), counted(ints(xid, 4), counted(text), '\x01')),
      response: join(counted(ints(-2, 0, 0, 0)), counted(ints(xid, 0, 0, 0), counted(text))),
      args: [text, 'watch'],
      value: text,
    }),
  },
};

describe('protocol decoders', () => {
  for (const [name, { Decoder, handshake, exchange }] of Object.entries(protocols)) {
    it(`decode ${name}`, () => {
      const property = fc.property(fc.array(fc.tuple(texts, fc.boolean())), chunkSizes, (cases, sizes) => {
        const admissions: boolean[] = [];
        const decoded: unknown[] = [];
        const decoder: Decoder = new Decoder({
          admit: () => admissions.shift() ?? false,
          command({ args }) {
            const { offset } = decoder;
            return ({ value }) => decoded.push({ args, value, offset });
          },
        });
        const feed = (requests: Buffer, responses: Buffer): void => {
          for (const chunk of chunks(requests, sizes)) decoder.fromClient(chunk);
          for (const chunk of chunks(responses, sizes)) decoder.fromServer(chunk);
        };
        feed(join(handshake[0]), join(handshake[1]));
        admissions.push(...cases.map(([, isAdmitted]) => isAdmitted));
        const exchanges = cases.map(([text], index) => exchange(text, index));
        const requests = exchanges.map(({ request }) => request);
        feed(join(...requests), join(...exchanges.map(({ response }) => response)));
        const expected = exchanges.map(({ args, value }, index) => ({
          args,
          value,
          offset: join(handshake[0], ...requests.slice(0, index + 1)).length - 1,
        }));
        assert.deepEqual(
          decoded,
          expected.filter((_, index) => cases[index]?.[1]),
        );
        assert.equal(decoder.awaitsReply, false);
      });
      fc.assert(property, options);
    });
  }

  it('keep only the start of a very long RESP array', () => {
    const bytes = join('*100000\r\n', ':1\r\n'.repeat(100_000));
    const { value, end } = readMessage(bytes) ?? {};
    assert.equal(end, bytes.length);
    assert.ok(Array.isArray(value) && value.length > 10_000 && value.length < 50_000);
  });
});
