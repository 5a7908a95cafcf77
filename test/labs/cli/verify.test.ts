import assert from 'node:assert/strict';
import { copyFile, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeLab } from '../../../src/course/catalogue.ts';
import type { Lab } from '../../../src/course/lab.ts';
import type { Claim } from '../../../src/course/verification/claim.ts';
import { verifyLab } from '../../../src/course/verification/verify-lab.ts';
import { readLab } from '../../../src/course/workspace-labs/read.ts';
import type { LabFile } from '../../../src/course/workspace-labs/schema.ts';
import type { ServerAdmin } from '../../../src/servers/core/admin.ts';
import { redisAdmin } from '../../../src/servers/redis/admin.ts';
import { withRedis } from '../../../src/servers/redis/connection.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { writeDocumentLab } from '../../support/labs/authoring-example-lab.ts';
import { failedClaims } from '../../support/labs/failed-claims.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { fixtureFile, fixtureWith, writeLab } from '../../support/labs/workspace-lab.ts';
import { narrowSearch, onlyAt } from '../../support/search/narrow-search.ts';
import { runSearch } from '../../support/search/search-runs.ts';

const never = new AbortController().signal;

async function verified(
  lab: Lab,
  { serviceOf, seconds = 0 }: { serviceOf?: () => ServerAdmin; seconds?: number } = {},
): Promise<Claim[]> {
  const session = await testLabSession([lab], { runtime: 'processes' }, () => {}, serviceOf);
  try {
    const claims: Claim[] = [];
    for await (const claim of verifyLab(lab, await describeLab(lab), session, never, seconds)) claims.push(claim);
    return claims;
  } finally {
    await session.close();
  }
}

