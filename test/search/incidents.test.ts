/**
 * Checks every version of every incident. test/e2e/unseen-code.test.ts covers one incident in `npm test`. To run a part:
 * `DISTRIBUTED_LAB_PROVE=1 npx mocha test/search/incidents.test.ts --fgrep 'wrong-room in java:'`
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { readApp } from '../../src/break-my-service/service-file/read.ts';
import { withAppSession } from '../../src/break-my-service/session.ts';
import { incidentsFolder } from '../../src/common/platform/package-paths.ts';
import { parseSettings } from '../../src/common/protocol/settings.ts';
import { checkRule } from '../../src/course/incidents/checks.ts';
import { incidentLanguages, modelRule, readIncidents } from '../../src/course/incidents/incident.ts';
import { projectIn } from '../../src/course/incidents/project.ts';
import { variantsOf, writeVariant } from '../support/app/incident-variants.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { historyFolder } from '../support/labs/with-labs.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

const incidents = readIncidents(incidentsFolder);
const settings = parseSettings({ runtime: 'processes', historyFolder });

async function search(file, [scenario]) {
  const [app, { signal }] = [await readApp('', file), new AbortController()];
  const options = { app, settings, signal, owner: { window: `test-${process.pid}` }, progress() {}, log() {} };
  return [
    await withAppSession(options, (session) => session.search(scenario, { seed: 1, seconds: 60, extent: 'whole' })),
  ];
}

describe('the incident', function () {
  this.timeout(600_000);
  const scratch = scratchFolder();

  async function outcomeOf(incident, language, rule) {
    const project = projectIn(scratch.path('.'), incident, language);
    await writeVariant(project, 'given');
    return (await checkRule(project, { ...rule, name: 'rule' }, { given: search, correct: search })).outcome;
  }

  for (const incident of incidents) {
    for (const language of incidentLanguages) {
      for (const variant of variantsOf({ incident, language })) {
        const isFix = variant === 'correct' || variant === 'other-fix';

        itInFullSuite(`${incident.id} in ${language}: ${variant} ${isFix ? 'passes' : 'fails'}`, async () => {
          await writeVariant(projectIn(scratch.path('.'), incident, language), variant);
          const args = ['incident', incident.id, '--check', '--json', '--seed', '1', '--runtime', 'processes'];
          const { status, stdout, stderr } = spawnSync(process.execPath, [join(root, 'src/cli/main.ts'), ...args], {
            cwd: scratch.path('.'),
            encoding: 'utf8',
          });
          assert.equal(status, isFix ? 0 : 1, stdout + stderr);
          assert.ok(stdout, stderr);
          const { solved, scenarios, problem = '' } = JSON.parse(stdout);
          const isRejected = scenarios.some(({ found }) => found) || /refused every request/.test(problem);
          assert.deepEqual([solved, isRejected], [isFix, !isFix], stdout);
        });
      }

      itInFullSuite(`${incident.id} in ${language}: the model rule is accepted`, async () => {
        assert.equal(await outcomeOf(incident, language, modelRule(incident)), 'accepted');
      });
    }

    for (const rule of incident.rule.options?.filter((option) => 'noRows' in option) ?? []) {
      itInFullSuite(`${incident.id} in javascript: "${rule.text.en}" is too weak`, async () => {
        assert.equal(await outcomeOf(incident, 'javascript', rule), 'weak');
      });
    }
  }

  for (const [noRows, outcome] of [
    ['SELECT 1', 'strict'],
    ['SELECT id FROM guest_pass', 'strict'],
    ['SELECT id FROM guest_pass WHERE guest IS NULL', 'weak'],
  ]) {
    itInFullSuite(`${incidents[0].id} in javascript: "${noRows}" is too ${outcome}`, async () => {
      assert.equal(await outcomeOf(incidents[0], 'javascript', { noRows }), outcome);
    });
  }
});
