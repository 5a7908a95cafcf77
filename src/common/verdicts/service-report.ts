/** Builds and words the report on a service: its findings by damage, and the result of each endpoint. */
import { type AppFaultKind, isPause } from '../protocol/app/cases.ts';
import { type Damage, damages } from '../protocol/app/evidence.ts';
import type { RecordingResult } from '../protocol/app/recording.ts';
import { type AppSearchResult, isUnconfirmed } from '../protocol/app/results.ts';
import type { ReportedFinding, ServiceReport } from '../protocol/app/service-report.ts';
import type { Verdict } from '../protocol/history.ts';
import { counted, joinTexts, type Text, text } from '../text/text.ts';
import { knownLabel, reviewLabel, unconfirmedNotice } from './finding-text.ts';
import { headlineOf } from './headline.ts';
import { outcomeOf, summaryOf } from './service-searches.ts';
import { resultLabels } from './three-results.ts';

export interface ReportedScenario {
  readonly name: string;
  readonly endpoints: readonly string[];
  readonly result?: AppSearchResult | undefined;
  /** Why the scenario has no result. Without it, the scenario did not run. */
  readonly error?: Text | undefined;
}

type Endpoint = ServiceReport['endpoints'][number];
type Failed = ReportedScenario & { readonly verdict: Verdict };

const damageLabels: Readonly<Record<Damage, Text>> = {
  invariant: text('Violated invariant', '违反不变量'),
  amounts: text('Wrong amount', '数额错误'),
  rows: text('Extra or missing rows', '多出或缺少数据行'),
  values: text('Inconsistent data', '数据不一致'),
  errors: text('Error or hang', '报错或卡住'),
};

export const endpointLabels: Readonly<Record<Endpoint['result'], Text>> = {
  failed: resultLabels.failed,
  untested: text('Not tested', '未测试'),
  passed: resultLabels.passed,
};

/** Such as 'Wrong amount · Difference to review'. */
export const findingLabel = ({ damage, proposed, isKnown }: ReportedFinding): Text =>
  joinTexts([damageLabels[damage], isKnown ? knownLabel : proposed && reviewLabel], ' · ');

export function reportTotals({ findings, endpoints }: ServiceReport): Text {
  const [failed, untested, passed] = Object.keys(endpointLabels).map(
    (result) => endpoints.filter((one) => one.result === result).length,
  );
  return text(
    `${counted(findings.length, 'finding')}. ${counted(endpoints.length, 'endpoint')}: ${failed} failed, ${untested} not tested, ${passed} passed.`,
    `发现 ${findings.length} 个问题。共 ${endpoints.length} 个接口：${failed} 个失败，${untested} 个未测试，${passed} 个通过。`,
  );
}

/**
 * Findings have one cause if they blame the same source line or, without lines, the same statement of a request. A race
 * and a failed command need different fixes. Without a raced check, the line may only be a helper that both requests call.
 */
export function causeOf({ scenario, search }: AppSearchResult): string | undefined {
  if (!search.found) return undefined;
  const { line, guilty, finding } = search.verdict;
  // Without a fault, only the rule itself is in question.
  if (search.faults?.length === 0) return finding?.invariant;
  const blamed = finding?.statements?.find(({ op }) => op === guilty);
  const request = blamed?.request?.replace(/^\S+: | \(\d+\)$/g, '');
  const shape = blamed && `${request} ${blamed.text.replace(/'[^']*'|\d+/g, '?')}`;
  const isRace = search.faults?.every(({ kind }) => isPause(kind as AppFaultKind));
  const caller = isRace && !finding?.statements?.some(({ role }) => role === 'missed') ? request : '';
  return `${isRace} ${line ? `${line.file}:${line.line} ${caller}` : (shape ?? scenario)}`;
}

/** A proposal that is not about the serial orders concerns a stock, a balance or a charge. */
function damageOf({ name, finding }: Verdict): Damage {
  return finding?.damage ?? (name === 'forbidden-warning' ? 'errors' : finding?.proposed ? 'amounts' : 'invariant');
}

/** A cancellation can come between a failed run and its replays. */
const lacksReplay = (result: AppSearchResult): boolean =>
  isUnconfirmed(result) || (result.search.found && result.interrupted === true && !result.search.playbacks?.failed);

