import { mkdir, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeText } from '../../common/platform/files/text-encoding.ts';
import { scheduleOf } from '../../common/protocol/step/schedule.ts';
import { text } from '../../common/text/text.ts';
import { maskableWords } from '../../course/check-stored-run.ts';
import { parseSchedule, writeSchedule } from '../../course/sharing/schedule-file.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language, usageError } from '../arguments/language-and-usage-error.ts';
import { type AllLabs, allLabs, knownLab } from '../find-labs.ts';
import { collectResults } from '../output/collect-results.ts';
import { printResult, progress } from '../output/output.ts';
import { writeRunPage } from '../output/run-page.ts';
import { clientLabel, resolveClient } from '../resolve-client.ts';
import { readSettings } from '../settings-file.ts';
import { noChallenges, stepInput } from '../step/step-input.ts';
import { formatStep, type StepSubject } from '../step/step-result.ts';
import { withLabSession } from '../with-lab-session.ts';

/** `dlab step [<target>]` */
export function step({ values, positionals: [target] }: Arguments<'step'>): Promise<number> {
  return collectResults('step', values.junit, async (report) => {
    const all = await allLabs();
    const input = await stepInput(all, target, values);
    if (!input) return listChallenges(all, target);
    const { adapt = false, save, html } = values;
    if (save) await requireReplaceable(save);
    const settings = await readSettings(values.settings, values.runtime);
    const { lab, info } = knownLab(all, input.lab);
    const label = clientLabel(values);
    const code = label ? await resolveClient(lab, values, settings) : { client: input.client };
    await withLabSession(all, settings, async ({ session, signal, runtime, view }) => {
      await session.open(lab.id, signal, (opening) => progress.update(opening.text));
      progress.step(text('Playing the moves', '正在执行步骤'));
      const state = await session.step({ ...input, ...code, adapt }, signal);
      signal.throwIfAborted();
      const { run } = view();
      const { end, skipped } = state;
      const subject: StepSubject = { lab: lab.id, client: label || input.client, runtime: runtime(), adapted: adapt };
      try {
        // After an impossible move, saving would discard the rest of the schedule.
        if (save && (adapt || skipped.length === 0)) {
          await mkdir(dirname(save), { recursive: true }).catch(() => {});
          await writeSchedule(save, scheduleOf(lab.id, state));
          subject.file = resolve(save);
        }
        if (html && run) {
          const maskable = async (words: readonly string[]) => (end ? maskableWords(lab, end.file, words) : words);
          await writeRunPage(end?.file ?? run, resolve(html), () => ({
            lab: info,
            mine: code.mine,
            maskable,
            step: state,
          }));
          subject.page = resolve(html);
        }
      } finally {
        report(
          formatStep(
            subject,
            state,
            run?.events.findLast((event) => event.type === 'verdict'),
          ),
        );
      }
    });
  });
}

function listChallenges(all: AllLabs, only: string | undefined): void {
  for (const { id: lab, challenges = [] } of only === undefined ? all.catalogue : [knownLab(all, only).info]) {
    if (only !== undefined && challenges.length === 0) throw noChallenges(lab);
    for (const [i, { id, title, setup, hint, client, fixed, solution }] of challenges.entries()) {
      const shortest = solution.length;
      const words = { title: title[language], setup: setup[language], hint: hint[language] };
      printResult({ lab, challenge: id, ...words, client, fixed, shortest }, [
        ...(i === 0 ? [lab] : []),
        `  ${id}  ${words.title}${text(` (${shortest} moves)`, `（${shortest} 步）`)[language]}`,
      ]);
    }
  }
}

/** Refuses to overwrite anything but a schedule, in case the user passed a source file or a history by mistake. */
async function requireReplaceable(file: string): Promise<void> {
  if (!(await stat(file).catch(() => undefined))?.size) return;
  try {
    parseSchedule(decodeText(await readUserFile(file), file), file);
  } catch {
    throw usageError(
      text(`'${file}' exists and is not a schedule.`, `'${file}' 已存在，且不是调度文件。`),
      text('Set --save to a different file.', '请为 --save 指定其他文件名。'),
    );
  }
}
