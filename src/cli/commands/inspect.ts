import { parseServerUrl } from '../../common/inspector/server-url.ts';
import type { ServerRecord } from '../../common/protocol/inspector/records.ts';
import { text } from '../../common/text/text.ts';
import { attach } from '../../inspector/attach.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { invoke } from '../inspector/invocation.ts';
import { displayFor, savePage, settingsFor } from '../inspector/options.ts';
import { Reporter } from '../inspector/reporter.ts';
import { formatMessage, progress } from '../output/output.ts';

/** Whether the report lacks a server that the user asked for. A Sentinel stands for its primaries. */
function isUnread({ state, limitations }: ServerRecord, followPrimaries: boolean): boolean {
  const gaps = followPrimaries ? ['not-followed', 'discovery-failed'] : ['not-followed'];
  return state !== 'connected' || limitations.some(({ code }) => gaps.includes(code));
}

/** `dlab inspect <url>…`: watches existing servers, read-only. Warnings do not affect the exit code. */
export async function inspect({ values, positionals: urls }: Arguments<'inspect'>): Promise<number> {
  const addresses = urls.map((url) => parseServerUrl(url).address).join(', ');
  const { inspector: patterns } = await settingsFor(values);
  const { once = false, 'follow-primaries': followPrimaries = false } = values;
  return invoke(async ({ stdout, stderr, signal, stopped }) => {
    progress.step(text(`Reading ${addresses}`, `正在读取 ${addresses}`));
    const session = await attach({ urls, patterns, signal, once, followPrimaries }).finally(progress.clear);
    try {
      const reporter = new Reporter(session.inspector, displayFor(values), stdout);
      if (!once) {
        const hint = text(
          'Inspecting in read-only mode. Press Ctrl+C to stop.',
          '正在以只读模式检查。按 Ctrl+C 停止。',
        );
        if (!values.json) stdout.write(formatMessage('notice', hint));
        reporter.start({}, stdout.isPipe);
        await stopped;
      }
      reporter.end({});
      await savePage(session.inspector, values, values.json ? stderr : stdout);
      return once && session.inspector.snapshot().servers.some((server) => isUnread(server, followPrimaries)) ? 1 : 0;
    } finally {
      await session.close();
    }
  });
}
