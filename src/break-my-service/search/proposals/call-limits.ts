/** Proposes how often a scenario may call each route of a test double. */
import { type Language, type Text, text } from '../../../common/text/text.ts';
import { countedCalls } from '../../run/call-counts.ts';
import type { CaseRun } from '../../run/run-case.ts';
import { callVariablesIn, routesFor } from '../../setup/service-file/call-conditions.ts';
import type { AppConfig, Scenario } from '../../setup/service-file/config.ts';
import { stringifyExact } from '../../setup/service-file/exact-json.ts';
import { mailRoute, matchRoute, routesOverlap } from '../../setup/service-file/route-patterns.ts';
import { type CallFilter, parseCallCondition } from '../../setup/service-file/syntax.ts';
import type { ScenarioRunner } from '../scenario-runner.ts';
import { isCharge, withoutRepeats } from './questions.ts';
import { growingOrders, sample } from './samples.ts';
import { saveProposals } from './save.ts';

interface Limit {
  readonly name: string;
  readonly rule: string;
  readonly isQuestion: boolean;
}

/** Some providers act on a GET. Its path then ends with a verb, as in '/doPay', '/sms/send' or '/refund.do'. */
const actingGet =
  /^GET \/(?:.*\/)?(?:do_?)?(?:charge|pay|refund|transfer|capture|debit|send\w*)(?:\.\w+)?(?:\/:\w+)?$/i;

/** Returns the calls that may not be safe to repeat. HTTP defines the other methods as idempotent. */
export function unsafeCalls({ services }: AppConfig): CallFilter[] {
  return Object.values(services).flatMap(({ name: service, host, routes = {} }) =>
    Object.entries(routes).flatMap(([route, { list, find, json }]) => {
      const isLookup = list || find || 'access_token' in Object(json);
      return (/^(POST|PATCH) \//i.test(route) || route === mailRoute || (host && actingGet.test(route))) && !isLookup
        ? { route, service, containing: '' }
        : [];
    }),
  );
}

/** @param runs the runs of {@link growingOrders} */
export function* callLimits(
  filters: readonly CallFilter[],
  scenario: Scenario,
  runs: readonly CaseRun[],
  language: Language,
): Generator<Limit> {
  const plans = runs.map(({ planned }) => planned);
  for (const filter of filters) {
    const { route, service } = filter;
    const counts = runs.map((run) => BigInt(countedCalls(run.stage, filter, {}).length));
    const most = Math.max(...counts.map(Number));
    const distinct = Math.max(...runs.map((run) => distinctCalls(run, filter)));
    const isCostly = route === mailRoute || isCharge(`${service} ${route}`);
    const once = isCostly && (withoutRepeats(counts, plans, scenario) || (distinct < most && distinct));
    const question = text(
      `a repeated request does not repeat ${route} to ${service}`,
      `重复的请求不会再次向 ${service} 发送 ${route}`,
    );
    if (once) yield { name: question[language], rule: `at most ${once} ${route} to ${service}`, isQuestion: true };
    if (most > 0) yield atMost(most, filter, language);
  }
}

/** A provider cannot tell two equal calls apart, so the second is probably a repeat. */
function distinctCalls({ stage }: CaseRun, filter: CallFilter): number {
  const calls = countedCalls(stage, filter, {}).map(({ call }) => call.command.call);
  const isOutside = stage.deployment.config.services[filter.service ?? '']?.host;
  return isOutside ? new Set(calls.map((call) => stringifyExact([call?.path, call?.body]))).size : calls.length;
}

function atMost(most: number, { route, service }: CallFilter, language: Language): Limit {
  const claim = text(`${service} accepts at most ${most} ${route}`, `${service} 最多接受 ${most} 次 ${route}`);
  return { name: claim[language], rule: `at most ${most} ${route} to ${service}`, isQuestion: false };
}

export const untestedLimit: Text = text(
  'A fault caused a call that no invariant counted, so a limit was added to "proposed". Search again to test it.',
  '故障引发了一个没有任何不变量统计的调用，因此已在 "proposed" 中添加上限。请再次搜索以测试它。',
);

/** Returns what a scenario's invariants count at outside hosts. */
function countedBy(config: AppConfig, scenario: Scenario): CallFilter[] {
  const conditions = Object.values({ ...scenario.calls, ...scenario.proposed?.calls }).map(parseCallCondition);
  return [...conditions, ...callVariablesIn(scenario).map(([, filter]) => filter)].flatMap((filter) => {
    const service = routesFor(config, filter)[0]?.service ?? '';
    return config.services[service]?.host ? { ...filter, service } : [];
  });
}

/** Returns the calls of the runs so far to outside hosts that no invariant counts. */
export function uncountedCalls({ deployment, scenario, effects }: ScenarioRunner): CallFilter[] {
  const { config } = deployment;
  const counted = countedBy(config, deployment.scenario(scenario));
  return unsafeCalls(config).filter(
    (filter) =>
      config.services[filter.service ?? '']?.host &&
      !counted.some(({ service, route }) => service === filter.service && routesOverlap(route, filter.route)) &&
      [...effects.calls.values()].some(
        ({ service, line }) => service === filter.service && matchRoute(filter.route, line),
      ),
  );
}

/**
 * Proposes limits on {@link uncountedCalls}. Once the user has seen such a proposal for the scenario, only a new or guessed
 * route gets one. Returns notes for the user, or undefined if nothing was proposed.
 */
export async function limitOutsideCalls(runner: ScenarioRunner, language: Language): Promise<Text[] | undefined> {
  const { config, sandbox } = runner.deployment;
  const scenario = runner.deployment.scenario(runner.scenario);
  const isReviewed = scenario.hasCallProposals || countedBy(config, scenario).length > 0;
  const isNew = ({ route, service = '' }: CallFilter): boolean =>
    config.services[service]?.routes?.[route]?.proposed ||
    sandbox.providers.added.some((one) => one.service === service && one.name === route);
  const wanted = uncountedCalls(runner).filter((filter) => !isReviewed || isNew(filter));
  if (wanted.length === 0) return undefined;
  const usual = wanted.filter((one) =>
    runner.baseline.runs.some(({ stage }) => countedCalls(stage, one, {}).length > 0),
  );
  const samples = usual.length > 0 ? await sample(runner, [], growingOrders(runner), 'observe') : [];
  const limits = [
    ...callLimits(
      usual,
      scenario,
      samples.map(({ run }) => run),
      language,
    ),
    // Only a fault causes the others, such as a refund.
    ...wanted.filter((one) => !usual.includes(one)).map((one) => atMost(1, one, language)),
  ];
  const calls = Object.fromEntries(limits.map(({ name, rule }) => [name, rule]));
  scenario.proposed = {
    noRows: {},
    responses: {},
    serial: {},
    ...scenario.proposed,
    calls: { ...scenario.proposed?.calls, ...calls },
  };
  const at = ['scenarios', runner.scenario, 'proposed', 'calls'];
  const edits = limits.map(({ name, rule }) => ({ path: [...at, name], value: rule }));
  return saveProposals(sandbox, (current) => runner.scenario in current.scenarios && edits);
}
