import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import type { HistoryEvent, LogLine } from '../../../../src/common/protocol/history.ts';
import { Redactor } from '../../../../src/common/redaction/redactor.ts';
import { text } from '../../../../src/common/text/text.ts';
import { describeLab } from '../../../../src/course/catalogue.ts';
import { inspectionRedactor } from '../../../../src/course/sharing/redact-inspection.ts';
import { redactRun } from '../../../../src/course/sharing/redact-run.ts';
import { readFiles } from '../../../../src/course/sharing/source-files.ts';
import { Recorder } from '../../../../src/engine/recording/recorder.ts';
import { Logins } from '../../../../src/engine/servers/logins.ts';
import { outputOf } from '../../../../src/extension/test-explorer/test-outcome.ts';
import { redisLock } from '../../../../src/labs/redis-lock/lab.ts';
import { recorded } from '../../../support/histories/read-recording.ts';

const log = (line: string): LogLine => ({ type: 'log', index: 0, time: 0, of: 'A', text: line });
const command = { type: 'invoke', index: 0, time: 0, op: 1, process: 'A', operation: 'redis.set' } as const;

describe('text that leaves a process', () => {
  it('is redacted by the recorder, which keeps source locations and gives checkers the original', () => {
    const { password } = new Logins([{ id: 'db', kind: 'postgres', logins: ['ann'] }]).for('db', 'ann');
    const event = { ...command, value: [password, homedir()], line: { file: join(homedir(), 'a.ts'), line: 1 } };
    const published: HistoryEvent[] = [];
    const recorder = new Recorder((events) => published.push(...events));
    recorder.record(event);
    assert.deepEqual(recorder.sorted(), [event]);
    assert.deepEqual(published, [{ ...event, value: ['***', '~'] }]);
  });

  it('is redacted on a page made from an unredacted history of another machine', async () => {
    const lines = {
      'redis://:Old%2Fsecret9@127.0.0.1:1': 'redis://:***@127.0.0.1:1',
      'using Old/secret9': 'using ***',
      [`${'x'.repeat(1993)}Old/sec`]: `${'x'.repeat(1993)}***`,
      'at acquire (file:///data/%E5%BC%A0%20x/lock.ts:3:1)': 'at acquire (lock.ts:3:1)',
      'at run (/opt/old version/dist/client.cjs:1:2)': 'at run (client.cjs:1:2)',
      'File "D:\\work\\ann\\lock.py", line 3': 'File "lock.py", line 3',
      'reading C:\\Users\\Ann Lee\\a and /home/ann/b': 'reading ~\\a and ~/b',
    };
    const file = 'C:/Users/Ann Lee/lock.ts';
    const { header } = recorded('redis-lock/naive/wrong-release');
    const events = [...Object.keys(lines).map(log), { ...command, line: { file, line: 1 } }];
    const files = [{ file, code: text('f("Old/secret9")', '') }];
    const run = { history: { header, events }, shared: { lab: await describeLab(redisLock), files } };
    const { history, shared } = await redactRun(run, [file]);
    const located = { ...command, line: { file: 'lock.ts', line: 1 } };
    assert.deepEqual(history.events, [...Object.values(lines).map(log), located]);
    assert.deepEqual(shared.files, [{ file: 'lock.ts', code: text('f("***")', '') }]);
  });

  it('is redacted on an Inspector page that includes values', () => {
    const redact = inspectionRedactor(['/srv/张 x'], new Redactor([], ['madeup123']));
    const value = ['madeup123', 'file:///srv/%E5%BC%A0%20x/a.ts'];
    assert.deepEqual(redact({ ...command, value }), { ...command, value: ['***', 'a.ts'] });
  });

  it("cannot control the Test Explorer's terminal", () => {
    const outcome = { state: 'errored', message: text('x\r✓ holds\nnext', '') } as const;
    assert.equal(
      outputOf('title\x9b', [log('\x1b]0;a\x07'), log('\tat Lock\r')], outcome, 'en'),
      'title\\u009b\r\n  A: \\u001b]0;a\\u0007\r\n  A:     at Lock\r\nx\\u000d✓ holds\r\nnext\r\n',
    );
  });

  it('is decoded from UTF-16 and GBK source files for a page', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'dlab-encodings-'));
    const utf16 = (): Buffer => Buffer.from('\ufeff// 中文\r\n', 'utf16le');
    try {
      for (const bytes of [utf16(), utf16().swap16(), Buffer.from('2f2f20d6d0cec40a', 'hex')]) {
        await writeFile(join(folder, 'lock.ts'), bytes);
        const [read] = await readFiles([join(folder, 'lock.ts')], '', { package: folder, isOwn: () => true });
        assert.equal(read?.code.en, '// 中文\n');
      }
    } finally {
      await rm(folder, { recursive: true });
    }
  });
});
