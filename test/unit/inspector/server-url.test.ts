import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import fc from 'fast-check';
import { parseServerUrl, withoutPassword, withPassword } from '../../../src/common/inspector/server-url.ts';
import { HumanError } from '../../../src/common/text/errors.ts';
import { connectionUrl, jdbcUrl } from '../../../src/servers/core/connection-url.ts';

describe('server URLs', () => {
  it('reads several ZooKeeper hosts and a chroot', () => {
    const { address, database } = parseServerUrl(' zk://a,[::1]:2182/app/locks/\n');
    assert.deepEqual([address, database], ['a:2181,[::1]:2182', '/app/locks']);
  });

  it('reads the TLS spellings of common drivers', () => {
    const modes = {
      'redis://h': 'disable',
      'rediss://h': 'verify-full',
      'postgresql+psycopg://h': 'verify-full',
      'mysql://127.0.0.1.example.com': 'verify-full',
      'mysql://h?sslmode=prefer': 'prefer',
      'postgres://LocalHost': 'prefer',
      'mysql://[::1]': 'prefer',
      'postgres://h?sslmode=require&sslrootcert=ca.pem': 'verify-ca',
      'postgres://h?sslrootcert=system': 'verify-full',
      'jdbc:postgresql://h/db?ssl=true': 'verify-full',
      'jdbc:mysql://h/db?useSSL=false&serverTimezone=Asia/Shanghai': 'disable',
      'mysql://h?ssl-mode=VERIFY_IDENTITY': 'verify-full',
    };
    for (const [url, mode] of Object.entries(modes)) assert.equal(parseServerUrl(url).tls.mode, mode, url);
  });

  it('removes the password wherever it is', () => {
    assert.equal(withoutPassword('redis://hunter2@h'), 'redis://h');
    assert.equal(withoutPassword('postgres://u:hun@t#er2@h/db'), 'postgres://u@h/db');
    assert.equal(
      withoutPassword('jdbc:mysql://h/db?user=u&password=a@b&trustStorePassword=c'),
      'jdbc:mysql://h/db?user=u',
    );
  });

  it('rejects malformed URLs without quoting them', () => {
    const endings = [
      '',
      'h:0',
      'h:65536',
      'a,b',
      '::1',
      'h/x',
      'h?sslmode=x',
      'h?sslmod=require',
      'h?sslcert=c',
      'h'.repeat(9000),
    ];
    const others = [
      'hunter2',
      'http://u:hunter2@h',
      'postgres://u:1/hunter2@h',
      'postgres://u:1?hunter2@h',
      'redis://:hunter2%@h',
      'zk://h/../a',
    ];
    for (const url of [...endings.map((ending) => `redis://:hunter2@${ending}`), ...others]) {
      assert.throws(
        () => parseServerUrl(url),
        (error: HumanError) => error.code === 'bad-url' && !inspect(error).includes('hunter2'),
        url,
      );
    }
  });

  it('round-trips any credentials', () => {
    const word = fc.oneof(fc.string({ minLength: 1 }), fc.string({ unit: 'grapheme', minLength: 1 }));
    const kinds = fc.constantFrom('redis', 'postgres', 'mariadb');
    const property = fc.property(kinds, fc.constantFrom('db', '::1'), word, word, (kind, host, user, password) => {
      const endpoint = { host, port: 7000, user, password, database: '3' };
      for (const url of [connectionUrl(kind, endpoint), jdbcUrl(kind, endpoint) ?? []].flat()) {
        const { password: parsed, ...rest } = parseServerUrl(url);
        assert.deepEqual([rest.kind, rest.hosts, rest.user, parsed], [kind, [{ host, port: 7000 }], user, password]);
        assert.deepEqual(parseServerUrl(withoutPassword(url)), rest);
        assert.deepEqual(parseServerUrl(withPassword(withoutPassword(url), password)), parseServerUrl(url));
      }
    });
    fc.assert(property, { seed: 1 });
  });

  it('either parses any text or reports a bad URL', () => {
    const rest = fc.string({ unit: fc.constantFrom(...'h1:@/?&=%,[]#', 'password=', 'sslmode=') });
    const property = fc.property(fc.constantFrom('redis://', 'zk://', 'jdbc:mysql://h', ''), rest, (scheme, tail) => {
      try {
        return parseServerUrl(withoutPassword(scheme + tail)).password === undefined;
      } catch (error) {
        return error instanceof HumanError && error.code === 'bad-url';
      }
    });
    fc.assert(property, { seed: 1, numRuns: 1000 });
  });
});
