/** Runs searches and replays one at a time, so that one scenario's error does not skip the others. */
import { HumanError } from '../../common/text/errors.ts';
import type { AppOptions } from '../deploy/sandbox.ts';
import { type AppSession, withAppSession } from './session.ts';

/** The errors that concern only the scenario's own requests, invariants and SQL files. */
const scenarioErrors: readonly string[] = ['bad-app-file', 'app-blocked', 'file-too-large', 'not-unicode'];
/** The errors after which the servers and the service must start again. Any other error may make it unsafe to go on. */
const sessionErrors: readonly string[] = ['app-reset-failed', 'app-start-failed'];

/** Resolves when the other jobs have had a turn, or after a cancellation. It never resolves if the session fails. */
export type GiveWay = () => Promise<void>;

export interface JobHandlers<Job> {
  run(session: AppSession, job: Job, giveWay: GiveWay): Promise<void>;
  failed(job: Job, error: HumanError): void;
}

/** @throws if the service cannot start, if it is unsafe to send more requests, or the signal's reason. */
export async function runJobs<Job>(
  options: AppOptions,
  jobs: readonly Job[],
  { run, failed }: JobHandlers<Job>,
  withSession: typeof withAppSession = withAppSession,
): Promise<void> {
  const pending = new Set(jobs);
  // After a failed session, each job runs to its end, so that the same failure cannot interrupt it again.
  for (let takesTurns = true; pending.size > 0; takesTurns = false) {
    await withSession(options, async (session) => {
      const { signal } = session;
      let started = 0;
      /** Returns whether the session can go on. After a cancellation, only the jobs that gave way report a result. */
      const attempt = async (job: Job, giveWay: GiveWay): Promise<boolean> => {
        if (signal.aborted) return true;
        started++;
        try {
          await run(session, job, takesTurns ? giveWay : async () => {});
          pending.delete(job);
          return true;
        } catch (error) {
          if (signal.aborted) return true;
          if (!(error instanceof HumanError && [...scenarioErrors, ...sessionErrors].includes(error.code))) throw error;
          const endsSession = sessionErrors.includes(error.code);
          // Another scenario may have left the damage, so the job gets a session of its own.
          if (endsSession && started > 1) return false;
          failed(job, error);
          pending.delete(job);
          return !endsSession;
        }
      };
      await inTurns([...pending], attempt);
      if (pending.size > 0) signal.throwIfAborted();
    });
  }
}

/** Works on one job at a time, until all have ended or `work` returns false. A job that gives way goes last. */
function inTurns<Job>(jobs: readonly Job[], work: (job: Job, giveWay: GiveWay) => Promise<boolean>): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const turns = jobs.map((job) => () => void work(job, giveWay).then((goesOn) => (goesOn ? next : resolve)(), reject));
  const next = (): void => (turns.shift() ?? resolve)();
  const giveWay: GiveWay = () =>
    new Promise((resume) => {
      turns.push(() => void resume());
      next();
    });
  next();
  return promise;
}
