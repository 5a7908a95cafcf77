import * as v from 'valibot';
import * as vscode from 'vscode';
import { HumanError } from '../protocol/errors.ts';
import { type Finding, finding } from '../protocol/host.ts';
import { text } from '../protocol/text.ts';
import { processRedactor } from '../redaction/secrets.ts';
import type { Host } from './actions/host.ts';
import { doctorPage } from './doctor-page.ts';
import { languageNow } from './language.ts';
import type { Opening } from './opening.ts';
import { withProgress } from './progress.ts';

/** Asks the lab process what this machine has and shows the report as a page; a wrong setting is part of it. */
export async function runDoctor({ opening, process, code }: Host): Promise<void> {
  const title = vscode.l10n.t('Looking at this machine');
  const findings = await withProgress(title, vscode.ProgressLocation.Notification, async (options) => {
    const wrong = await wrongSetting(opening);
    const found = v.parse(v.array(finding), await process.ask({ method: 'doctor' }, options));
    // After a refused setting, the lab process still reports its readiness under the previous settings.
    return [...wrong, ...found.filter(({ id }) => wrong.length === 0 || id !== 'chosen')];
  });
  await code.showMade('Doctor.md', doctorPage(processRedactor().json(findings, ['id', 'mend']), languageNow()));
}

async function wrongSetting(opening: Opening): Promise<Finding[]> {
  try {
    await opening.configure();
    return [];
  } catch (error) {
    if (error instanceof HumanError && ['bad-setting', 'bad-path'].includes(error.code)) {
      const { text: cause, next = text('', '') } = error;
      return [
        {
          id: 'chosen',
          status: 'broken',
          text: text('Labs cannot run: a setting is invalid.', '实验无法运行：有设置项无效。'),
        },
        { id: 'setting', status: 'broken', text: text(`${cause.en} ${next.en}`, `${cause['zh-cn']}${next['zh-cn']}`) },
      ];
    }
    throw error;
  }
}