function findingOf(same: readonly Failed[]): ReportedFinding {
  const { verdict } = same[0] as Failed;
  const { finding, diagnosis, line } = verdict;
  return {
    damage: damageOf(verdict),
    scenarios: same.map(({ name }) => name),
    proposed: same.every((one) => one.verdict.finding?.proposed),
    isKnown: same.every(({ result }) => result?.isKnown),
    headline: headlineOf(verdict),
    rows: finding?.rows,
    statements: finding?.statements?.map(({ caption, text }) => ({ caption, text })) ?? [],
    fault: diagnosis?.fault,
    advice: diagnosis?.advice,
    source: line && `${line.file.split(/[\\/]/).at(-1)}:${line.line}`,
  };
}

function endpointResult(
  own: readonly ReportedScenario[],
  findings: readonly ReportedFinding[],
): Omit<Endpoint, 'name'> {
  const numbers = findings.flatMap(({ scenarios }, i) =>
    own.some(({ name }) => scenarios.includes(name)) ? i + 1 : [],
  );
  if (numbers.length > 0) {
    const reason = text(
      `${numbers.length > 1 ? 'Findings' : 'Finding'} ${numbers.join(', ')}.`,
      `问题 ${numbers.join('、')}。`,
    );
    return { result: 'failed', reason };
  }
  const open = own.filter(({ result }) => !result || outcomeOf(result) !== 'holds');
  const first = open.find(({ result, error }) => error ?? (result && !result.interrupted)) ?? open[0];
  if (!first) {
    const cases = own
      .flatMap(({ result }) => result?.search.places ?? [])
      .flatMap(({ trials }) => trials)
      .filter(({ outcome }) => outcome === 'holds').length;
    const reason = text(
      `${counted(own.length, 'scenario')}, ${counted(cases, 'fault case')}.`,
      `${own.length} 个场景，${cases} 个故障用例。`,
    );
    return { result: 'passed', reason };
  }
  const { name, error, result } = first;
  const gap = result?.search.found === false && !result.interrupted ? result.search.untriedSituations?.[0] : undefined;
  const { en, 'zh-cn': zh } =
    error ??
    gap ??
    (!result ? text('It has not run.', '尚未运行。') : lacksReplay(result) ? unconfirmedNotice : summaryOf(result));
  const passed = own.length - open.length;
  const reason = text(
    `${passed} of ${counted(own.length, 'scenario')} passed. "${name}": ${en}`,
    `${own.length} 个场景中有 ${passed} 个通过。“${name}”：${zh}`,
  );
  return { result: 'untested', reason };
}

/** Each note appears once. One that concerns a single scenario begins with its name. */
function notesOf(scenarios: readonly ReportedScenario[]): Text[] {
  const all = scenarios.flatMap(({ name, result }) => result?.notes.map((note) => ({ name, note })) ?? []);
  return [...Map.groupBy(all, ({ note }) => JSON.stringify(note)).values()].flatMap(([first, ...others]) => {
    if (!first || others.length > 0) return first?.note ?? [];
    return text(`"${first.name}": ${first.note.en}`, `“${first.name}”：${first.note['zh-cn']}`);
  });
}

export function serviceReportOf(scenarios: readonly ReportedScenario[], recording?: RecordingResult): ServiceReport {
  // A request that races with itself is the simplest evidence.
  const failed = scenarios
    .flatMap((one): Failed | [] =>
      one.result?.search.found && !lacksReplay(one.result) ? { ...one, verdict: one.result.search.verdict } : [],
    )
    .sort(
      (a, b) =>
        damages.indexOf(damageOf(a.verdict)) - damages.indexOf(damageOf(b.verdict)) ||
        a.endpoints.length - b.endpoints.length,
    );
  const findings = Array.from(Map.groupBy(failed, ({ result }) => result && causeOf(result)).values(), findingOf);
  const tested = [...new Set(scenarios.flatMap(({ endpoints }) => endpoints))].map((name) => ({
    name,
    ...endpointResult(
      scenarios.filter(({ endpoints }) => endpoints.includes(name)),
      findings,
    ),
  }));
  const dropped = (recording?.untested ?? []).map(
    ({ endpoint, reason }): Endpoint => ({ name: endpoint, result: 'untested', reason }),
  );
  // An endpoint does not pass if one of its operations has no scenario.
  const all = Map.groupBy([...tested, ...dropped], ({ name }) => name);
  const rankOf = ({ result }: Endpoint): number => Object.keys(endpointLabels).indexOf(result);
  const worstFirst = (endpoints: readonly Endpoint[]): Endpoint[] =>
    endpoints.toSorted((a, b) => rankOf(a) - rankOf(b));
  return {
    findings,
    endpoints: worstFirst([...all.values()].flatMap((same) => worstFirst(same).slice(0, 1))),
    notes: [...(recording?.notes ?? []), ...notesOf(scenarios)],
  };
}
