import { EventEmitter } from 'node:events';
import type { AppSession } from '../../break-my-service/session/session.ts';
import { readApp } from '../../break-my-service/setup/service-file/read.ts';
import type { RecordingState } from '../../common/protocol/app/recording.ts';
import { text } from '../../common/text/text.ts';
import { describeRecording, recordingCounts, secondUserAdvice } from '../../common/verdicts/recording-text.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language, usageError } from '../arguments/language-and-usage-error.ts';
import { runCommand } from '../inspector/child-command.ts';
import type { Invocation } from '../inspector/invocation.ts';
import { collectResults } from '../output/collect-results.ts';
import { printResult, progress, warn } from '../output/output.ts';
import { type Recorder, testService } from '../service/test-service.ts';
import { Interrupted } from '../signals.ts';

/** `dlab record --app <file> [-- <command>]` */
export function record({ values, program }: Arguments<'record'>): Promise<number> {
  return collectResults('record', values.junit, async (report) => {
    const app = await readApp(process.cwd(), values.app ?? '');
    const recorder: Recorder = async (session) => {
      let latest: RecordingState | undefined;
      const result = await session.record({
        language,
        async use(url) {
          progress.clear();
          printResult({ type: 'recording', url }, [
            { verbatim: text(`Recording at ${url}`, `正在录制：${url}`)[language] },
          ]);
          const code = await (program ? runClient(program, url, session) : untilEnter(session));
          if (!code || session.signal.aborted) return;
          const incomplete = text(
            `The command exited with code ${code}, so the recording may be incomplete.`,
            `命令的退出码为 ${code}，录制可能不完整。`,
          );
          warn(incomplete);
          report({ suite: app.file, name: 'dlab record', status: 'undecided', message: incomplete[language] });
        },
        onChange(state) {
          if (!program && !values.json) show(state, latest);
          latest = state;
        },
      });
      const counts =
        latest && text(`Recorded ${recordingCounts(latest).en}.`, `已录制 ${recordingCounts(latest)['zh-cn']}。`);
      const notes = values['no-search'] ? result.notes.map((note) => note[language]) : [];
      const lines = [counts?.[language] ?? '', describeRecording(result, app.file)[language], ...notes];
      printResult({ type: 'recorded', file: app.path, added: result.added, notes }, lines);
      return {
        result: values['no-search'] ? { ...result, notes: [] } : result,
        scenarios: values['no-search'] ? [] : Object.keys(app.config.scenarios),
      };
    };
    await testService(app, recorder, values, report);
  });
}

function show(state: RecordingState, previous: RecordingState | undefined): void {
  const { endpoint, user, status = '-', isRefused, writes } = state.requests.at(-1) ?? {};
  const line = [`  ${status}${isRefused ? '!' : ' '}`, endpoint, user && `(${user})`, writes?.join(', ')]
    .filter(Boolean)
    .join(' ');
  if (endpoint) warn(text(line, line));
  const advice = secondUserAdvice(state);
  if (advice && !(previous && secondUserAdvice(previous))) warn(advice);
  const { en, 'zh-cn': zh } = recordingCounts(state);
  if (endpoint && process.stderr.isTTY) progress.step(text(`${en}. Press Enter to finish.`, `${zh}。按 Enter 结束。`));
}

/** Without any input, a recording could never end. */
async function untilEnter({ signal }: AppSession): Promise<undefined> {
  const { stdin } = process;
  warn(
    text(
      'Use the service at that address, then press Enter to test it. Ctrl+C discards the recording.',
      '请通过该地址使用服务，然后按 Enter 开始测试。按 Ctrl+C 会放弃这次录制。',
    ),
  );
  const began = performance.now();
  const { promise, resolve, reject } = Promise.withResolvers<undefined>();
  // A line that was typed during the start is not an answer.
  const pressed = (): void => (stdin.isTTY && performance.now() - began < 200 ? undefined : resolve(undefined));
  const closed = (): void =>
    reject(
      usageError(
        text('The input is closed, so nothing can end the recording.', '输入已关闭，无法结束录制。'),
        text(
          'Run dlab record in a terminal, or give a client command after --.',
          '请在终端中运行 dlab record，或在 -- 之后给出客户端命令。',
        ),
      ),
    );
  stdin.on('data', pressed).once('end', closed);
  signal.addEventListener('abort', () => resolve(undefined), { once: true });
  return promise.finally(() => stdin.destroy());
}

/** The client's output goes to stderr, so that stdout has only results. */
async function runClient(program: readonly string[], url: string, { signal }: AppSession): Promise<number> {
  const requests: Invocation['requests'] = new EventEmitter();
  signal.addEventListener(
    'abort',
    () => requests.emit('stop', signal.reason instanceof Interrupted ? signal.reason.signal : 'SIGTERM'),
    { once: true },
  );
  // The editor's launcher sets this variable for `dlab` itself.
  const { ELECTRON_RUN_AS_NODE: _, ...inherited } = process.env;
  return runCommand(program, { ...inherited, DLAB_URL: url }, requests, process.stderr);
}
