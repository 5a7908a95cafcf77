import * as v from 'valibot';
import * as vscode from 'vscode';
import { type DoctorFinding, doctorFinding } from '../../common/protocol/lab-process-messages.ts';
import { processRedactor } from '../../common/redaction/process-secrets.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { LabStarter } from '../labs/lab-starter.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import { withProgress } from '../ui/progress-indicator.ts';
import { doctorPage } from './doctor-page.ts';
import type { Host } from './host.ts';

/** Runs the environment checks in the lab process and shows the report, including any invalid setting. */
export async function runDoctor({ starter, process, viewer }: Host): Promise<void> {
  const title = localize('Checking this machine', '正在检查环境');
  const findings = await withProgress(title, vscode.ProgressLocation.Notification, async (options) => {
    const wrong = await wrongSetting(starter);
    const found = v.parse(v.array(doctorFinding), await process.request({ method: 'doctor' }, options));
    // If a setting is invalid, the lab process is still using the previous settings. Omit its conclusion about whether
    // labs can run, because that conclusion may be wrong.
    return [...wrong, ...found.filter(({ id }) => wrong.length === 0 || id !== 'chosen')];
  });
  await viewer.showMarkdown(
    'Doctor.md',
    doctorPage(processRedactor().json(findings, ['id', 'fix']), displayLanguage()),
  );
}

async function wrongSetting(starter: LabStarter): Promise<DoctorFinding[]> {
  try {
    await starter.configure();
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
