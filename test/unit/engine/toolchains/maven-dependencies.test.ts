import assert from 'node:assert/strict';
import fc from 'fast-check';
import { javaLibraries, mavenCoordinates } from '../../../../src/engine/toolchains/pinned-libraries.ts';
import { pinnedLibrariesOf } from '../../../../src/engine/toolchains/projects/maven-dependencies.ts';

function dependency(id, gap = '', extra = '') {
  const [group, artifact, version] = id.split(':');
  const fields = [
    `<groupId>${group}</groupId>`,
    `<artifactId>${artifact}</artifactId>`,
    `<version>${version}</version>`,
  ];
  return ['<dependency>', ...fields, `${extra}</dependency>`].join(gap);
}
const pomOf = (dependencies) => `<project><dependencies>${dependencies.join('')}</dependencies></project>`;

describe('pinnedLibrariesOf', () => {
  const libraries = fc.subarray([...javaLibraries]);
  const gap = fc.constantFrom('', '\r\n\t', '\n  ', `<!-- ${dependency('a:b:1')} -->`);

  it('recognizes the pinned libraries in any layout', () => {
    const property = fc.property(libraries, gap, (used, between) => {
      const dependencies = mavenCoordinates(used).map((id) => dependency(id, between));
      assert.deepEqual(pinnedLibrariesOf(pomOf(dependencies.reverse())), used);
    });
    fc.assert(property, { seed: 49 });
  });

  it('leaves any other dependency to Maven', () => {
    const [jedis] = mavenCoordinates(javaLibraries);
    const other = fc.constantFrom(
      dependency('org.redisson:redisson:4.7.0'),
      dependency('redis.clients:jedis:5.0.0'),
      dependency(jedis, '', '<scope>test</scope>'),
    );
    const property = fc.property(libraries, other, (used, added) => {
      const dependencies = mavenCoordinates(used).map((id) => dependency(id));
      assert.equal(pinnedLibrariesOf(pomOf([...dependencies, added])), undefined);
    });
    fc.assert(property, { seed: 49 });
  });
});
