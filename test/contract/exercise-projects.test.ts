/** Builds exercise projects with the real compilers and package managers. */
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { runCommand } from '../../src/common/platform/processes/run-command.ts';
import { redactedReport } from '../../src/common/redaction/error-reports.ts';
import { errorOf } from '../../src/common/text/errors.ts';
import { projectOf } from '../../src/common/workspace/exercise-projects.ts';
import { commandOf } from '../../src/common/workspace/programming-languages.ts';
import { readRevision } from '../../src/course/exercises/revision.ts';
import { buildCached } from '../../src/engine/toolchains/build.ts';
import { prepareProgram } from '../../src/engine/toolchains/user-program.ts';
import { itInFullSuite, quickSubset } from '../support/full-suite.ts';
import { writeStarter } from '../support/labs/starters.ts';

const never = new AbortController().signal;
const build = (file) => prepareProgram(file, () => {}, never);
const edit = (file, from, to) => writeFileSync(file, readFileSync(file, 'utf8').replace(from, to));
const lineOf = (file, code) => readFileSync(file, 'utf8').split(code)[0].split('\n').length;

async function outputOf(file) {
  const [program, ...args] = commandOf(await build(file));
  return (await runCommand(program, args)).stdout.trim();
}

describe('an exercise project', function () {
  this.timeout(300_000);
  let folder: string;
  before(() => {
    // Workspaces are usually in the home folder, which redaction shortens.
    folder = realpathSync(mkdtempSync(join(homedir(), '.dlab 项目-')));
  });
  after(() => rmSync(folder, { recursive: true }));

  for (const [extension, right, wrong, message] of quickSubset([
    ['.java', 'client.del(key)', 'client.evl(key)', /^cannot find symbol: method evl\(String\)$/],
    ['.go', 'client.Del(', 'client.Evl(', /client\.Evl undefined/],
    ['.py', 'client.delete(key)', 'client.delete key', /invalid syntax/],
  ] as const)) {
    it(`reports a compile error at its line in the learner's ${extension} file`, async () => {
      const file = writeStarter(folder, 'redis-lock', extension, 'zh-cn');
      edit(file, right, wrong);
      edit(file, /\n/g, '\r\n');
      const { code, problems } = errorOf(redactedReport(await build(file).catch((error) => error)));
      assert.equal(code, 'does-not-compile');
      assert.deepEqual([problems[0].file, problems[0].line], [file, lineOf(file, wrong)]);
      assert.match(problems[0].message, message);
    });
  }

  itInFullSuite("compiles the learner's other classes, and counts them in the revision", async () => {
    const file = writeStarter(folder, 'redis-lock', '.java');
    writeFileSync(file, 'package exercise; class Exercise { public static void main(String[] a) { Other.run(); } }');
    writeFileSync(join(dirname(file), 'Lab.java'), 'package exercise;');
    const before = await readRevision(file);
    const other = 'package exercise; class Other { static void run() { System.out.println("锁".length()); } }';
    writeFileSync(join(dirname(file), 'Other.java'), Buffer.from(`\ufeff${other}`, 'utf16le'));
    assert.equal(await outputOf(file), '1');
    assert.notEqual((await readRevision(file)).id, before.id);
  });

  itInFullSuite('installs a Python requirement that the learner adds, in the virtual environment', async () => {
    const file = writeStarter(folder, 'redis-lock', '.py');
    await build(file);
    appendFileSync(join(dirname(file), 'requirements.txt'), 'six==1.16.0\n');
    writeFileSync(file, 'import six\nprint(six.__file__)\n');
    assert.ok((await outputOf(file)).startsWith(join(dirname(file), '.venv')));
  });

  itInFullSuite('builds with Maven, and uses a dependency that the learner adds to pom.xml', async () => {
    const file = writeStarter(folder, 'zk-session-pause', '.java');
    const pom = join(projectOf(file).folder, 'pom.xml');
    await runCommand('mvn', ['--batch-mode', '--quiet', '--file', pom, 'compile']);
    const added =
      '<groupId>org.apache.commons</groupId><artifactId>commons-lang3</artifactId><version>3.17.0</version>';
    edit(pom, '</dependencies>', `<dependency>${added}</dependency></dependencies>`);
    const print = 'System.out.println(org.apache.commons.lang3.StringUtils.reverse("lock"));';
    writeFileSync(file, `package exercise; class Exercise { public static void main(String[] a) { ${print} } }`);
    writeFileSync(join(dirname(file), 'Lab.java'), 'package exercise;');
    assert.equal(await outputOf(file), 'kcol');
  });

  for (const [extension, install] of [
    ['.go', /install.* (golang|go\b)/],
    ['.py', /install.* python/],
  ] as const) {
    it(`gives the install command if the toolchain for ${extension} is missing`, async () => {
      const file = writeStarter(folder, 'saga', extension);
      const { env } = process;
      process.env = { ...env, PATH: folder, VIRTUAL_ENV: '' };
      const error = await build(file).catch((thrown) => thrown);
      process.env = env;
      assert.equal(error.code, 'no-builder');
      assert.match(error.next.en, install);
    });
  }
});

describe('the build cache', () => {
  it("keeps a program that a search may be running while the learner's code is built many more times", async () => {
    const id = `test${process.pid}`;
    const built = [];
    for (let n = 0; n < 12; n++) {
      const plan = { id, name: id, files: new Map([['program', String(n)]]), build: async () => 'program' };
      built.push(await buildCached(plan, () => {}, never));
    }
    const kept = built.filter((program) => existsSync(program));
    for (const program of kept) rmSync(dirname(program), { recursive: true });
    assert.deepEqual(kept, built);
  });
});
