import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import fc from 'fast-check';
import { checksumBytes } from '../../../src/common/protocol/statement-position.ts';
import { SourceLines } from '../../../src/inspector/origins/source-lines.ts';
import { channelVariable, maxRecordBytes, segmentBytes } from '../../../src/servers/driver-hooks/channel.ts';
import { OriginWriter } from '../../../src/servers/driver-hooks/node/origin-writer.ts';
import { budget } from '../../../src/servers/driver-hooks/node/token-bucket.ts';
import { OriginReader } from '../../../src/servers/driver-hooks/origin-reader.ts';
import { PostgresDecoder } from '../../../src/servers/postgres/connector/decoder.ts';
import { message } from '../../support/servers/postgres-messages.ts';
import { withWindowsFileSharing } from '../../support/simulated-windows.ts';

describe('source line channel @posix', () => {
  const line = { file: '/应用/shop.mjs', line: 7 };
  const header = '{"version":1,"pid":5}\n';
  const record = (changes: object = {}): string => `${JSON.stringify({ from: 0, to: 9, ...line, ...changes })}\n`;
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'origin channel '));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  function firstOrigin(content: string): unknown {
    writeFileSync(join(folder, '1.0'), content);
    const reader = new OriginReader(folder, 1, 5);
    const origin = reader.originAt(0);
    reader.close();
    return origin;
  }

  it('matches lines to commands exactly, whichever commands the hook and the proxy skip', () => {
    const commands = fc.array(fc.record({ recorded: fc.boolean(), reported: fc.boolean() }));
    const property = fc.property(commands, (all) => {
      const [writer, reader] = [new OriginWriter(folder, 1), new OriginReader(folder, 1, process.pid)];
      const lines = all.map(({ recorded }, i) => (recorded ? { ...line, line: i + 1 } : undefined));
      for (const [i, origin] of lines.entries()) if (origin) writer.write(i * 10, i * 10 + 10, origin);
      writer.close();
      for (const [i, { reported }] of all.entries())
        if (reported) assert.deepEqual(reader.originAt(i * 10)?.line, lines[i]);
      reader.close();
    });
    fc.assert(property, { seed: 1 });
  });

  it('matches Postgres statements by position, until the hook misses a statement', () => {
    const statement = fc.record({
      sql: fc.constantFrom('SELECT 1', "SELECT '值'", `SELECT ${'1'.repeat(checksumBytes)}`),
      protocol: fc.constantFrom('simple', 'extended', 'prepared'),
      recorded: fc.boolean(),
      reported: fc.boolean(),
    });
    const property = fc.property(fc.array(statement), fc.nat(20), (all, missed) => {
      const texts: Buffer[] = [];
      let content = header;
      for (const [i, { sql, protocol, recorded }] of all.entries()) {
        if (i === missed) continue;
        const sent = { simple: [sql], extended: [sql, ''], prepared: ['name'] }[protocol];
        texts.push(...sent.map((text) => Buffer.from(text).subarray(0, checksumBytes)));
        const position = { statement: texts.length, checksum: crc32(Buffer.concat(texts)) };
        if (recorded) content += `${JSON.stringify({ ...position, ...line, line: i + 1 })}\n`;
      }
      writeFileSync(join(folder, '1.0'), content);
      const reader = new OriginReader(folder, 1, 5);
      const decoder = new PostgresDecoder({ admit: () => true, command: () => () => {} });
      const execute = (name: string): Buffer[] => [message('B', '', name, 0, 0, 0), message('E', '', 0, 0)];
      for (const [i, { sql, protocol, recorded, reported }] of all.entries()) {
        const extended = [message('P', '', sql, 0), ...execute('')];
        decoder.fromClient(
          Buffer.concat({ simple: [message('Q', sql)], extended, prepared: execute('name') }[protocol]),
        );
        if (!reported) continue;
        const found = reader.originAt(decoder.offset, decoder.statements)?.line?.line;
        // A missed statement cannot be distinguished from the next one if their texts are equal.
        const [lost, next] = [all[missed], all[missed + 1]];
        const isRepeated = lost?.sql === next?.sql || (lost?.protocol === 'prepared' && next?.protocol === 'prepared');
        if (i < missed) assert.equal(found, recorded ? i + 1 : undefined);
        else if (!isRepeated) assert.equal(found, undefined);
      }
      reader.close();
    });
    fc.assert(property, { seed: 1 });
  });

  it('ignores the records that follow the end marker', () => {
    assert.equal(firstOrigin(`${header}{"ended":true}\n${record()}`), undefined);
  });

  it('stops writing while the reader is idle, then continues in new segments and leaves no files', () => {
    const [writer, reader] = [new OriginWriter(folder, 1), new OriginReader(folder, 1, process.pid)];
    const long = { file: `/${'x'.repeat(2000)}`, line: 1 };
    for (let i = 0; i < 1000; i++) writer.write(i, i + 1, long);
    assert.deepEqual(readdirSync(folder), ['1.0']);
    assert.ok(statSync(join(folder, '1.0')).size < segmentBytes + maxRecordBytes);
    assert.equal(reader.originAt(999), undefined);
    for (let i = 1000; i < 2000; i++) {
      writer.write(i, i + 1, long);
      assert.deepEqual(reader.originAt(i), { line: long });
    }
    writer.close();
    reader.close();
    assert.deepEqual(readdirSync(folder), []);
  });

  it('deletes a full segment that the hook closes only after the reader has left it', () =>
    withWindowsFileSharing(() => {
      const own = header.replace('5', String(process.pid));
      writeFileSync(join(folder, '1.0'), `${own}{"continued":true}\n`);
      writeFileSync(join(folder, '1.1'), own + record());
      const [held, reader] = [openSync(join(folder, '1.0'), 'a'), new OriginReader(folder, 1, process.pid)];
      assert.deepEqual(reader.originAt(0), { line });
      closeSync(held);
      assert.equal(reader.originAt(9), undefined);
      assert.ok(!readdirSync(folder).includes('1.0'));
      reader.close();
    }));

  it('gives each command its stack across segments, and keeps the line if the stack is unusable', () => {
    const [writer, reader] = [new OriginWriter(folder, 1), new OriginReader(folder, 1, process.pid)];
    const long = { file: `/${'x'.repeat(2000)}`, line: 1 };
    const names = ['buy', '退款', 'pay', 'x'.repeat(maxRecordBytes), '\u001b[2J'];
    for (const [i, choice] of fc.sample(fc.nat(4), { seed: 1, numRuns: 800 }).entries()) {
      const stack = [long, { ...line, name: names[choice] }];
      writer.write(i, i + 1, { ...long, stack: JSON.stringify(stack) });
      if (i % 3 === 0) assert.deepEqual(reader.originAt(i), { line: long, ...(choice < 3 && { stack }) });
    }
    writer.close();
    reader.close();
  });

  it('rejects invalid records, other versions and files of other processes', () => {
    assert.deepEqual(firstOrigin(header + record()), { line });
    const files = ['relative.js', '/a\u001b[2J', `/${'x'.repeat(maxRecordBytes)}`].map((file) => ({ file }));
    for (const changes of [...files, { line: 0 }, { task: '<b>' }, { from: -1 }]) {
      assert.equal(firstOrigin(header + record(changes)), undefined);
    }
    for (const digit of ['1', '5']) assert.equal(firstOrigin(header.replace(digit, '2') + record()), undefined);
    const garbage = fc.oneof(fc.json(), fc.string({ unit: 'binary-ascii' }));
    fc.assert(
      fc.property(garbage, (text) => firstOrigin(`${header}${text}\n`) === undefined),
      { seed: 1 },
    );
  });

  it('refuses stack captures beyond the burst', () => {
    const allowed = budget(0, 2);
    assert.deepEqual([allowed(), allowed(), allowed()], [true, true, false]);
  });

  it('is private, keeps NODE_OPTIONS, and leaves a working environment after it closes', async () => {
    const lines = await SourceLines.open({ cache: folder });
    await lines.listen('redis', 1234);
    const env = lines.environment({ NODE_OPTIONS: '--stack-trace-limit=33' });
    await lines.close();
    assert.deepEqual((await SourceLines.open({ cache: folder })).environment(env), env);
    const channel = env[channelVariable] ?? '';
    assert.equal(statSync(channel).mode & 0o077, 0);
    assert.match(readdirSync(channel).sort().join(), /^node-preload-1\.cjs,python-hooks-\w+$/);
    const output = await promisify(execFile)(process.execPath, ['-p', 'require("pg"), Error.stackTraceLimit'], { env });
    assert.deepEqual({ ...output }, { stdout: '33\n', stderr: '' });
  });
});
