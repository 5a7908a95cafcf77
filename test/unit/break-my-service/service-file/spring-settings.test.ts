/** The expected values follow "Externalized Configuration" in Spring Boot's reference. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import fc from 'fast-check';
import { parse, stringify } from 'yaml';
import { ProjectFiles } from '../../../../src/break-my-service/setup/init/project/project-files.ts';
import { parseYaml, springSettingsOf } from '../../../../src/break-my-service/setup/init/project/spring-settings.ts';
import { variable } from '../../../support/app/fixture-service.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

const packaged = 'src/main/resources';

describe("the precedence of Spring's settings", () => {
  const folder = scratchFolder();

  async function winner(files, profiles?) {
    for (const [name, content] of Object.entries(files)) await folder.write(name, content);
    return springSettingsOf(new ProjectFiles(folder.path('.'), []), '', profiles).lookup('a');
  }

  /** Removes the files from the last to the first, and checks that each wins until then. */
  async function assertAscending(paths, profiles) {
    await winner(Object.fromEntries(paths.map((path) => [path, `a: ${path}`])));
    for (const path of paths.toReversed()) {
      assert.equal(await winner({}, profiles), path);
      await rm(folder.path(path));
    }
  }

  it('orders files by group, profile, folder and format', () =>
    assertAscending(
      [
        `${packaged}/bootstrap.properties`,
        `${packaged}/application.yaml`,
        `${packaged}/application.yml`,
        `${packaged}/application.properties`,
        `${packaged}/config/application.yml`,
        `${packaged}/config/application-prod.yml`,
        `${packaged}/application-live.yml`,
        `${packaged}/application-live.properties`,
        'application.yml',
        'application.properties',
        'config/application.yml',
        'config/mysql/application.yml',
        'config/redis/application.yml',
        'config/application-prod.yml',
        'application-live.yml',
      ],
      'prod,live',
    ));

  for (const [title, files] of [
    [
      'the profile that the properties file selects',
      {
        [`${packaged}/application.properties`]: 'spring.profiles.active=dev',
        [`${packaged}/application.yml`]: 'spring.profiles.active: test',
        [`${packaged}/application-dev.yml`]: 'a: right',
        [`${packaged}/application-test.yml`]: 'a: wrong',
      },
    ],
    [
      "a later document, even after a profile's document",
      { 'application.yml': 'spring.config.activate.on-profile: default\na: wrong\n---\na: right' },
    ],
    [
      "an external file after a packaged file's import",
      {
        [`${packaged}/application.yml`]: 'spring.config.import: db.yml',
        [`${packaged}/db.yml`]: 'a: wrong',
        'application.yml': 'a: right',
      },
    ],
    [
      'the imports of every document, even if they form a cycle or are named like a profile',
      {
        [`${packaged}/application.yml`]: 'a: wrong\nspring.config.import: classpath:application-db.yml',
        [`${packaged}/application-db.yml`]: 'a: right\nspring.config.import: classpath:application.yml',
        'application.yml': 'spring.config.import: optional:missing.yml',
      },
    ],
    [
      'an import with a placeholder, and the profile that it selects',
      {
        'application.yml': `region: east\nspring.config.import: file:./conf/${variable('region')}.yml`,
        'conf/east.yml': 'a: wrong\nspring.profiles.active: dev',
        'conf/east-dev.yml': 'a: right',
      },
    ],
  ]) {
    it(`uses ${title}`, async () => assert.equal(await winner(files), 'right'));
  }
});

describe('aliases in YAML settings', () => {
  const valuesIn = (content) => Object.fromEntries(parseYaml('f', content)[0].map(({ name, value }) => [name, value]));

  it('keep the line of their anchor', () => {
    assert.deepEqual(parseYaml('f', 'a: &a\n  url: &url x\nb:\n  <<: *a\nc: *url')[0], [
      { name: 'a.url', value: 'x', place: 'f:2' },
      { name: 'b.url', value: 'x', place: 'f:2' },
      { name: 'c', value: 'x', place: 'f:2' },
    ]);
  });

  it('are merged as the YAML library merges them', () => {
    const entries = fc.subarray(['x: 1', 'y: {p: 2}', 'z: [3]']);
    const other = fc.subarray(['x: 4', 'y: {q: 5}']);
    const merge = fc.constantFrom('<<: *a', '<<: *b', '<<: [*a, *b]', '<<: [*b, *a]', '<<: {x: 6}');
    const property = fc.property(entries, other, other, merge, fc.boolean(), (a, b, own, key, isFirst) => {
      const c = isFirst ? [key, ...own] : [...own, key];
      const content = `a: &a {${a.join(', ')}}\nb: &b {${b.join(', ')}}\nc: &c {${c.join(', ')}}\nd: {<<: *c}`;
      const expanded = stringify(parse(content, { merge: true }), { aliasDuplicateObjects: false });
      assert.deepEqual(valuesIn(content), valuesIn(expanded));
    });
    fc.assert(property, { seed: 1 });
  });

  it('are limited if they are undefined, circular or multiply', () => {
    assert.equal(valuesIn('a: &a {c: *none, b: *a, <<: *a, d: 1}')['a.d'], '1');
    const levels = Array.from({ length: 40 }, (_, i) => `a${i + 1}: &a${i + 1} [*a${i}, *a${i}]`);
    assert.equal(valuesIn(['a0: &a0 x', ...levels, 'last: y'].join('\n')).last, 'y');
  });
});
