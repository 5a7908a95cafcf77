import assert from 'node:assert/strict';
import fc from 'fast-check';
import { parseEnvFile } from '../../../src/break-my-service/setup/init/project/env-files.ts';
import { parseProperties, parseYaml } from '../../../src/break-my-service/setup/init/project/spring-settings.ts';
import { isForbidden, serversIn } from '../../../src/break-my-service/setup/service-file/server-addresses.ts';
import { hostAndPort } from '../../../src/common/inspector/server-url.ts';

describe('the parsers of addresses and settings', () => {
  const check = (...args) => fc.assert(fc.property(...args), { seed: 64 });

  it('find the host and port in every form of address', () => {
    const host = fc.oneof(fc.domain(), fc.ipV4(), fc.ipV6());
    check(host, fc.integer({ min: 1, max: 65535 }), fc.stringMatching(/^[a-z@:/]*$/), (host, port, password) => {
      const address = hostAndPort({ host, port });
      for (const value of [
        `postgresql+asyncpg://a:${password}@${address}/b`,
        `jdbc:p6spy:mysql://${address}?password=${password}`,
        `a:${password}@tcp(${address})/b`,
      ]) {
        assert.deepEqual(serversIn(value).map(hostAndPort), [address]);
        assert.ok(!isForbidden(serversIn(value)[0], [address], []));
      }
    });
  });

  it('find a setting and its line after any other lines', () => {
    const line = fc.string({ unit: fc.constantFrom(...'a =:#"\'{@中') });
    check(fc.array(line), fc.stringMatching(/^[a-z][a-z:/@.?=]*[a-z]$/), (lines, value) => {
      const expected = { name: 'URL', value, place: `f:${lines.length + 1}` };
      const content = [...lines, `URL=${value}`].join('\n');
      assert.deepEqual(parseEnvFile('f', content).at(-1), expected);
      assert.deepEqual(
        parseProperties('f', content.replace(/:(?=.*$)/g, '\\:'))
          .flat()
          .at(-1),
        expected,
      );
      assert.deepEqual(parseYaml('f', [...lines.map((one) => `# ${one}`), `URL: ${value}`].join('\n')), [[expected]]);
      assert.doesNotThrow(() => parseYaml('f', content));
    });
  });

  it('read the escapes, continued lines and documents of a properties file', () => {
    const content = 'path=/\\u5546\\u57CE\na\\:b c\\t\\\n  d\n#---\nfolder=C:\\\\users\\unknown\n';
    assert.deepEqual(parseProperties('f', content), [
      [
        { name: 'path', value: '/商城', place: 'f:1' },
        { name: 'a:b', value: 'c\td', place: 'f:2' },
      ],
      [{ name: 'folder', value: 'C:\\usersunknown', place: 'f:5' }],
    ]);
    check(fc.string({ unit: fc.constantFrom(...'\\\\u0a =\n') }), (any) => void parseProperties('f', any));
  });
});
