/** One code review and one incident. test/search/{reviews,incidents}.test.ts check the verdicts of all the others. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { incidentsFolder } from '../../src/common/platform/package-paths.ts';
import { modelQuery, readIncidents } from '../../src/course/incidents/incident.ts';
import { type Project, projectIn } from '../../src/course/incidents/project.ts';
import { writeVariant } from '../support/app/incident-variants.ts';
import { open, theServer } from '../support/editor/editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';

const [incident] = readIncidents(incidentsFolder);

// The tests share a window and run in order.
describe('practice on unseen code in VS Code', function () {
  this.timeout(600_000);
  let window: Window;
  let panel: PanelPage;
  let project: Project;
  const click = async (name: string): Promise<void> => (await panel.button(name)).click();
  const shows = async (text: string | RegExp): Promise<void> =>
    (await window.panel()).getByText(text).first().waitFor({ timeout: 180_000 });

  async function mark(code: string, file?: string): Promise<void> {
    if (file) await window.pick(file);
    await window.page.locator('.quick-input-title', { hasText: 'Mark the faulty line' }).waitFor();
    const input = window.page.locator('.quick-input-box input');
    await input.fill(code);
    await window.page.locator('.quick-input-list .monaco-list-row.focused', { hasText: code }).waitFor();
    await input.press('Enter');
  }

  /** The order of a round is random. */
  async function skipTo(file: string): Promise<void> {
    const tab = window.page.locator('.tab.active', { hasText: 'review-' });
    for (let number = 1; number <= 5; number++) {
      await shows(`Code review ${number} of`);
      const name = (await tab.innerText()).trim();
      if (name === file) return;
      await click('Skip');
      await tab.filter({ hasNotText: name }).waitFor();
    }
    assert.fail(`The round does not have ${file}.`);
  }

  before(async () => {
    const folder = `${(await theServer()).workspace}-unseen`;
    window = await open(folder, {});
    panel = new PanelPage(window);
    project = projectIn(folder, incident, 'javascript');
  });
  after(() => window?.close());

  async function reviewRedisLock(file: string): Promise<void> {
    await window.openView();
    await window.expand(window.treeRow('Code reviews'));
    const row = window.treeRow(/Redis lock\s*\d\/\d right/).locator('.label-name');
    await window.insist(() => row.click(), window.tab('review-').first());
    await skipTo(file);
  }

  it('settles a code review with its known failure', async () => {
    await reviewRedisLock('review-nlyl.ts');
    await window.lab.filter({ hasText: 'Code review · ' }).waitFor();
    await window.page.locator('.editor-instance .line-numbers', { hasText: /^1$/ }).waitFor();
    await window.screenshot('review-question');
    await click('Reject: mark the faulty line…');
    await mark('redis.del');
    await shows(/Right\. The code fails, and line \d+ is at fault/);
    await (await window.panel()).locator('.verdict.violated').waitFor();
    await window.screenshot('review-failure');
    await window.openView();
    await window.treeRow(/Code reviews\s*1\/\d+ right/).waitFor();
    await window.scrollUpTo(window.treeRow('Start here'));
  });

  itInFullSuite('returns to the review after a reload, and ends the round with its score', async () => {
    await window.reload();
    await shows(/Right\. The code fails/);
    await window.tab('review-nlyl.ts').waitFor();
    await window.screenshot('review-reloaded');
    const frame = await window.panel();
    const number = Number(/review (\d) of 4/.exec(await frame.locator('h1').innerText())?.[1]);
    await frame.locator('.action-bar .next').click();
    for (let next = number + 1; next <= 4; next++) {
      await shows(`Code review ${next} of 4`);
      await click('Skip');
    }
    await shows('1 of 4 right');
    await window.screenshot('review-score');
  });

  itInFullSuite('keeps the moves on a review’s code through a reload', async () => {
    await reviewRedisLock('review-h3xv.ts');
    await click('Try to break it first');
    await window.page.locator('.quick-input-list .monaco-list-row').first().click();
    await panel.position(0);
    await window.page.keyboard.type('1');
    await panel.position(1);
    await window.reload();
    await shows('Is this safe?');
    await window.screenshot('review-moves-reloaded');
    await (await window.panel()).locator('.action-bar .next').click();
    await panel.position(1);
    await window.tab('review-h3xv.ts').waitFor();
  });

  it('leads through an incident, rejects a cheat and accepts two fixes', async () => {
    await window.command('Distributed Lab: Start an Incident…', incident.title.en);
    await shows(incident.ticket[0].en);
    await writeVariant(project, 'given');
    await window.screenshot('incident-ticket');
    await click('Next: state the rule');
    await window.tab('rule.sql').waitFor();
    await window.replaceText('rule.sql', modelQuery(incident));
    await window.page.keyboard.press('Control+2');
    await (await window.panel()).locator('.action-bar .next:focus').waitFor();
    await window.page.keyboard.press('Enter');
    await shows('Your rule is accepted.');
    assert.doesNotMatch(await (await window.panel()).locator('main').innerText(), /\.mjs/);
    await window.screenshot('incident-rule');

    await click('Mark the faulty line…');
    await mark('if (rowCount > 0)', 'guest-passes.mjs');
    await shows('is not the cause.');
    await click('Mark the faulty line…');
    await mark('withLock(`guest-pass:', 'guest-passes.mjs');
    await shows('is at fault.');

    await writeVariant(project, 'cheat');
    await click('Check my fix');
    await shows('Not solved. The search found a failure.');
    await (await window.panel()).locator('.verdict.violated').waitFor();
    await window.screenshot('incident-not-solved');
    for (const variant of ['other-fix', 'correct'] as const) {
      await click('Fix it');
      await writeVariant(project, variant);
      await click('Check my fix');
      await shows('Solved. A complete search');
    }
    await (await window.panel()).locator('.verdict.violated').waitFor();
    await window.screenshot('incident-postmortem');
    await window.openView();
    await window.treeRow(/Incidents\s*1\/6 solved/).waitFor();
  });

  itInFullSuite('returns to the incident’s step after a reload, and offers it as Continue', async () => {
    await click('Fix it');
    await (await panel.button('Check my fix')).waitFor();
    await window.reload();
    await (await panel.button('Check my fix')).waitFor();
    await window.openView();
    await window.scrollUpTo(window.treeRow(new RegExp(`Continue\\s*${incident.title.en}`)));
    await window.screenshot('incident-reloaded');
  });

  itInFullSuite('asks before a restart, and keeps the edited project', async () => {
    const source = (folder: string): Promise<string> => readFile(join(folder, 'src/guest-passes.mjs'), 'utf8');
    const edited = await source(project.folder);
    await (await window.panel()).getByText('Restart this incident…').click();
    await window.page.getByRole('button', { name: 'Restore the Original Code' }).click();
    await shows(incident.ticket[0].en);
    assert.notEqual(await source(project.folder), edited);
    assert.equal(
      await source(join(project.folder, `../.distributed-lab/incidents/${incident.id}-javascript-1`)),
      edited,
    );
  });

  itInFullSuite('sends traffic that the Inspector shows without source lines', async () => {
    await writeVariant(project, 'given');
    await click('Send traffic');
    await window.page.locator('.xterm-rows', { hasText: 'The traffic has ended' }).waitFor({ timeout: 180_000 });
    await shows(incident.ticket[0].en);
    await window.tab('Inspector').click();
    const inspector = await window.inspector('sandbox');
    await inspector.getByRole('tab', { name: 'Timeline' }).click();
    await inspector.getByText('FROM guest_pass').first().waitFor();
    assert.doesNotMatch(await inspector.locator('main').innerText(), /\.mjs/);
    await window.screenshot('incident-traffic');
  });

  itInFullSuite('steps through a review without the challenge’s hint, and shows what protects safe code', async () => {
    await reviewRedisLock('review-sc6g.ts');
    await click('Try to break it first');
    await window.page.locator('.quick-input-list .monaco-list-row').first().click();
    await panel.position(0);
    assert.doesNotMatch(await (await window.panel()).locator('main').innerText(), /Hint|SET NX/);
    await window.screenshot('review-step-mode');
    await click('Back to the review');
    await click('Reject: mark the faulty line…');
    await mark('setnx');
    await shows('but the code passed its scene.');
    await (await window.panel()).locator('.verdict.holds').waitFor();
    await shows(/No failure after \d+ run/);
    await window.screenshot('review-searching');
    await click('Stop the search');
    await (await window.panel()).getByText('Search again').waitFor();
    await shows('The fault search has not finished.');
    await (await window.panel()).getByText('Search again').click();
    await (await panel.button('Stop the search')).waitFor();
    await shows('but the search found no failure.');
    await (await window.panel()).locator('.verdict.holds').waitFor();
    await window.screenshot('review-safe');
  });

  itInFullSuite('brings a missed review back in interview practice', async () => {
    await window.command('Distributed Lab: Ask Me an Interview Question');
    await click('Review the code again');
    await shows('Code review 1 of 1');
    await (await panel.button('Approve: it meets the requirement')).waitFor();
  });

  itInFullSuite('offers an incident after the last lab of the core path', async () => {
    await window.openView();
    const lab = window.labRow('Idempotency').locator('.label-name');
    await window.insist(() => lab.click(), window.lab.filter({ hasText: 'Idempotency' }));
    await click('Recap');
    await panel.next('Next: solve an incident');
    await shows(incident.ticket[0].en);
  });
});
