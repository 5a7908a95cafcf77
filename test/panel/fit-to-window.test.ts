/**
 * Checks that the key parts of a run are visible without scrolling: the verdict, the steps, the playhead and the
 * scene's main view. The main view is either a set of timeline lanes or a card.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { describeLab } from '../../src/course/catalogue.ts';
import type { Lab } from '../../src/course/lab.ts';
import { labs } from '../../src/labs/index.ts';
import type { History } from '../../src/protocol/history.ts';
import type { Language } from '../../src/protocol/text.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { viewOf } from '../support/panel-views.ts';
import { recorded, recordedNames } from '../support/read-recording.ts';
import { rechecked } from '../support/recheck-recording.ts';
import { onePanel } from './panel-fixture.ts';

/** The panel's size when it is beside the code in a 1400 × 900 window. */
const size = { width: 521, height: 798 } as const;
const zoomed = { width: Math.floor(size.width / 1.5), height: size.height / 1.5 } as const;

/** A page script that returns the timeline labels covered by a violation badge. */
const covered = `[...document.querySelectorAll('.violation-label rect')].flatMap((rect) => {
  const label = rect.getBoundingClientRect();
  const meets = (box) => box.left < label.right && box.right > label.left && box.top < label.bottom && box.bottom > label.top;
  const others = [...document.querySelectorAll('.timeline text')].filter((one) => !one.closest('.violation-label'));
  return others.filter((one) => meets(one.getBoundingClientRect())).map((one) => one.textContent);
})`;

function isGreenReference({ header, events }: History): boolean {
  return (
    header.client === 'reference' &&
    events.some((event) => event.type === 'verdict' && event.outcome === 'holds' && !event.cause)
  );
}

/** Returns the length of a run's English verdict, which appears above the timeline. */
function wordinessOf(name: string): number {
  const verdict = recorded(name).events.find((event) => event.type === 'verdict');
  return (verdict?.sentence.en.length ?? 0) + (verdict?.cause?.en.length ?? 0);
}

/**
 * Returns the names of the recorded runs to test. The full suite tests every run. The default suite tests the run with
 * the longest verdict, plus a run that explains why the reference client passes.
 */
function namesOf({ id }: Lab): string[] {
  const all = recordedNames().filter((name) => name.startsWith(`${id}/`));
  if (isFullSuite) return all;
  const wordiest = all.toSorted((a, b) => wordinessOf(b) - wordinessOf(a));
  const chosen = [wordiest[0], wordiest.find((name) => isGreenReference(recorded(name)))];
  return all.filter((name) => chosen.includes(name));
}

describe('a finished run', function () {
  this.timeout(60_000);
  const open = onePanel();

  for (const lab of labs) {
    it(`fits the panel at its first and last steps: ${lab.id}`, async () => {
      const info = await describeLab(lab);
      const names = namesOf(lab);
      assert.ok(names.length > 0);
      const below: string[] = [];
      const panel = await open({ ...size, reducedMotion: true });
      const look = async (what: string): Promise<void> => {
        const bottom = await panel.page.evaluate<number>(
          `document.querySelector('.picture').getBoundingClientRect().bottom + scrollY`,
        );
        if (bottom > size.height) below.push(`${what}: ${Math.ceil(bottom - size.height)} px`);
      };
      for (const name of names) {
        await panel.snapshot(viewOf(rechecked(lab, name).run, { lab: info }));
        for (const language of ['en', 'zh-cn'] satisfies Language[]) {
          // The snapshot is already rendered in English.
          if (language !== 'en') await panel.send({ type: 'hello', language });
          await look(`${name}, ${language}`);
          assert.deepEqual(await panel.page.evaluate(covered), [], `${name}, ${language}`);
          const why = info.why?.[language].replaceAll('`', '');
          const isExplained = why !== undefined && (await panel.page.locator('.verdict').innerText()).includes(why);
          assert.equal(
            isExplained,
            isGreenReference(recorded(name)),
            `${name}: only a passing reference run should show the lab's explanation`,
          );
        }
        await panel.page.evaluate(`[...document.querySelectorAll('.story button')].at(-1)?.click()`);
        await panel.send({ type: 'hello', language: 'en' });
        await look(`${name}, last step`);
      }
      assert.deepEqual(below, []);
    });

    it(`keeps the verdict and featured view visible for the learner's code at 150% zoom: ${lab.id}`, async () => {
      const info = await describeLab(lab);
      const panel = await open({ ...zoomed, reducedMotion: true });
      const hidden: string[] = [];
      const nameOf = (scene: string): string => `${lab.id}/${lab.clients[0]?.id}/${scene}`;
      const wordiest = info.scenes.toSorted((a, b) => wordinessOf(nameOf(b.id)) - wordinessOf(nameOf(a.id)));
      for (const { id, look } of wordiest.slice(0, isFullSuite ? undefined : 1)) {
        const { header, events } = rechecked(lab, nameOf(id)).run;
        await panel.snapshot(viewOf({ header: { ...header, client: 'mine' }, events }, { lab: info }));
        const [verdict, featured] = await Promise.all(
          ['.verdict', look ? '.picture .lanes' : '.card:not(.picture, .exercise, .is-folded)'].map((part) =>
            panel.page.locator(part).boundingBox(),
          ),
        );
        assert.ok(verdict && featured);
        const out = Math.floor(Math.max(-verdict.y, featured.y + featured.height - zoomed.height));
        if (out > 0) hidden.push(`${id}: ${out} px`);
        const processes = look?.filter((name) => header.processes.includes(name)) ?? [];
        assert.ok((await panel.page.locator('.picture .chip').count()) >= processes.length, id);
      }
      assert.deepEqual(hidden, []);
    });
  }
});
