/** Tests the parsers that determine which data on an external server belongs to a lab. */
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { RunTraffic } from '../../../src/servers/postgres/external/run-traffic.ts';
import { readRequests } from '../../../src/servers/redis/external/request-parser.ts';
import { parseMonitorLine } from '../../../src/servers/redis/external/write-log.ts';
import { writeTap } from '../../../src/servers/zookeeper/external/write-tap.ts';

const options = { seed: 7, numRuns: 200 };
const chunkSize = fc.integer({ min: 1, max: 40 });
const hex = (value: number, digits: number): string => value.toString(16).padStart(digits, '0');
const ints = (...values: number[]): Buffer => Buffer.from(values.map((value) => hex(value, 8)).join(''), 'hex');

function feed(parts: readonly (Buffer | string)[], size: number, read?: (bytes: Buffer) => void): void {
  const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)));
  for (let at = 0; at < bytes.length; at += size) read?.(bytes.subarray(at, at + size));
}

describe('ownership parsers', () => {
  it('decode any arguments in a Redis MONITOR line', () => {
    const quote = (arg: string): string =>
      `"${arg
        .replace(/["\\]/g, '\\$&')
        .replaceAll('\n', '\\n')
        .replace(/[^ -~]/g, (c) => `\\x${hex(c.charCodeAt(0), 2)}`)}"`;
    const argument = fc.string({ unit: fc.constantFrom(...'"\\ x2n]\n\0\xff') });
    const property = fc.property(fc.array(argument, { minLength: 1 }), (args) => {
      assert.deepEqual(parseMonitorLine(`+1.5 [0 [::1]:50] ${args.map(quote).join(' ')}`), {
        database: 0,
        source: '[::1]:50',
        args,
      });
    });
    fc.assert(property, options);
  });

  it('read Redis requests, however the stream is split', () => {
    const command = fc.array(fc.string({ unit: fc.constantFrom(...'*$1a\r\n') }), { minLength: 1 });
    const property = fc.property(fc.array(command), chunkSize, (commands, size) => {
      const read: string[][] = [];
      const parts = commands.flatMap((args) => [
        `*${args.length}\r\n`,
        ...args.map((arg) => `$${arg.length}\r\n${arg}\r\n`),
      ]);
      feed(
        parts,
        size,
        readRequests((args) => read.push(args)),
      );
      assert.deepEqual(read, commands);
    });
    fc.assert(property, options);
  });

  it('collect only successful ZooKeeper writes, however the stream is split', () => {
    const calls = fc.array(fc.record({ write: fc.boolean(), error: fc.nat(1) }));
    const property = fc.property(calls, chunkSize, (all, size) => {
      const zxids = new Set<string>();
      const tap = writeTap(zxids);
      feed([ints(4, 0), ...all.map(({ write }, xid) => ints(8, xid, write ? 1 : 4))], size, tap.request);
      assert.equal(
        tap.awaitsReply?.(),
        all.some(({ write }) => write),
      );
      feed([ints(4, 0), ...all.map(({ error }, xid) => ints(16, xid, 0, xid + 9, error))], size, tap.reply);
      assert.deepEqual(
        [...zxids],
        all.flatMap(({ write, error }, xid) => (write && !error ? hex(xid + 9, 16) : [])),
      );
    });
    fc.assert(property, options);
  });

  it('find the Postgres backend and the names in its SQL, however the stream is split', () => {
    const property = fc.property(fc.nat(), fc.constantFrom('', 'N'), chunkSize, (pid, declined, size) => {
      const traffic = new RunTraffic('');
      const tap = traffic.tap();
      feed([declined, 'R', ints(8, 0), 'S', ints(8), 'K\0K\0', 'K', ints(12, pid, 1)], size, tap.reply);
      feed([`PREPARE TRANSACTION '订单/${pid}'; CREATE TABLE IF NOT EXISTS public.Stock (id int)`], size, tap.request);
      assert.deepEqual([...traffic.backends], [pid]);
      assert.ok(traffic.created({ kind: 'prepared transaction', name: `订单/${pid}` }));
      assert.deepEqual(
        ['stock', 'sto', 'id'].filter((name) => traffic.created({ kind: 'table', name })),
        ['stock'],
      );
    });
    fc.assert(property, options);
  });
});
