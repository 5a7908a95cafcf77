/** Runs the labs' clients in Java, Python and Go. test/e2e/readable-code.test.ts covers one lab in `npm test`. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { answerOf } from '../../../src/common/course/lesson-steps.ts';
import { readHistory } from '../../../src/common/history/read.ts';
import { labsFolder, pageFolder } from '../../../src/common/platform/package-paths.ts';
import { projectLanguages } from '../../../src/common/protocol/exercise-languages.ts';
import { describeLab } from '../../../src/course/catalogue.ts';
import { buildPort } from '../../../src/course/exercises/build-port.ts';
import { readShared } from '../../../src/course/sharing/read-run-page.ts';
import { sharePage } from '../../../src/course/sharing/run-page.ts';
import { labs } from '../../../src/labs/index.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { recorded } from '../../support/histories/read-recording.ts';
import { assertExpected } from '../../support/labs/lab-tests.ts';
import { withLab, withLabs } from '../../support/labs/with-labs.ts';

const catalogue = await Promise.all(labs.map(describeLab));

const { signal } = new AbortController();

for (const [i, lab] of labs.entries()) {
  const info = catalogue[i];
  const portsIn = (language) => info.clients.filter(({ ports }) => ports[language]);

  for (const language of projectLanguages.filter((one) => portsIn(one).length > 0)) {
    describe(`the ${language} ports of ${lab.id}:`, function () {
      this.timeout(600_000);
      const build = (client) => buildPort(lab, client, language, () => {}, signal);

      for (const { id: client, ports } of portsIn(language)) {
        itInFullSuite(`${client} gets the verdicts of the TypeScript client, and cites its own lines`, async () => {
          const program = await build(client);
          const runs = lab.scenes.map(({ id: scene }) => ({ scene, client, program }));
          const files = await withLabs([lab], ({ session }) => assertExpected(session, lab, runs));
          const histories = await Promise.all(files.map(async (file) => (await readHistory(file)).history));
          for (const [n, { id, lesson }] of info.scenes.entries()) {
            if (lesson.client !== client) continue;
            const [verdict, original] = [histories[n], recorded(`${lab.id}/${client}/${id}`)].map(({ events }) =>
              events.findLast(({ type }) => type === 'verdict'),
            );
            assert.equal(answerOf(lesson, verdict), answerOf(lesson, original), `${id}: ${verdict.sentence.en}`);
          }
          await assertSharedPage(info, histories[0], ports[language]);
        });
      }

      for (const { id: challenge, client, fixed, solution: moves } of info.challenges ?? []) {
        if (!portsIn(language).some(({ id }) => id === client)) continue;
        itInFullSuite(`the challenge ${challenge} has the same solution`, () =>
          withLab(lab, async ({ session }) => {
            const solved = await session.step({ challenge, client, program: await build(client), moves }, signal);
            assert.deepEqual([solved.played.map(({ move }) => move), solved.end?.reached], [moves, true]);
            const program = portsIn(language).some(({ id }) => id === fixed) ? await build(fixed) : undefined;
            const { end } = await session.step({ challenge, client: fixed, program, moves, adapt: true }, signal);
            const verdict = (await readHistory(end.file)).history.events.findLast(({ type }) => type === 'verdict');
            assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
          }),
        );
      }
    });
  }
}

/** Asserts that a shared page opens on the port, and that every cited line is code in both languages. */
async function assertSharedPage(lab, history, port) {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'dlab-port-'));
  const page = join(folder.path, 'run.html');
  await sharePage(history, page, {
    lab,
    package: dirname(labsFolder),
    isOwn: () => false,
    assets: pageFolder,
    language: 'en',
  });
  const [shown] = (await readShared(page)).files;
  assert.equal(shown.file, port);
  for (const { line } of history.events.filter((event) => event.line?.file === port)) {
    for (const code of Object.values(shown.code)) assert.match(code.split('\n')[line.line - 1], /^\s*(?!\/\/|#)\S/);
  }
}

describe('a port', function () {
  this.timeout(600_000);

  itInFullSuite('is built by two windows at once after a canceled build', async () => {
    using cache = mkdtempDisposableSync(join(tmpdir(), 'dlab-solution-'));
    const script = `
      import { buildPort } from './course/exercises/build-port.ts';
      import { labs } from './labs/index.ts';
      const stop = new AbortController();
      const report = ({ en }) => en === process.argv[1] && stop.abort(new Error('Canceled by the test'));
      console.log(await buildPort(labs[0], 'solution', 'python', report, stop.signal));`;
    const options = { cwd: dirname(labsFolder), env: { ...process.env, DISTRIBUTED_LAB_CACHE: cache.path } };
    const build = (...cancelAt: string[]) =>
      promisify(execFile)(process.execPath, ['--input-type=module', '-e', script, ...cancelAt], options);
    await assert.rejects(build('Installing requirements.txt'), { stderr: /Error: Canceled by the test/ });
    assert.deepEqual(readdirSync(join(cache.path, 'libraries')), []);
    const [first, second] = await Promise.all([build(), build()]);
    assert.equal(first.stdout, second.stdout);
  });
});
