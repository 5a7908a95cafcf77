/** Finds out by experiment which recorded steps a request needs before it, and what it then does. */
import { type Text, text } from '../../common/text/text.ts';
import type { Deployment } from '../deploy/deployment.ts';
import { looksRefused } from '../deploy/traffic/outcome.ts';
import { describeResponse } from '../deploy/traffic/response.ts';
import type { Behavior } from '../run/behavior.ts';
import { requestOf } from '../run/record/steps.ts';
import { type RunMode, runCase } from '../run/run-case.ts';
import { runSetup, SetupError } from '../run/setup.ts';
import type { Draft } from '../setup/recording/draft.ts';
import { inOrder, type Plan, type RecordedStep, sourcesOf } from '../setup/recording/recorded-step.ts';
import type { Scenario } from '../setup/service-file/config.ts';
import type { Capture } from './capture.ts';
import { affects, affectsAny, type DataUse, dataUseOf, isInsert, labelsOf, type Use } from './data-use.ts';

/** What a request did in a trial, or why it had no effect. */
export type Effect = { readonly use?: DataUse; readonly why?: Text };
/** The steps after which each of some requests has an effect if it comes first, or why none were found. */
export type Setup =
  | {
      readonly before: RecordedStep[];
      readonly uses: DataUse[];
      readonly isConflict: boolean;
      readonly why?: undefined;
    }
  | { readonly why: Text };

/** The name under which a plan runs. No file has it, because a search never sees it. */
const trialName = '\0trial';

const endsSession = /log.?(out|off)|sign.?out/i;

type Reach = (write: Use, isOwn: boolean) => boolean;

const isAddition = (write: Use): boolean => isInsert(write) || write.command.key !== undefined;

/** Says which earlier writes count, from the fewest to all that may concern the request. */
const reaches = {
  none: () => false,
  ownAdded: (write, isOwn) => isOwn && isAddition(write),
  added: isAddition,
  own: (write, isOwn) => isOwn || isAddition(write),
  all: () => true,
} as const satisfies Record<string, Reach>;

async function withTrial<T>({ config }: Deployment, scenario: Scenario, run: () => Promise<T>): Promise<T> {
  Object.defineProperty(config.scenarios, trialName, { value: scenario, configurable: true });
  return run().finally(() => Reflect.deleteProperty(config.scenarios, trialName));
}

export class Trials {
  readonly #deployment: Deployment;
  readonly #behavior: Behavior;
  readonly #capture: Capture;
  readonly #draft: Draft;
  /** Whether a user's request has shown if B accepts a login on A. */
  #knowsSessions = false;
  /** For the position of each request that was tried alone, whether it needs more than the sources of its values. */
  readonly #needsData = new Map<number, boolean>();
  /** The steps whose result the servers have a snapshot of. */
  #saved: { key: string; mode: RunMode } | undefined;

  constructor(deployment: Deployment, behavior: Behavior, capture: Capture, draft: Draft) {
    this.#deployment = deployment;
    this.#behavior = Object.assign(behavior, { startsOnB: true });
    this.#capture = capture;
    this.#draft = draft;
  }

