/** Generates the files that make an exercise an ordinary project for its language's tools. */
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { oldestJava } from '../../common/platform/executables/find-java.ts';
import type { ProjectLanguage } from '../../common/protocol/exercise-languages.ts';
import { environmentFolder } from '../../common/workspace/exercise-projects.ts';
import { javaLibrariesUsedBy, mavenCoordinates, pinnedFile } from '../../engine/toolchains/pinned-libraries.ts';

/**
 * Returns the files other than the learner's file and the support file, by name.
 * @param code the code of those two files, which determines the dependencies
 * @param source the lab's exercise file
 * @param labs the folder that contains the built-in labs
 */
export function projectManifests(
  language: ProjectLanguage,
  code: string,
  source: string,
  labs: string,
): [name: string, content: string][] {
  switch (language) {
    case 'java':
      return [
        ['pom.xml', pomOf(basename(dirname(source)), mavenCoordinates(javaLibrariesUsedBy(code)))],
        ['.gitignore', 'target/\n'],
      ];
    case 'python':
      return [
        ['requirements.txt', requirementsOf(code)],
        ['.gitignore', `${environmentFolder}/\n__pycache__/\n`],
      ];
    case 'go':
      return [
        ['go.mod', pinnedFile('go.mod').replace(/^module .*/, 'module exercise')],
        ['go.sum', pinnedFile('go.sum')],
        ['lines.go', readFileSync(join(labs, 'frames', 'lines.go'), 'utf8')],
      ];
  }
}

function requirementsOf(code: string): string {
  const imported = Array.from(code.matchAll(/^(?:import|from) (\w+)/gm), ([, module]) => module);
  return pinnedFile('requirements.txt').replace(/^(\w+).*\n/gm, (line, name) => (imported.includes(name) ? line : ''));
}

function pomOf(lab: string, coordinates: readonly string[]): string {
  const dependencies = coordinates.map((id) => {
    const [group, artifact, version] = id.split(':');
    return `    <dependency>
      <groupId>${group}</groupId>
      <artifactId>${artifact}</artifactId>
      <version>${version}</version>
    </dependency>\n`;
  });
  return `<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>exercise</groupId>
  <artifactId>${lab.replace(/[^\w.-]/g, '-')}</artifactId>
  <version>1.0</version>

  <properties>
    <maven.compiler.source>${oldestJava}</maven.compiler.source>
    <maven.compiler.target>${oldestJava}</maven.compiler.target>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <dependencies>
${dependencies.join('')}  </dependencies>
</project>
`;
}
