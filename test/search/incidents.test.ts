/**
 * Checks every version of every incident. test/e2e/unseen-code.test.ts covers one incident in `npm test`. To run a part:
 * `DISTRIBUTED_LAB_PROVE=1 npx mocha test/search/incidents.test.ts --fgrep 'wrong-room in java:'`
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { withAppSession } from '../../src/break-my-service/session/session.ts';
import { readApp } from '../../src/break-my-service/setup/service-file/read.ts';
import { incidentsFolder } from '../../src/common/platform/package-paths.ts';
import { parseSettings } from '../../src/common/protocol/settings.ts';
import { checkRule } from '../../src/course/incidents/checks.ts';
import { incidentLanguages, modelRule, readIncidents } from '../../src/course/incidents/incident.ts';
import { asSearch } from '../../src/course/incidents/known-failure.ts';
import { faultyLines, givenFiles, projectIn } from '../../src/course/incidents/project.ts';
import { isFix, variantsOf, writeVariant } from '../support/app/incident-variants.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { historyFolder } from '../support/labs/with-labs.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

const incidents = readIncidents(incidentsFolder);
const settings = parseSettings({ runtime: 'processes', historyFolder });

async function search(file, scenarios, known) {
  const [app, { signal }] = [await readApp('', file), new AbortController()];
  const options = { app, settings, signal, owner: { window: `test-${process.pid}` }, progress() {}, log() {} };
  return withAppSession(options, async (session) => {
    const replay = known && (await session.replayCase(known));
    if (replay?.verdict.outcome === 'violated') return [await asSearch(known, replay)];
    const results = [];
    for (const name of scenarios) results.push(await session.search(name, { seed: 1, seconds: 60, extent: 'whole' }));
    return results;
  });
}

const stale = ({ id }, language) =>
  `The known failure is stale. Run: node scripts/known-failures.ts '^${id} in ${language}$'`;

describe('the incident', function () {
  this.timeout(1_800_000);
  const scratch = scratchFolder();

  async function check(incident, language, rule) {
    const project = projectIn(scratch.path('.'), incident, language);
    await writeVariant(project, 'given');
    return checkRule(project, { ...rule, name: 'rule' }, { given: search, correct: search });
  }

  for (const incident of incidents) {
    for (const language of incidentLanguages) {
      for (const variant of variantsOf({ incident, language })) {
        const passes = isFix(variant);

        itInFullSuite(`${incident.id} in ${language}: ${variant} ${passes ? 'passes' : 'fails'}`, async () => {
          await writeVariant(projectIn(scratch.path('.'), incident, language), variant);
          const args = ['incident', incident.id, '--check', '--json', '--seed', '1', '--runtime', 'processes'];
          const { status, stdout, stderr } = spawnSync(process.execPath, [join(root, 'src/cli/main.ts'), ...args], {
            cwd: scratch.path('.'),
            encoding: 'utf8',
          });
          assert.equal(status, passes ? 0 : 1, stdout + stderr);
          assert.ok(stdout, stderr);
          const { solved, scenarios, problem = '' } = JSON.parse(stdout);
          const isRejected = scenarios.some(({ found }) => found) || /refused every request|in the step/.test(problem);
          assert.deepEqual([solved, isRejected], [passes, !passes], stdout);
          if (variant === 'given') assert.equal(scenarios[0].tries, 1, stale(incident, language));
        });
      }

      itInFullSuite(
        `${incident.id} in ${language}: the model rule is accepted, and its failure links a faulty line`,
        async () => {
          const { outcome, result } = await check(incident, language, modelRule(incident));
          assert.equal(outcome, 'accepted');
          assert.equal(result.search.tries, 1, stale(incident, language));
          const { file, line } = result.search.verdict.line;
          const [path, source] = [...givenFiles({ incident, language })].find(([one]) =>
            file.replaceAll('\\', '/').endsWith(one),
          );
          assert.ok(faultyLines({ incident, language }, path, source).includes(line), `${path}:${line}`);
        },
      );
    }

    for (const rule of incident.rule.options?.filter((option) => 'noRows' in option) ?? []) {
      itInFullSuite(`${incident.id} in javascript: "${rule.text.en}" is too weak`, async () => {
        assert.equal((await check(incident, 'javascript', rule)).outcome, 'weak');
      });
    }
  }

  for (const [noRows, outcome] of [
    ['SELECT 1', 'strict'],
    ['SELECT id FROM guest_pass', 'strict'],
    ['SELECT * FROM guest_pass WHERE id = 2', 'strict'],
    // Only the ordinary requests break these on the correct project.
    ['SELECT * FROM guest_pass WHERE id = 5', 'strict'],
    ['SELECT member_id FROM guest_pass GROUP BY member_id HAVING count(*) > 1', 'strict'],
    ['SELECT id FROM guest_pass WHERE guest IS NULL', 'weak'],
    ['SELECT id FROM member WHERE credits < 0', 'weak'],
  ]) {
    itInFullSuite(`${incidents[0].id} in javascript: "${noRows}" is too ${outcome}`, async () => {
      assert.equal((await check(incidents[0], 'javascript', { noRows })).outcome, outcome);
    });
  }
});
