import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { starterProject } from '../../../src/course/exercises/starter-code.ts';
import { canFork, canShareJvm } from '../../../src/engine/toolchains/program-hosts.ts';

const sources = (pattern: string) =>
  globSync(pattern, { cwd: labsFolder, exclude: ['*-fix-*'] }).map((path) => ({
    path,
    code: readFileSync(join(labsFolder, path), 'utf8'),
  }));

describe('the code that can run in a host', () => {
  it("includes the labs' Java code, unless it uses ZooKeeper", () => {
    const refused = sources('*/*.java').filter(({ code }) => !canShareJvm(code) && !code.includes('org.apache.'));
    assert.deepEqual(
      refused.map(({ path }) => path),
      [],
    );
  });

  it("includes a learner's generated project, unless it uses ZooKeeper", () => {
    const refused = sources('*/exercise.java').flatMap(({ path }) =>
      (['en', 'zh-cn'] as const).flatMap((comments) => {
        const { files } = starterProject(join(labsFolder, path), labsFolder, comments) ?? assert.fail(path);
        const java = [...files].flatMap(([name, code]) => (name.endsWith('.java') ? code : []));
        return java.every(canShareJvm) || java.join().includes('org.apache.') ? [] : `${path} ${comments}`;
      }),
    );
    assert.deepEqual(refused, []);
  });

  for (const code of [
    'System.setProperty("a", "b");',
    'System.getProperties().put("a", "b");',
    'names.forEach(System::clearProperty);',
    'import static java.lang.System.*;',
    'Locale.setDefault(Locale.CHINA);',
    'DriverManager.setLoginTimeout(1);',
    'Protocol.CHARSET = StandardCharsets.US_ASCII;',
    'Runtime.getRuntime().addShutdownHook(thread);',
    'new ProcessBuilder("sleep", "9").start();',
    'import java.net.ServerSocket;',
    'import java.net.*;',
    'var socket = new java.net.Socket(host, port);',
    'import java.nio.channels.FileLock;',
    'import java.util.logging.Logger;',
    'import org.redisson.Redisson;',
  ])
    it(`excludes Java that can leave state outside its classes: ${code}`, () => assert.equal(canShareJvm(code), false));

  it("includes the labs' Python code, on Linux only", () => {
    for (const { path, code } of sources('*/*.py')) assert.equal(canFork(code), process.platform === 'linux', path);
  });

  for (const code of ['import subprocess', 'os.fork()', 'os.system("x")', 'from os import popen', 'import gevent'])
    it(`excludes Python that starts processes or patches libraries: ${code}`, () => assert.equal(canFork(code), false));
});
