/** Runs the Go, Java and Python starter code against real servers and checks the source lines in the results. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readHistory } from '../../../src/common/history/read.ts';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import type { SourceLine } from '../../../src/common/protocol/history.ts';
import type { Lab } from '../../../src/course/lab.ts';
import type { CodeChoice } from '../../../src/course/session/choices.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { prepareProgram } from '../../../src/engine/toolchains/user-program.ts';
import { resultsByLine } from '../../../src/extension/search/line-results.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { saga } from '../../../src/labs/saga/lab.ts';
import { zkSessionPause } from '../../../src/labs/zk-session-pause/lab.ts';
import { isFullSuite } from '../../support/full-suite.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { writeStarter } from '../../support/labs/starters.ts';
import { narrowSearch, onlyAt } from '../../support/search/narrow-search.ts';

const never = new AbortController().signal;
const extensions = ['.go', '.java', '.py'];

/** Opens a lab for the enclosing suite. */
function using(lab: Lab): { session(): LabSession; starter(extension: string): Promise<Starter> } {
  let folder: string;
  let session: LabSession;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab 代码行-'));
    session = await testLabSession([lab], { runtime: 'processes', historyFolder: folder });
    await session.open(lab.id, never, () => {});
  });
  after(async () => {
    await session.close();
    await rm(folder, { recursive: true });
  });
  return {
    session: () => session,
    async starter(extension) {
      const file = writeStarter(folder, lab.id, extension);
      return { client: mine, mine: file, program: await prepareProgram(file, () => {}, never) };
    },
  };
}

describe('the source lines of a program', function () {
  this.timeout(600_000);

  describe('in a Redis lock', () => {
    const { session, starter } = using(
      onlyAt(narrowSearch(redisLock, 'answer-lost'), { process: 'A', during: ['acquire', 'release'] }),
    );

    // In the default suite, languages.test.ts and programs.test.ts check the blamed lines.
    for (const extension of isFullSuite ? extensions : []) {
      it(`${extension}: place the blame and the results of a search`, async () => {
        const code = await starter(extension);
        const { verdict } = await session().runInBackground({ scene: 'wrong-release', ...code }, never);
        assert.match(textAt(code, verdict.line), /client\.del(ete)?\(/i);
        assert.doesNotMatch(verdict.diagnosis?.reaction.en ?? '', /inferred/);
        const { places = [] } = await session().search(
          code,
          { seconds: 3600, seed: 1, extent: 'brief' },
          never,
          () => {},
        );
        const marked = resultsByLine(code.mine, places).map(({ line }) =>
          textAt(code, { file: code.mine, line: line + 1 }),
        );
        assert.match(marked.join('\n'), /^.*client\.set(nx)?\(.*\n.*client\.del(ete)?\(.*$/i);
      });
    }
  });

  for (const [lab, scene, expected] of [
    [saga, 'dead-coordinator', { 'call open': /\bcall[([]/, 'call charge': /\bcall[([]/ }],
    [
      zkSessionPause,
      'frozen-holder',
      { 'zookeeper.children': /children\(/i, 'zookeeper.delete': /\.delete\(/i, 'postgres.query': /UPDATE orders/ },
    ],
  ] as const) {
    describe(`in ${lab.id}`, () => {
      const { session, starter } = using(lab);

      // The Java and Python hooks have their own contract tests.
      for (const extension of isFullSuite ? extensions : ['.go']) {
        it(`${extension}: point to the code that sent each command`, async () => {
          const code = await starter(extension);
          const { events } = (await readHistory((await session().runInBackground({ scene, ...code }, never)).file))
            .history;
          for (const [operation, pattern] of Object.entries(expected)) {
            const sent = events.filter((event) => event.type === 'invoke').filter((one) => one.operation === operation);
            assert.ok(sent.length > 0, operation);
            for (const { line } of sent) assert.match(textAt(code, line), pattern);
          }
        });
      }
    });
  }
});

type Starter = CodeChoice & { readonly mine: string };

function textAt(code: Starter, line: SourceLine | undefined): string {
  assert.equal(line?.file, code.mine);
  return readFileSync(code.mine, 'utf8').split('\n')[line.line - 1] ?? '';
}
