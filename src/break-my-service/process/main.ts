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
} from '../../common/protocol/app/process-messages.ts';
import { parseSettings } from '../../common/protocol/settings.ts';
import { redactedReport } from '../../common/redaction/error-reports.ts';
import type { Text } from '../../common/text/text.ts';
import { cleanUpWhenKilled, releaseAll } from '../../servers/runtimes/cleanup/sweep.ts';
import { runJobs } from '../session/jobs.ts';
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
  const parts = jobs.map(() => 0);
  const options = {
    app: await readApp(root, file),
    settings,
    owner: { window: process.env['DISTRIBUTED_LAB_WINDOW'] ?? `pid-${process.pid}` },
    signal,
    confirm,
    progress(text: Text, part?: number): void {
      if (current !== undefined && part !== undefined) parts[current] = part;
      const fraction = parts.reduce((sum, one) => sum + one, 0) / jobs.length;
      sendToHost({ type: 'progress', id, text, fraction: current === undefined ? undefined : fraction });
    },
    log: (text: string): void => sendToHost({ type: 'log', level: 'info', text }),
  };
  await runJobs(options, [...jobs.entries()], {
    async run(session, [index, job], giveWay) {
      current = index;
      const named = job.kind === 'test' ? { ...job, test: withWrittenName(job.test, options.app.config) } : job;
      const result = await runJob(session, named, {
        seconds: settings.search.seconds,
        extent: 'whole',
        language: request.language,
        async onPartial(result) {
          if (result.awaitsCrashes || (job.kind === 'search' && job.showsUnconfirmed))
            publish({ kind: 'search', result });
          if (result.awaitsCrashes) await giveWay();
          current = index;
        },
      }).finally(() => (parts[index] = 1));
      publish(result);
    },
    failed: (_, error) => publish({ kind: 'error', error: redactedReport(error) }),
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
  },
  async () => {
    await running?.catch(() => {});
    await releaseAll();
  },
);