  /**
   * Sends requests of a plan one at a time, on clean data. The first goes to B, and the steps before it to A.
   * @param order positions in `together`, counted from 1
   */
  async run(plan: Plan, order = plan.together.map((_, i) => i + 1)): Promise<Effect[]> {
    const deployment = this.#deployment;
    const scenario = this.#draft.resolve(plan);
    const planned = { scenario: trialName, order, faults: [] };
    try {
      const { stage } = await withTrial(deployment, scenario, async () =>
        runCase(deployment, this.#behavior, planned, await this.#afterLogins(scenario)),
      );
      return stage.trace.attempts.map(
        ({ request, response = { status: undefined, headers: {}, body: '' } }): Effect => {
          const own = stage.trace.steps.filter((step) => requestOf(step) === request);
          const use = this.#capture.withoutRoutine(dataUseOf(own, plan.together[request - 1]?.endpoint ?? ''));
          const result = deployment.sandbox.credentials.text(
            describeResponse({ ...response, body: deployment.sandbox.credentials.text(response.body) }),
          );
          if ((response.status ?? 500) >= 400 || (!deployment.config.outcome && looksRefused(response)))
            return { use, why: text(`it failed (${result})`, `它失败了（${result}）`) };
          return use.writes.length > 0 ? { use } : { use, why: text('it changed no data', '它没有改动数据') };
        },
      );
    } catch (error) {
      if (error instanceof SetupError) return [{ why: error.why }];
      throw error;
    }
  }

  /** Logins are slow on purpose, so trials that begin with the same ones start from a snapshot. */
  async #afterLogins({ before }: Scenario): Promise<RunMode> {
    const deployment = this.#deployment;
    // The other steps have the names under which the scenario lists them.
    const steps = before.slice(0, before.findLastIndex((step) => !('name' in step)) + 1);
    const key = JSON.stringify(steps);
    if (this.#saved?.key === key) return this.#saved.mode;
    this.close();
    const mode = await deployment.withCleanState(async () => {
      const { variables, isRestorable } = await runSetup(deployment, trialName, steps);
      await deployment.untilDrained();
      return isRestorable && (await deployment.data.saveScenario())
        ? { saved: variables, savedSteps: steps.length }
        : {};
    });
    this.#saved = { key, mode };
    return mode;
  }

  /** Drops the snapshot. */
  close(): void {
    this.#deployment.data.dropScenario();
    this.#saved = undefined;
  }

  /** Returns what each request does if it comes first after the given steps. */
  async each(before: RecordedStep[], requests: readonly RecordedStep[]): Promise<Setup> {
    const uses: DataUse[] = [];
    let isConflict = true;
    for (const order of requests.length > 1
      ? [
          [1, 2],
          [2, 1],
        ]
      : [[1]]) {
      const [first, second] = await this.run({ before, together: requests }, order);
      if (!first?.use || first.why) return { why: first?.why ?? text('', '') };
      uses.push(first.use);
      // Rows can be compared only within one run, because their IDs may be random.
      isConflict &&= second?.use !== undefined && (second.why !== undefined || affectsAny(first.use, second.use));
    }
    return { before, uses, isConflict };
  }

  /** Returns the fewest steps after which the requests make the writes that they made in the recording. */
  async setUp(requests: readonly RecordedStep[]): Promise<Setup> {
    const found = await this.#search(requests);
    const hasSession = requests.some(({ uses }) => uses.some(({ isSession }) => isSession));
    if (this.#knowsSessions || !hasSession) return found;
    this.#draft.isPerInstance = found.why !== undefined;
    const again = found.why ? await this.#search(requests) : found;
    this.#knowsSessions = !again.why;
    this.#draft.isPerInstance &&= this.#knowsSessions;
    return again.why ? found : again;
  }

  async #search(requests: readonly RecordedStep[]): Promise<Setup> {
    const [only] = requests.length === 1 ? requests : [];
    const slice = (reach: Reach | undefined, raced = requests): RecordedStep[] => this.#slice(requests, reach, raced);
    const { none, added, own } = reaches;
    const needs = requests.map(({ position }) => this.#needsData.get(position));
    const first = needs.includes(true) ? [] : [slice(none)];
    // One request of a pair may work on what an earlier copy of the other has added.
    const more = needs.every((need) => need === false) ? [] : [slice(added), slice(added, []), slice(own)];
    const slices = only ? [...Object.values(reaches), undefined].map((reach) => slice(reach)) : [...first, ...more];
    const distinct = new Map(slices.map((steps) => [String(steps.map(({ position }) => position)), steps]));
    const results: Setup[] = [];
    for (const steps of distinct.values()) {
      const setup = await this.each(steps, requests);
      if (only) this.#needsData.set(only.position, results.length > 0);
      const made = setup.why ? [] : setup.uses.flatMap(labelsOf);
      if (!setup.why && (!only || labelsOf(this.#capture.useOf(only)).every((label) => made.includes(label))))
        return setup;
      results.push(setup);
    }
    if (only) this.#needsData.set(only.position, true);
    return results.find(({ why }) => !why) ?? (results.at(-1) as Setup);
  }

  /** @param reach undefined stands for every earlier write */
  #slice(requests: readonly RecordedStep[], reach: Reach | undefined, raced: readonly RecordedStep[]): RecordedStep[] {
    const capture = this.#capture;
    const { recording } = capture;
    const isRaced = (step: RecordedStep): boolean => raced.some(({ position }) => position === step.position);
    const writers = recording.steps.filter(
      (step) =>
        step.exchange.succeeded() &&
        !endsSession.test(step.endpoint) &&
        !isRaced(step) &&
        (!step.isLogin || recording.loginOf(step.user).includes(step)),
    );
    const found = new Set(requests);
    const needed = new Set<RecordedStep>();
    for (const step of found) {
      const { commands } = capture.useOf(step);
      const matters = (earlier: RecordedStep): boolean =>
        capture
          .useOf(earlier)
          .writes.some(
            (write) =>
              !reach || (reach(write, earlier.user === step.user) && commands.some((one) => affects(write, one))),
          );
      const logins = recording.loginOf(step.user).filter(({ position }) => position < step.position || !step.isLogin);
      const earlier = writers.filter((one) => one.position < step.position && matters(one));
      for (const one of [...sourcesOf([step]), ...logins, ...earlier]) {
        needed.add(one);
        found.add(one);
      }
    }
    return inOrder(needed);
  }
}
