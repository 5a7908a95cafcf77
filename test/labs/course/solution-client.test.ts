/** Runs the client 'solution' in Java, Python and Go. test/e2e/readable-code.test.ts covers one lab in `npm test`. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { readHistory } from '../../../src/common/history/read.ts';
import { labsFolder, pageFolder } from '../../../src/common/platform/package-paths.ts';
import { describeLab } from '../../../src/course/catalogue.ts';
import { buildSolution } from '../../../src/course/exercises/build-solution.ts';
import { hardestFirst } from '../../../src/course/lab.ts';
import { readShared } from '../../../src/course/sharing/read-run-page.ts';
import { sharePage } from '../../../src/course/sharing/run-page.ts';
import { labs } from '../../../src/labs/index.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { assertExpected } from '../../support/labs/lab-tests.ts';
import { withLabs } from '../../support/labs/with-labs.ts';

const catalogue = await Promise.all(labs.map(describeLab));

describe('the solution client', function () {
  this.timeout(600_000);

  for (const [i, lab] of labs.entries()) {
    for (const { language, solution } of catalogue[i].exercise.languages.filter((one) => one.solution)) {
      itInFullSuite(`passes ${lab.id} in ${language}, and its shared page shows the cited calls`, async () => {
        const [file] = await withLabs([lab], async ({ session, signal }) => {
          const program = await buildSolution(lab, language, () => {}, signal);
          return assertExpected(session, lab, [{ scene: hardestFirst(lab)[0].id, client: 'solution', program }]);
        });
        const { history } = await readHistory(file);
        using folder = mkdtempDisposableSync(join(tmpdir(), 'dlab-solution-'));
        const page = join(folder.path, 'run.html');
        await sharePage(history, page, {
          lab: catalogue[i],
          package: dirname(labsFolder),
          isOwn: () => false,
          assets: pageFolder,
          language: 'en',
        });
        const [shown] = (await readShared(page)).files;
        assert.equal(shown.file, solution);
        for (const { line } of history.events.filter((event) => event.line?.file === solution)) {
          for (const code of Object.values(shown.code))
            assert.match(code.split('\n')[line.line - 1], /^\s*(?!\/\/|#)\S/);
        }
      });
    }
  }

  itInFullSuite('is built by two windows at once after a canceled build', async () => {
    using cache = mkdtempDisposableSync(join(tmpdir(), 'dlab-solution-'));
    const script = `
      import { buildSolution } from './course/exercises/build-solution.ts';
      import { labs } from './labs/index.ts';
      const stop = new AbortController();
      const report = ({ en }) => en === process.argv[1] && stop.abort(new Error('Canceled by the test'));
      console.log(await buildSolution(labs[0], 'python', report, stop.signal));`;
    const options = { cwd: dirname(labsFolder), env: { ...process.env, DISTRIBUTED_LAB_CACHE: cache.path } };
    const build = (...cancelAt: string[]) =>
      promisify(execFile)(process.execPath, ['--input-type=module', '-e', script, ...cancelAt], options);
    await assert.rejects(build('Installing requirements.txt'), { stderr: /Error: Canceled by the test/ });
    assert.deepEqual(readdirSync(join(cache.path, 'libraries')), []);
    const [first, second] = await Promise.all([build(), build()]);
    assert.equal(first.stdout, second.stdout);
  });
});
