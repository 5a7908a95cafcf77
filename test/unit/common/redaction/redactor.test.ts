import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import fc from 'fast-check';
import { redactUrl } from '../../../../src/common/redaction/credential-patterns.ts';
import { redactEvent } from '../../../../src/common/redaction/events.ts';
import { Redactor } from '../../../../src/common/redaction/redactor.ts';
import { recorded, recordedNames } from '../../../support/histories/read-recording.ts';

const seeded = { seed: 44, numRuns: 150 };
const awkward = fc.string({ unit: fc.constantFrom(...'aZ9 \\/"\'@:%+,$(.\r密é😀'), minLength: 3 });
const passwords = awkward.map((middle) => `Xy7${middle}q`);
const inJson = (text: string): string => JSON.stringify(text).slice(1, -1);
const inAsciiJson = (text: string): string =>
  inJson(text).replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

describe('password redaction', () => {
  it('masks a password in every encoding', () => {
    fc.assert(
      fc.property(passwords, (password) => {
        const redactor = new Redactor([], [password]);
        const percent = encodeURIComponent(password);
        const forms = [
          ...[password, inJson(password), inJson(inJson(password)), inAsciiJson(password)],
          ...[percent, encodeURIComponent(percent), percent.replace(/%../g, (code) => code.toLowerCase())],
          new URLSearchParams({ p: password }).toString().slice(2),
        ];
        for (const form of forms) assert.equal(redactor.text(`x${form}y`), 'x***y');
      }),
      seeded,
    );
  });

  it('masks a truncated password', () => {
    fc.assert(
      fc.property(passwords, (password) => {
        const redactor = new Redactor([], [password]);
        for (const form of [password, encodeURIComponent(password), inJson(password)]) {
          for (let end = 3; end < form.length; end++) assert.equal(redactor.text(`x${form.slice(0, end)}…y`), 'x***…y');
        }
      }),
      seeded,
    );
  });

  it('finds the password of an invalid address', () => {
    fc.assert(
      fc.property(awkward, fc.constantFrom('redis://', 'postgres://ann', 'ann'), (password, start) => {
        fc.pre(!password.startsWith('//') && !/^\d+\//.test(password) && !password.includes('://'));
        const url = `${start}:${password}@host:1`;
        const redactor = new Redactor();
        redactor.addAddress(url);
        assert.deepEqual([redactor.text(url), redactUrl(url)], Array(2).fill(`${start}:***@host:1`));
      }),
      seeded,
    );
  });

  it('masks a short or common password only where it is used as one', () => {
    for (const password of ['postgres', 'a', '1', 'password']) {
      const redactor = new Redactor([], [password]);
      for (const use of ['postgres://postgres:#@db/postgres', 'PGPASSWORD=# psql', '{"password":"#"}', "auth('#')"]) {
        assert.equal(redactor.text(use.replace('#', password)), use.replace('#', '***'));
      }
      const prose = 'postgres granted a lock to 1 client at 127.0.0.1:1 without a password {"password":1}';
      assert.equal(redactor.output(prose), prose);
      const auth = { type: 'invoke', index: 0, time: 0, op: 1, process: 'A', operation: 'redis.auth' } as const;
      assert.deepEqual(redactEvent({ ...auth, value: [password] }, redactor).value, ['***']);
    }
  });

  it("masks a secret in a verdict's subjects", () => {
    const secret = 'Xk7qPz93LmWv2RtB';
    const verdict = { type: 'verdict', ids: [secret], keys: [`session/${secret}`] };
    assert.partialDeepStrictEqual(redactEvent(verdict, new Redactor([], [secret])), {
      ids: ['***'],
      keys: ['session/***'],
    });
  });

  it('masks a password that is a word in output, but not in data', () => {
    const redactor = new Redactor([], ['sunshine']);
    assert.equal(redactor.output('got sunshine'), 'got ***');
    assert.equal(redactor.text('lock:sunshine'), 'lock:sunshine');
  });

  it('masks unknown passwords by position, and leaves templates and other addresses alone', () => {
    const redactor = new Redactor();
    for (const use of ['redis://:#@h', 'redis://ann:#…', 'jdbc:mysql://h/d?password=#&x=1', 'Redis(password="#")']) {
      assert.equal(redactor.text(use.replace('#', 'unknown')), use.replace('#', '***'));
    }
    const addresses = ['C:\\a@b', 'http://host:4873/@scope/a', 'redis:7@sha256:ab', 'redis://ann@host:6379'];
    for (const address of addresses) redactor.addAddress(address);
    for (const kept of [...addresses, 'redis://[user:password@]host', 'f"redis://:{secret}@h"', 'SET password = $1']) {
      assert.equal(redactor.text(kept), kept);
    }
  });

  it('masks very long passwords, and many of them', () => {
    const long = ['密'.repeat(1024), '"/'.repeat(2048), Array.from({ length: 205 }, (_, i) => `x${1000 + i}`).join('')];
    const many = Array.from({ length: 200 }, (_, i) => `${i}${'#!'.repeat(20)}`);
    const redactor = new Redactor();
    for (const password of [...long, ...many]) redactor.addPassword(password);
    for (const password of [...long, ...many.slice(-3)]) assert.match(redactor.output(`(${password})`), /^\(\*+\)$/);
  });

  it('leaves the recorded runs unchanged when passwords are words that labs use', () => {
    const words = ['postgres', 'redis', 'a', 'A', '1', '0', 'OK', 'acquire', 'order-42', 'balance', '0000000001', '"'];
    const redactor = new Redactor([], words);
    const events = recordedNames().flatMap((name) => recorded(name).events.filter(({ type }) => type !== 'log'));
    assert.ok(events.length > 10_000);
    for (const event of events) {
      const isThrown = event.type === 'info' && event.service === undefined;
      if (!isThrown) assert.equal(JSON.stringify(redactEvent(event, redactor)), JSON.stringify(event));
    }
  });
});

describe('path redaction', () => {
  const shorten = (path: string, text: string): string => new Redactor([{ path, label: '~' }]).text(text);

  it('shortens any home folder in paths, file URLs and JSON @posix', () => {
    fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom(..."a张 é(+#%$'."), minLength: 1 }), (name) => {
        const home = `/home/u${name}`;
        const file = `${home}/a.ts`;
        for (const form of [file, pathToFileURL(file).href, inAsciiJson(file), file.normalize('NFD')]) {
          assert.equal(shorten(home, `at (${form}:1)`), 'at (~/a.ts:1)');
        }
      }),
      seeded,
    );
  });

  it('shortens Windows forms and truncated paths', () => {
    for (const form of [
      'c:\\users\\张三 x\\a',
      'C:\\\\Users\\\\张三 x\\\\a',
      '\\\\?\\C:\\Users\\张三 x\\a',
      'C:/Users/张三 x/a',
      '/c/Users/张三 x/a',
      'file:///c%3A/Users/%E5%BC%A0%E4%B8%89%20x/a',
      'C:\\Users\\张三…',
    ]) {
      assert.match(shorten('C:\\Users\\张三 x', form), /^~([\\/]+a|…)$/);
    }
  });

  it('leaves similar paths alone', () => {
    assert.equal(shorten('/home/ann', '/home/anna/a /home/ann.b'), '/home/anna/a /home/ann.b');
    assert.equal(shorten('/root', '/locks/root mysql://root@h file:///root/a'), '/locks/root mysql://root@h ~/a');
    assert.equal(shorten('/root', 'PATH=/bin:/root/bin'), 'PATH=/bin:~/bin');
    assert.equal(shorten('/', '/a/b'), '/a/b');
  });
});
