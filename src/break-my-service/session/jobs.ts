/** Runs searches and replays one at a time, so that one scenario's error does not skip the others. */
import { isInterleaving } from '../../common/protocol/app/cases.ts';
import type { AppSearchResult } from '../../common/protocol/app/results.ts';
import { HumanError } from '../../common/text/errors.ts';
import type { AppOptions } from '../deploy/sandbox.ts';
import type { AppConfig } from '../setup/service-file/config.ts';
import { type AppSession, type SearchOptions, withAppSession } from './session.ts';

/** The errors that concern only the scenario's own requests, invariants and SQL files. */
const scenarioErrors: readonly string[] = ['bad-app-file', 'app-blocked', 'file-too-large', 'not-unicode'];
/** The errors after which the servers and the service must start again. Any other error may make it unsafe to go on. */
const sessionErrors: readonly string[] = ['app-reset-failed', 'app-start-failed'];

/**
 * Resolves when the other jobs have had a turn, or after a cancellation. It never resolves if the session fails.
 * @param isFirstBack whether to resume before the jobs that have given way earlier
 */
export type GiveWay = (isFirstBack?: boolean) => Promise<void>;

/** Returns whether a scenario is compared with its serial orders, and gets only pauses. */
export function isRace({ scenarios }: AppConfig, name: string): boolean {
  const scenario = scenarios[name];
  return scenario?.proposesSerial === true && scenario.faults.every(isInterleaving);
}

/** Lets a search give way before its crashes or, if it is a race, before its pass is checked. */
export function takingTurns(
  config: AppConfig,
  name: string,
  giveWay: GiveWay,
  publish: (partial: AppSearchResult) => void,
): Pick<SearchOptions, 'onPartial' | 'awaitRaces'> {
  return {
    async onPartial(partial) {
      publish(partial);
      if (partial.awaitsCrashes) await giveWay();
    },
    awaitRaces: isRace(config, name) ? () => giveWay(true) : undefined,
  };
}

export interface JobHandlers<Job> {
  run(session: AppSession, job: Job, giveWay: GiveWay): Promise<void>;
  failed(job: Job, error: HumanError): void;
  /** These jobs finish before any other starts. */
  isUrgent?(job: Job): boolean;
}

/** @throws if the service cannot start, if it is unsafe to send more requests, or the signal's reason. */
export async function runJobs<Job>(
  options: AppOptions,
  jobs: readonly Job[] | ((session: AppSession) => Promise<readonly Job[]>),
  { run, failed, isUrgent = () => false }: JobHandlers<Job>,
  withSession: typeof withAppSession = withAppSession,
): Promise<void> {
  let planJobs = typeof jobs === 'function' ? jobs : undefined;
  const pending = new Set(typeof jobs === 'function' ? [] : jobs);
  // After a failed session, each job runs to its end, so that the same failure cannot interrupt it again.
  for (let takesTurns = true; planJobs || pending.size > 0; takesTurns = false) {
    await withSession(options, async (session) => {
      const { signal } = session;
      // Whatever plans the jobs has used the service too.
      let started = planJobs ? 1 : 0;
      for (const job of (await planJobs?.(session)) ?? []) pending.add(job);
      planJobs = undefined;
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
      const [urgent, others] = [[...pending].filter(isUrgent), [...pending].filter((job) => !isUrgent(job))];
      if (await inTurns(urgent, attempt)) await inTurns(others, attempt);
      if (pending.size > 0) signal.throwIfAborted();
    });
  }
}

/** Works on one job at a time, until all have ended or `work` returns false. Returns whether all have ended. */
function inTurns<Job>(jobs: readonly Job[], work: (job: Job, giveWay: GiveWay) => Promise<boolean>): Promise<boolean> {
  const { promise, resolve, reject } = Promise.withResolvers<boolean>();
  const turns = jobs.map(
    (job) => () => void work(job, giveWay).then((goesOn) => (goesOn ? next() : resolve(false)), reject),
  );
  const waiting: (() => void)[] = [];
  const next = (): void => (turns.shift() ?? waiting.shift() ?? (() => resolve(true)))();
  const giveWay: GiveWay = (isFirstBack) =>
    new Promise((resume) => {
      waiting.splice(isFirstBack ? 0 : waiting.length, 0, resume);
      next();
    });
  next();
  return promise;
}
