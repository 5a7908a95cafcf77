/** Says what the user can change to make a scenario test more. The limits of every search are in the manual. */

import { isCredential } from '../../common/redaction/http-credentials.ts';
import { formatList } from '../../common/text/formatting.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { AppSandbox } from '../deploy/sandbox.ts';
import type { HttpRequest } from '../setup/service-file/config.ts';
import { stringifyExact } from '../setup/service-file/exact-json.ts';
import { hasSerial } from '../setup/service-file/invariant-lists.ts';
import { uncountedCalls } from './proposals/call-limits.ts';
import { unreachedLimit } from './proposals/unreached-limit.ts';
import type { ScenarioRunner } from './scenario-runner.ts';

const oneUser = text(
  'All requests came from one user, so a lock on that user can hide a race between different users. To test that, add a scenario whose requests have the credentials of two users.',
  '所有请求都来自同一个用户，因此针对该用户的锁可能掩盖不同用户之间的竞争。如需测试，请添加一个场景，让其中的请求分别使用两个用户的凭据。',
);

export async function notesOnPass(runner: ScenarioRunner): Promise<Text[]> {
  const { scenario: name, deployment, effects } = runner;
  const { together, noRows, proposed, opaqueChecks } = deployment.scenario(name);
  const queries = [noRows, proposed?.noRows].flatMap((one) => Object.values(one ?? {}));
  const unread = opaqueChecks > 0 || hasSerial(deployment.scenario(name)) ? [] : effects.unreadTables(queries);
  const names = formatList(unread);
  const calls = uncountedCalls(runner).map(({ route, service }) => `${route} to ${service}`);
  const list = formatList(calls);
  const hasTwoUsers = Object.values(deployment.config.scenarios).some((one) => new Set(usersOf(one.together)).size > 1);
  return [
    unread.length > 0 && text(`No query checks the changes to ${names.en}.`, `没有查询检查 ${names['zh-cn']} 的改动。`),
    calls.length > 0 && text(`No invariant counts ${list.en}.`, `没有不变量统计 ${list['zh-cn']}。`),
    hasOneUser(together) && !hasTwoUsers && !deployment.scenario(name).proposesSerial && oneUser,
    await unreachedLimit(runner),
  ].flatMap((note) => note || []);
}

/** These can explain a failure too. */
export function notesOnSandbox({ app, serverUse, guard }: AppSandbox): Text[] {
  const hasNoServer = (name: string): boolean => app.servers.length === 0 || serverUse.unconnected.includes(name);
  const notReset = Object.values(app.config.services)
    .filter(({ name, start, url, helper, reset }) => !reset && (url || helper || (start && hasNoServer(name))))
    .map(({ name }) =>
      text(
        `${name} has no "reset", so any state that it keeps may have affected later runs.`,
        `${name} 没有设置 "reset"，如果它保存了状态，可能会影响之后的运行。`,
      ),
    );
  const unfenced = formatList(app.config.unfenced);
  return [
    serverUse.refusedLogin,
    ...notReset,
    guard.hasGaps && text(`Nothing kept ${unfenced.en} in the sandbox.`, `${unfenced['zh-cn']} 没有被限制在沙箱之内。`),
  ].flatMap((note) => note || []);
}

const userName =
  /(?<!fetch-)user(?!-agent)|member|customer|account|buyer|owner|player|caller|guest|login|\buid|openid|email|phone|^cookie$/i;
/** Matches a name and its value in a path, a query, a form or JSON. */
const field = /([\w-]+)(?=(?:=|\/|": ?"?)(\$\{.+?\}|[^\s"&,/?{}[]+))/g;

export function hasOneUser(together: readonly HttpRequest[]): boolean {
  const users = usersOf(together);
  return users.length > 1 && users.every((one) => one !== '' && one === users[0]);
}

/** The headers decide if they identify anyone. Otherwise, the fields of the paths and the bodies do. */
function usersOf(together: readonly HttpRequest[]): string[] {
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
  return inHeaders.some(Boolean) ? inHeaders : inFields;
}
