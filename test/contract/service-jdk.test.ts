import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { chmod } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { jdkVariables, ownLaunchOf } from '../../src/break-my-service/deploy/processes/environment.ts';
import { parseApp, readApp } from '../../src/break-my-service/setup/service-file/read.ts';
import { findJdk, homeOf } from '../../src/common/platform/executables/find-java.ts';
import { incidentsFolder } from '../../src/common/platform/package-paths.ts';
import { serviceFileOf } from '../../src/course/incidents/checks.ts';
import { readIncidents } from '../../src/course/incidents/incident.ts';
import { projectIn } from '../../src/course/incidents/project.ts';
import { utf8Options } from '../../src/engine/toolchains/java/jvm-options.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

describe('the JDK of a service @posix', function () {
  this.timeout(60_000);
  const scratch = scratchFolder();
  const path = process.env.PATH;
  const parse = (file) => parseApp(root, { file: 'app.json', json: JSON.stringify(file) });
  const launchOf = async (app) =>
    ownLaunchOf(app, app.config.start, new Map(), { ...(await jdkVariables(app)), port: 1 });
  afterEach(() => {
    process.env.PATH = path;
  });

  async function script(content) {
    await scratch.write('bin/java', `#!/bin/sh\n${content}\n`);
    await chmod(scratch.path('bin/java'), 0o755);
    return scratch.path('bin/java');
  }

  it('is a real one for an incident and a sample, although the PATH starts with a stub', async () => {
    await script('exit 1');
    process.env.PATH = scratch.path('bin') + delimiter + path;
    const apps = [
      parse(serviceFileOf(projectIn(root, readIncidents(incidentsFolder)[0], 'java'))),
      await readApp(root, 'sample/shop-spring/buggy.app.json'),
    ];
    for (const { argv, env } of await Promise.all(apps.map(launchOf))) {
      assert.equal(argv[0], `${env.JAVA_HOME}/bin/java`);
      assert.ok(existsSync(join(env.JAVA_HOME, 'bin/javac')));
      for (const option of utf8Options) assert.ok(argv.includes(option), option);
    }
  });

  it('is found behind a launcher', async () => {
    const jdk = await findJdk('The test');
    assert.equal(await homeOf({ ...jdk, path: await script(`exec "${jdk.path}" "$@"`) }), await homeOf(jdk));
  });

  it('is left to the PATH if the file does not ask for one', async () => {
    const scenarios = { one: { together: [{ send: 'GET /' }] } };
    const { argv, env } = await launchOf(parse({ start: 'java -jar shop.jar', servers: ['redis'], scenarios }));
    assert.deepEqual([argv[0], env.JAVA_HOME], ['java', undefined]);
  });
});
