/** Runs one session of Break My Service in a dedicated process, so that neither labs nor the editor can stall it. */

import { bypassProxyForLoopback, setEditorProxy } from '../../common/platform/downloads/http-proxy.ts';
import { withResolvedPaths } from '../../common/platform/files/user-path.ts';
import { sendToHost, serveRequests } from '../../common/platform/processes/ipc-server.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import {
  type AppJob,
  type AppQuestion,
  type AppRunRequest,
  appRequest,
  type JobFinished,
  type JobResult,
  type RecordingChanged,
} from '../../common/protocol/app/process-messages.ts';
import { parseSettings } from '../../common/protocol/settings.ts';
import { redactedReport } from '../../common/redaction/error-reports.ts';
import type { Text } from '../../common/text/text.ts';
import { cleanUpWhenKilled, releaseAll } from '../../servers/runtimes/cleanup/sweep.ts';
import { isRace, runJobs, takingTurns } from '../session/jobs.ts';
import type { AppSession, SearchOptions } from '../session/session.ts';
import { readApp } from '../setup/service-file/read.ts';
import { withWrittenName } from '../setup/service-file/scenario-names.ts';

async function runJob(session: AppSession, job: AppJob, options: SearchOptions): Promise<JobResult> {
  if (job.kind === 'search') return { kind: 'search', result: await session.search(job.scenario, options) };
  return {
    kind: 'replay',
    result: await (job.kind === 'test' ? session.replayTest(job.test) : session.replayCase(job.case)),
  };
}

const publish = (job: JobResult): void => sendToHost<JobFinished>({ type: 'job', job });

let answer: ((confirmed: boolean) => void) | undefined;

const recordingEnd = Promise.withResolvers<void>();

function confirm(question: Text, detail: Text, signal: AbortSignal): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  answer = resolve;
  sendToHost<AppQuestion>({ type: 'question', question, detail });
  return unlessAborted(signal, promise);
}

async function runSession({ id, root, file, jobs, ...request }: AppRunRequest, signal: AbortSignal): Promise<void> {
  setEditorProxy(request.proxy);
  const settings = withResolvedPaths(parseSettings(request.settings), root);
  let current: number | undefined;
  /** The part of each job that is done. */
  let parts: number[] = [];
  const options = {
    app: await readApp(root, file),
    settings,
    owner: { window: process.env['DISTRIBUTED_LAB_WINDOW'] ?? `pid-${process.pid}` },
    signal,
    confirm,
    progress(text: Text, part?: number): void {
      if (current !== undefined && part !== undefined) parts[current] = part;
      const fraction = parts.reduce((sum, one) => sum + one, 0) / parts.length;
      sendToHost({ type: 'progress', id, text, fraction: current === undefined ? undefined : fraction });
    },
    log: (text: string): void => sendToHost({ type: 'log', level: 'info', text }),
  };
  const { config } = options.app;
  const numbered = (all: readonly AppJob[]): [number, AppJob][] => {
    parts = all.map(() => 0);
    return [...all.entries()];
  };
  const record = async (session: AppSession): Promise<[number, AppJob][]> => {
    const result = await session.record({
      language: request.language ?? 'en',
      use: () => recordingEnd.promise,
      onChange: (state) => sendToHost<RecordingChanged>({ type: 'recording', state }),
    });
    publish({ kind: 'recording', result });
    return numbered(
      Object.keys(config.scenarios).map((scenario) => ({ kind: 'search', scenario, showsUnconfirmed: true })),
    );
  };
  await runJobs(options, jobs === 'record' ? record : numbered(jobs), {
    isUrgent: ([, job]) => job.kind === 'search' && isRace(config, job.scenario),
    async run(session, [index, job], giveWay) {
      current = index;
      const named = job.kind === 'test' ? { ...job, test: withWrittenName(job.test, config) } : job;
      const resume: typeof giveWay = (isFirstBack) => giveWay(isFirstBack).finally(() => (current = index));
      const result = await runJob(session, named, {
        seconds: settings.search.seconds,
        extent: 'whole',
        language: request.language,
        ...(job.kind === 'search' &&
          takingTurns(config, job.scenario, resume, (result) => {
            if (result.awaitsCrashes || job.showsUnconfirmed) publish({ kind: 'search', result });
          })),
      }).finally(() => (parts[index] = 1));
      publish(result);
    },
    failed: ([, job], error) =>
      publish({
        kind: 'error',
        error: redactedReport(error),
        ...(job.kind === 'search' && { scenario: job.scenario }),
      }),
  });
}

let running: Promise<void> | undefined;

bypassProxyForLoopback();
cleanUpWhenKilled();
await serveRequests(
  appRequest,
  {
    run: (request, signal) => (running ??= runSession(request, signal)),
    answer: ({ confirmed }) => answer?.(confirmed),
    'end-recording': () => recordingEnd.resolve(),
  },
  async () => {
    await running?.catch(() => {});
    await releaseAll();
  },
);
