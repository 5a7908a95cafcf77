/** States the limits of a pass that follow from a scenario's requests and invariants, whichever faults were injected. */

import { isCredential } from '../../common/redaction/http-credentials.ts';
import { type Text, text } from '../../common/text/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import { isBookkeeping } from '../proposals/measures.ts';
import type { CaseRun } from '../run/run-case.ts';
import type { ScenarioRunner } from '../search/scenario-runner.ts';
import { responsesIn } from '../search/serial-responses.ts';
import type { HttpRequest } from '../service-file/config.ts';
import { stringifyExact } from '../service-file/exact-json.ts';
import { proposalsOf } from '../service-file/invariant-lists.ts';
import { isSql, targetsOf, Writes } from './writes.ts';

const onlyProposed = text('Only proposed invariants were checked.', '只检查了建议的不变量。');
const onlyNumbers = text(
  'The invariants check only row counts, amounts, responses and calls to built-in test doubles. They do not check Redis or overwritten text.',
  '这些不变量只检查行数、数值、响应和对内置测试替身的调用，不检查 Redis 和被覆盖的文本。',
);
const noneRefused = text(
  'No serial request was refused. To test a limit, such as the last item in stock, use seed data that allows only one.',
  '串行运行中没有请求被拒绝。如需测试“最后一件库存”之类的限制，请准备只够一个请求成功的初始数据。',
);
const oneUser = text(
  'All requests came from one user, so a lock on that user can hide a race between different users. To test that, add a scenario whose requests have the credentials of two users.',
  '所有请求都来自同一个用户，因此针对该用户的锁可能掩盖不同用户之间的竞争。如需测试，请添加一个场景，让其中的请求分别使用两个用户的凭据。',
);

/** Matches the forms of query that proposals have. Accepting a proposal leaves no other trace of its origin. */
const numberQuery = /^SELECT (\* FROM \(SELECT .+ AS (rows|amount)_in_|\S+ FROM .+ (NOT BETWEEN|<>|>) -?[\d$])/;

export function caveatsOf({ scenario: name, deployment, baseline, effects }: ScenarioRunner): Text[] {
  const scenario = deployment.scenario(name);
  const { together, noRows, proposed, opaqueChecks, canFailBuild } = scenario;
  const queries = [noRows, proposed?.noRows].flatMap((one) => Object.values(one ?? {}));
  const isOpaque = opaqueChecks > 0;
  const unread = isOpaque ? [] : effects.unreadTables(queries);
  const names = formatList(unread);
  const caveats = [
    !canFailBuild && proposalsOf(scenario).length > 0 && onlyProposed,
    !isOpaque && queries.every(({ query }) => numberQuery.test(query)) && onlyNumbers,
    ...new Map(baseline.runs.flatMap(separateCommits).map((one) => [one.en, one])).values(),
    unread.length > 0 && text(`No query checks the changes to ${names.en}.`, `没有查询检查 ${names['zh-cn']} 的改动。`),
    together.length > 1 && responsesIn(baseline.runs).every(({ status = 500 }) => status < 400) && noneRefused,
    hasOneUser(together) && oneUser,
  ];
  return caveats.filter((one) => one !== false);
}

/** A query that names all of the tables may still accept a partial result, so no invariant removes this caveat. */
function separateCommits(run: CaseRun): Text[] {
  const writes = new Writes(run);
  const own = writes.applied.filter((step) => isSql(step) && step.attempt === run.stage.trace.attempts[0]);
  const groups = Array.from(Map.groupBy(own, (step) => writes.visibleAt(step)).values(), (steps) =>
    [...new Set(steps.flatMap(targetsOf))].filter((table) => !isBookkeeping(table)).join(' + '),
  );
  const commits = [...new Set(groups)].filter(Boolean);
  if (commits.length < 2) return [];
  return [
    text(
      `The request commits its writes separately (${commits.join(' → ')}), so a failure can leave only the earlier ones. If these tables must agree, make sure that a "noRows" query rejects every partial result.`,
      `该请求分多次提交写入（${commits.join(' → ')}），出错时可能只留下前面的写入。如果这些表必须保持一致，请确认有 "noRows" 查询能发现每一种只完成了一部分的结果。`,
    ),
  ];
}

const userName =
  /(?<!fetch-)user(?!-agent)|member|customer|account|buyer|owner|player|caller|guest|login|\buid|openid|email|phone|^cookie$/i;
/** Matches a name and its value in a path, a query, a form or JSON. */
const field = /([\w-]+)(?=(?:=|\/|": ?"?)(\$\{.+?\}|[^\s"&,/?{}[]+))/g;

/** The headers decide if they identify anyone. Otherwise, the fields of the paths and the bodies do. */
export function hasOneUser(together: readonly HttpRequest[]): boolean {
  const identityIn = (pairs: readonly (readonly unknown[])[]): string =>
    pairs
      .filter(([name, value]) => userName.test(`${name}`) || isCredential(`${name}`, `${value}`))
      .map(([name, value]) => `${String(name).toLowerCase()}=${value}`)
      .sort()
      .join();
  const inHeaders = together.map(({ headers = {} }) => identityIn(Object.entries(headers)));
  const inFields = together.map(({ send, json, form, body }) =>
    identityIn(
      Array.from(`${send} ${body ?? stringifyExact(json ?? form ?? '')}`.matchAll(field), (one) => one.slice(1)),
    ),
  );
  const users = inHeaders.some(Boolean) ? inHeaders : inFields;
  return users.length > 1 && users.every((one) => one !== '' && one === users[0]);
}
