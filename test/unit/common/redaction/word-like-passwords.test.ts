import assert from 'node:assert/strict';
import { readHistory } from '../../../../src/common/history/read.ts';
import type { History } from '../../../../src/common/protocol/history.ts';
import { Redactor } from '../../../../src/common/redaction/redactor.ts';
import { text } from '../../../../src/common/text/text.ts';
import { describeLab } from '../../../../src/course/catalogue.ts';
import { maskableWords, storedScene } from '../../../../src/course/check-stored-run.ts';
import { inspectionRedactor } from '../../../../src/course/sharing/redact-inspection.ts';
import { redactRun } from '../../../../src/course/sharing/redact-run.ts';
import { redisLock } from '../../../../src/labs/redis-lock/lab.ts';
import { recorded } from '../../../support/histories/read-recording.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

describe('a password that is an ordinary word', () => {
  const scratch = scratchFolder();
  const check = ({ header, events }: History): unknown => storedScene(redisLock, header.scene).check(events);

  /** Prepares a run for sharing. The word `sunshine` appears in a key, in a value and in the recorded verdict. */
  async function share(...passwords: string[]): Promise<[stored: History, page: History]> {
    const { header, events } = recorded('redis-lock/naive/wrong-release');
    const added = [
      { ...events.find(({ type }) => type === 'state'), index: 1e6, key: 'a:sunshine', value: 'sunshine' },
      {
        ...events.find(({ type }) => type === 'verdict'),
        index: 2e6,
        sentence: text('A read sunshine.', ''),
        ids: ['sunshine'],
        keys: ['a:sunshine'],
      },
    ];
    const lines = [header, ...events.toSorted((a, b) => a.index - b.index), ...added].map(
      (line) => `${JSON.stringify(line)}\n`,
    );
    const file = await scratch.write('history.jsonl', lines.join(''));
    const { history } = await readHistory(file);
    const code = text(passwords.map((password) => `redis://:${password}@host`).join('\n'), '');
    const shared = { lab: await describeLab(redisLock), files: [{ file: '/lock.ts', code }] };
    const page = await redactRun({ history, shared }, [], (words) => maskableWords(redisLock, file, words));
    return [history, page.history];
  }

  it('is masked in the keys, values and verdict of a shared run', async () => {
    const [stored, page] = await share('sunshine');
    assert.equal(JSON.stringify(page).includes('sunshine'), false);
    assert.deepEqual(check(page), check(stored));
  });

  it('stays if the verdict depends on it, while other passwords are masked', async () => {
    // The checker looks for the key lock:order-42.
    const [stored, page] = await share('order-42', 'sunshine');
    assert.deepEqual(new Set(JSON.stringify(page).match(/sunshine|order-42/g)), new Set(['order-42']));
    assert.deepEqual(check(page), check(stored));
  });

  it("is not revealed by a mask in the verdict's own wording", async () => {
    const [stored, page] = await share('frozen', 'acquire');
    assert.deepEqual(page.events, stored.events);
  });

  it('is masked after a color code, an escape or a percent-encoded character', () => {
    const redactor = new Redactor([], ['sunshine']);
    for (const before of ['\x1b[1;32m', '\\n', '%3D', '\\u0022', '\\x00']) {
      assert.equal(redactor.output(`${before}sunshine`), `${before}***`);
    }
    assert.equal(redactor.output('nosunshine'), 'nosunshine');
  });

  it('is masked in the values of an Inspector page, but not in its structure', () => {
    const redact = inspectionRedactor([], new Redactor([], ['active']));
    const base = { index: 0, time: 0, service: 'db', key: 'transaction/1' };
    const command = { ...base, type: 'invoke', op: 1, process: 'A', operation: 'redis.set' } as const;
    assert.deepEqual(redact({ ...command, value: [{ a: 'active' }] }), { ...command, value: [{ a: '***' }] });
    const state = { ...base, type: 'state', owner: null, left: null, cause: 'seen' } as const;
    const record = (word: string): string => JSON.stringify({ state: 'active', statements: [{ sql: `'${word}'` }] });
    assert.deepEqual(redact({ ...state, value: record('active') }), { ...state, value: record('***') });
  });
});
