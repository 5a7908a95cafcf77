import { withResolvedPaths } from '../../common/platform/files/user-path.ts';
import { text } from '../../common/text/text.ts';
import { buildZooKeeperAddon } from '../../engine/toolchains/zookeeper-addon.ts';
import { diagnose } from '../../servers/runtimes/doctor.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { allLabs } from '../find-labs.ts';
import { indented, printResult, progress } from '../output/output.ts';
import { readSettings } from '../settings-file.ts';
import { interruptible } from '../signals.ts';

const signs = { ok: '✓', missing: '–', broken: '✗', info: '·' } as const;

/** `dlab doctor` */
export async function doctor({ values }: Arguments<'doctor'>): Promise<number> {
  const settings = await readSettings(values.settings, values.runtime);
  const { catalogue } = await allLabs();
  if (values['build-zookeeper'])
    await interruptible((signal) => buildZooKeeperAddon((step) => progress.step(step), signal));
  progress.step(text('Checking this machine', '正在运行环境诊断'));
  const findings = await diagnose(withResolvedPaths(settings, process.cwd()), catalogue);
  for (const { id, status, text: description, fix } of findings) {
    const message = description[language];
    printResult({ id, status, message, fix }, [
      `${signs[status]} ${message}`,
      ...indented(...(fix?.split('\n') ?? [])),
    ]);
  }
  return findings.some(({ id, status }) => id === 'chosen' && (status === 'missing' || status === 'broken')) ? 1 : 0;
}
