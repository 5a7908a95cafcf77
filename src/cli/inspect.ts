import { attach } from '../inspector/attach.ts';
import { parseServerUrl } from '../protocol/inspector/server-url.ts';
import { text } from '../protocol/text.ts';
import { parse } from './arguments.ts';
import { invoke } from './inspector/invocation.ts';
import { displayFor, savePage, settingsFor, sharedOptions } from './inspector/options.ts';
import { Reporter } from './inspector/reporter.ts';
import { noteTaker } from './note.ts';
import { language } from './usage.ts';

const options = { ...sharedOptions, once: { type: 'boolean' } } as const;

/** `dlab inspect <url>…`: watches existing servers, read-only. Warnings do not affect the exit code. */
export async function inspect(args: string[]): Promise<number> {
  const { values, positionals: urls } = parse(args, options, ['<url>…']);
  const addresses = urls.map((url) => parseServerUrl(url).address).join(', ');
  const { inspector: patterns } = await settingsFor(values);
  const { once = false } = values;
  return invoke(async ({ stdout, stderr, signal, stopped }) => {
    const note = noteTaker(values.json);
    note(text(`Reading ${addresses}`, `正在读取 ${addresses}`)[language]);
    const session = await attach({ urls, patterns, signal, once }).finally(() => note(''));
    try {
      const reporter = new Reporter(session.inspector, displayFor(values), stdout);
      if (!once) {
        const hint = text(
          'Inspecting in read-only mode. Press Ctrl+C to stop.',
          '正在以只读模式检查。按 Ctrl+C 停止。',
        );
        if (!values.json) stdout.write(`${hint[language]}\n`);
        reporter.start({}, stdout.isPipe);
        await stopped;
      }
      reporter.end({});
      await savePage(session.inspector, values, values.json ? stderr : stdout);
      return 0;
    } finally {
      await session.close();
    }
  });
}
