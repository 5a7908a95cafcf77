/** Runs searches and replays in order, so that one scenario's error does not skip the others. */
import { HumanError } from '../common/text/errors.ts';
import { type AppSession, withAppSession } from './session.ts';
import type { AppOptions } from './system/sandbox.ts';

/** The errors that concern only the scenario's own requests, invariants and SQL files. */
const scenarioErrors: readonly string[] = ['bad-app-file', 'file-too-large', 'not-unicode'];
/** The errors after which the servers and the service must start again. Any other error may make it unsafe to go on. */
const sessionErrors: readonly string[] = ['app-reset-failed', 'app-start-failed'];

export interface JobHandlers<Job> {
  run(session: AppSession, job: Job): Promise<void>;
  failed(job: Job, error: HumanError): void;
}

/** @throws if the service cannot start, if it is unsafe to send more requests, or the signal's reason. */
export async function runJobs<Job>(
  options: AppOptions,
  jobs: readonly Job[],
  { run, failed }: JobHandlers<Job>,
): Promise<void> {
  const pending = [...jobs];
  while (pending.length > 0) {
    const count = pending.length;
    await withAppSession(options, async (session) => {
      for (const job of [...pending]) {
        session.signal.throwIfAborted();
        const error = await run(session, job).catch((thrown: unknown) => {
          session.signal.throwIfAborted();
          if (thrown instanceof HumanError && [...scenarioErrors, ...sessionErrors].includes(thrown.code))
            return thrown;
          throw thrown;
        });
        const endsSession = error && sessionErrors.includes(error.code);
        // An earlier scenario may have left the damage, so the job gets a session of its own.
        if (endsSession && pending.length < count) return;
        if (error) failed(job, error);
        pending.shift();
        if (endsSession) return;
      }
    });
  }
}