// Some of these tests run only in the full suite. `verify-lab.test.ts` covers the same behavior without starting
// servers.
describe('lab verification', function () {
  this.timeout(480_000);
  let workspace: string;

  before(async () => {
    workspace = await mkdtemp(join(tmpdir(), 'dlab-verify-'));
  });
  after(() => rm(workspace, { recursive: true }));

  const read = async (id: string, data: LabFile): Promise<Lab> =>
    (await readLab(id, await writeLab(workspace, id, data))).lab;

  it('passes the example lab in docs/authoring.md', async () => {
    const folder = await writeDocumentLab(workspace);
    // One second is too short to find this sample's bug, which the next test covers.
    await rm(join(folder, 'answers/searched'), { recursive: true });
    const { lab } = await readLab('sleepy-lock', folder);
    const claims = await verified(lab, { seconds: 1 });
    assert.deepEqual(failedClaims(claims), []);
    assert.equal(claims.find(({ claim }) => claim === 'answer')?.client, 'wrong/never-compares');
    assert.match(claims.find(({ claim }) => claim === 'places')?.sentence.en ?? '', /\d+ injection points/);
  });

  it('rejects a wrong result in the example lab only if the lab has a model', async () => {
    const folder = await writeDocumentLab(workspace);
    const sample = {
      id: 'always-true',
      kind: 'searched',
      file: join(folder, 'answers/searched/always-true.diff'),
    } as const;
    const search = async (): Promise<string | undefined> => {
      const { lab } = await readLab('sleepy-lock', folder);
      // A release that is called in time may return true, so the lease must expire before the call.
      const atAcquire = onlyAt(narrowSearch(lab, 'stands-still'), { process: 'A', during: ['acquire'] });
      const limits = { seconds: 200, seed: 1, extent: 'brief' } as const;
      const session = await testLabSession([atAcquire], { runtime: 'processes' });
      try {
        await session.open(lab.id, never, () => {});
        const { result } = await runSearch({ session, signal: never }, atAcquire, sample, limits);
        return result.found ? result.verdict.name : result.places?.[0]?.trials[0]?.outcome;
      } finally {
        await session.close();
      }
    };
    assert.equal(await search(), 'invalid-result');
    const file = join(folder, 'lab.json');
    await writeFile(file, JSON.stringify({ ...JSON.parse(await readFile(file, 'utf8')), model: undefined }));
    assert.equal(await search(), 'holds');
  });

  itInFullSuite('detects a solution and a sample solution that pass the scene but fail the search', async () => {
    const folder = await writeLab(workspace, 'half-solved', await fixtureWith('lost-reply'));
    const solution = join(folder, 'solution.ts');
    const right = await readFile(solution, 'utf8');
    const wrong = right.replace("redis.call('get', KEYS[1]) == ARGV[1]", 'true');
    assert.notEqual(wrong, right);
    await writeFile(solution, wrong);
    await mkdir(join(folder, 'answers/searched'), { recursive: true });
    await copyFile(solution, join(folder, 'answers/searched/deletes.ts'));
    const { lab } = await readLab('half-solved', folder);
    const atRelease = onlyAt(narrowSearch(lab, 'stands-still'), { process: 'A', during: ['release'] });
    const claims = await verified(atRelease, { seconds: 200 });
    const [only, ...others] = failedClaims(claims);
    assert.match(only ?? '', /^places solution: .* Minimal reproduction: . freezes /);
    assert.deepEqual(others, []);
    const searched = claims.flatMap(({ claim, client }) => (claim === 'places' ? [client] : []));
    assert.deepEqual(searched, ['reference', 'solution', 'searched/deletes']);
  });

  itInFullSuite('detects a solution that fails a scene', async () => {
    const data = await fixtureWith('lost-reply');
    const lab = await read('wrong-solution', { ...data, exercise: { file: 'exercise.ts', solution: 'naive.ts' } });
    const [only, ...others] = failedClaims(await verified(lab));
    assert.match(only ?? '', /^solution lost-reply: The solution does not pass: The response .* was lost, so A waited/);
    assert.deepEqual(others, []);
  });

  itInFullSuite(
    'detects sample solutions that are in the wrong folder, do not compile or do not apply as a patch',
    async () => {
      const folder = await writeLab(workspace, 'misfiled', await fixtureWith('lost-reply'));
      for (const kind of ['right', 'wrong']) await mkdir(join(folder, 'answers', kind), { recursive: true });
      await copyFile(join(folder, 'naive.ts'), join(folder, 'answers/right/naive.ts'));
      await copyFile(join(folder, 'solution.ts'), join(folder, 'answers/wrong/good.ts'));
      await writeFile(join(folder, 'answers/wrong/old.diff'), '@@ -1 +1 @@\n-gone\n+new\n');
      await writeFile(join(folder, 'answers/wrong/torn.ts'), 'export default ({;\n');
      const claims = await verified((await readLab('misfiled', folder)).lab);
      assert.deepEqual(
        claims.filter(({ proven }) => !proven).map(({ client }) => client),
        ['right/naive', 'wrong/good', 'wrong/old', 'wrong/torn'],
      );
    },
  );

  itInFullSuite('detects starter code that already passes', async () => {
    const data = await fixtureWith('lost-reply');
    const lab = await read('no-exercise', { ...data, exercise: { file: 'solution.ts', solution: 'solution.ts' } });
    assert.deepEqual(failedClaims(await verified(lab)), [
      'exercise: The starter code does not fail any scene, so the learner has nothing to fix.',
    ]);
  });

  itInFullSuite('detects starter code that cannot run', async () => {
    const data = await fixtureWith('lost-reply');
    const folder = await writeLab(workspace, 'torn-exercise', data);
    await writeFile(join(folder, 'exercise.ts'), 'export default ({;\n');
    const { lab } = await readLab('torn-exercise', folder);
    const [only, ...others] = failedClaims(await verified(lab));
    assert.match(only ?? '', /^exercise lost-reply: The starter code cannot run: The code does not compile/);
    assert.deepEqual(others, []);
  });

  itInFullSuite('detects an expected violation that does not occur', async () => {
    const data = await fixtureWith('lost-reply');
    const scenes = data.scenes.map((scene) => ({
      ...scene,
      expect: { naive: 'violated', reference: 'violated' } as const,
    }));
    const [only, ...others] = failedClaims(await verified(await read('empty-claim', { ...data, scenes })));
    assert.match(
      only ?? '',
      /^outcome lost-reply reference: The client was expected to fail, but did not: The response/,
    );
    assert.deepEqual(others, []);
  });

  itInFullSuite('detects a violation that is not caused by the fault', async () => {
    const data = await fixtureFile();
    const scenes = data.scenes
      .filter(({ id }) => id === 'wrong-release')
      .map((scene) => ({
        ...scene,
        // The fault is irrelevant to the outcome, because the scene already makes client A wait until client B holds
        // the lock.
        play: [
          { client: 'A', do: 'acquire' },
          { fault: 'freeze', target: 'C' },
          { heal: 'freeze', target: 'C' },
          { client: 'B', do: 'acquire' },
          { client: 'A', do: 'release' },
          { client: 'C', do: 'acquire' },
          { client: 'B', do: 'work' },
        ] satisfies LabFile['scenes'][number]['play'],
        expect: { naive: 'violated' as const, reference: 'holds' as const },
      }));
    const lab = await read('no-cause', { ...data, scenes });
    const [naive] = lab.clients;
    assert.ok(naive);
    const wrong = failedClaims(await verified({ ...lab, clients: [naive] }));
    const [only, ...others] = wrong;
    assert.match(only ?? '', /^cause wrong-release naive: /);
    assert.deepEqual(others, []);
  });

  itInFullSuite('detects a reset that leaves data behind', async () => {
    const folder = await writeLab(workspace, 'left-over', await fixtureWith('lost-reply'));
    // Wrap the solution so that it also writes an unrelated key.
    const code = `import lock from './solution.ts';
export default (tools) => (void tools.redis.set('note', 'x'), lock(tools));
`;
    await writeFile(join(folder, 'reference.ts'), code);
    const { lab } = await readLab('left-over', folder);
    const careless: ServerAdmin = {
      ...redisAdmin,
      reset: (endpoint) =>
        withRedis(endpoint, async (redis) => {
          await redis.del('lock:order-42');
        }),
    };
    const [only, ...others] = failedClaims(await verified(lab, { serviceOf: () => careless }));
    assert.match(only ?? '', /^reset: /);
    assert.deepEqual(others, []);
  });
});
