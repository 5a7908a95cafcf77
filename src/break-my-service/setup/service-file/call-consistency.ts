/** Finds the mistakes in the routes of test doubles, and in the invariants that count their calls. */
import type { JsonPath } from '../../../common/history/json-position.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { callVariablesIn, routesFor } from './call-conditions.ts';
import type { Problem } from './problem.ts';
import { segmentsOf } from './route-patterns.ts';
import type { Route, Routes } from './route-schema.ts';
import type { AppFile } from './schema.ts';
import { type CallFilter, isSelector, parseCallCondition, patterns } from './syntax.ts';
import { inheritedName, stringsIn, variablesIn } from './variables.ts';

export function* callProblems(config: AppFile): Generator<Problem> {
  for (const [service, { routes = {} }] of Object.entries(config.services ?? {}))
    for (const name of Object.keys(routes)) yield* routeProblems(routes, name, ['services', service, 'routes', name]);
  for (const [name, { calls, proposed, noRows, commands, after }] of Object.entries(config.scenarios)) {
    const at = ['scenarios', name];
    for (const [condition, path] of stringsIn({ calls, proposed: { calls: proposed?.calls } }, at))
      yield* filterProblems(config, parseCallCondition(condition), path);
    for (const [template, path] of stringsIn({ noRows, commands, after, proposed }, at)) {
      const variables = callVariablesIn(template);
      for (const [, filter] of variables) yield* filterProblems(config, filter, path);
      if ((template.match(/(?<!\$)\$\{calls\./g)?.length ?? 0) === variables.length) continue;
      const example = `\${calls.POST /charges}`;
      yield [
        path,
        text('the variable that counts calls is not valid', '统计调用次数的变量无效'),
        text(
          `Write it like ${example}, with no query and no other variable inside it.`,
          `请写成 ${example} 的形式，其中不能包含查询参数或其他变量。`,
        ),
      ];
    }
  }
}

function* routeProblems(routes: Routes, name: string, path: JsonPath): Generator<Problem> {
  const route = routes[name] as Route;
  const { headers, json, body, idempotencyKey, list, find, where = {} } = route;
  if (!/^[A-Za-z]+ +\/[^\s?{}]*$/.test(name) || segmentsOf(name).some((one) => one !== '*' && one.includes('*')))
    yield [
      path,
      text(`"${name}" is not a valid route`, `"${name}" 不是有效的路由`),
      text(
        'Write a method and a path without a query, such as "POST /charges/:id/capture" or "GET /files/*".',
        '请写出请求方法和不带查询参数的路径，例如 "POST /charges/:id/capture" 或 "GET /files/*"。',
      ),
    ];
  const shapeOf = (line: string): string =>
    segmentsOf(line)
      .join('/')
      .replace(/\/:[^/]*/g, '/:');
  const first = Object.keys(routes).find((one) => shapeOf(one) === shapeOf(name));
  if (first !== name)
    yield [path, text(`"${name}" matches the same calls as "${first}"`, `"${name}" 与 "${first}" 匹配相同的调用`)];
  for (const [a, b] of [
    ['json', 'body'],
    ['list', 'find'],
  ] as const) {
    if (a in route && b in route)
      yield [[...path, b], text(`a route cannot have both "${a}" and "${b}"`, `路由不能同时包含 "${a}" 和 "${b}"`)];
  }
  const source = list ?? find;
  if (source && !Object.hasOwn(routes, source))
    yield [
      [...path, list ? 'list' : 'find'],
      text(`the test double has no route "${source}"`, `该测试替身没有路由 "${source}"`),
      chooseFrom(Object.keys(routes)),
    ];
  if (route.where && !source)
    yield [[...path, 'where'], text('"where" needs "list" or "find"', '"where" 需要与 "list" 或 "find" 一起使用')];
  yield* headerProblems(headers, path);
  if (typeof idempotencyKey === 'string') yield* selectorProblems(idempotencyKey, name, [...path, 'idempotencyKey']);
  for (const selector of Object.keys(route.unavailableFor ?? {}))
    yield* selectorProblems(selector, name, [...path, 'unavailableFor', selector]);
  for (const selector of Object.keys(where))
    yield* selectorProblems(selector, source ?? name, [...path, 'where', selector]);
  for (const [template, at] of stringsIn({ headers, json, body, where }, path)) {
    const isOwn = (one: string): boolean =>
      at[path.length] !== 'where' && (one === 'id' || (source !== undefined && /^found($|[.[])/.test(one)));
    for (const variable of variablesIn(template).filter((one) => !isOwn(one) && !inheritedName(one)))
      yield* selectorProblems(variable, name, at);
  }
}

export function* headerProblems(headers: Route['headers'], path: JsonPath): Generator<Problem> {
  for (const [name, value] of Object.entries(headers ?? {})) {
    if (/^[\w!#$%&'*+.^`|~-]+$/.test(name) && !/\p{Cc}/u.test(String(value))) continue;
    yield [
      [...path, 'headers', name],
      text(
        `the header "${name}" contains a character that HTTP does not allow`,
        `标头 "${name}" 含有 HTTP 不允许的字符`,
      ),
    ];
  }
}

function* selectorProblems(selector: string, route: string, path: JsonPath): Generator<Problem> {
  const parameter = /^path: *(.+)/.exec(selector)?.[1];
  if (isSelector(selector, patterns.callSelector) && (!parameter || segmentsOf(route).includes(`:${parameter}`)))
    return;
  yield [
    path,
    text(`"${selector}" does not select a part of a call to ${route}`, `"${selector}" 无法从 ${route} 的调用中选出值`),
    text(
      'Use "$.field" for a JSON or form body, "header:Name", "query:name", or "path:name" for a ":name" segment.',
      'JSON 或表单请求体请使用 "$.field"；也可以使用 "header:Name"、"query:name"，或用 "path:name" 表示路径中的 ":name"。',
    ),
  ];
}

function chooseFrom(routes: readonly string[]): Text {
  return text(`Use one of these routes: ${routes.join(', ')}.`, `请使用以下路由之一：${routes.join('、')}。`);
}

/** Another program can ignore a repeated call without showing it, so a count of its calls would raise false alarms. */
const onlyDoubles = text(
  'Only the calls to a service with "routes" can be counted. To check any other service, query its tables in "noRows", or send it a request in "after".',
  '只能统计对带有 "routes" 的服务的调用。如需检查其他服务，请在 "noRows" 中查询它的表，或在 "after" 中向它发送请求。',
);

function* filterProblems(config: AppFile, filter: CallFilter, path: JsonPath): Generator<Problem> {
  const matches = routesFor(config, filter);
  const [first, second] = new Set(matches.map(({ service }) => service));
  const shown = filter.service ? `${filter.route} to ${filter.service}` : filter.route;
  if (!first) {
    const all = Object.entries(config.services ?? {}).flatMap(([service, { routes = {} }]) =>
      Object.keys(routes).map((name) => `${name} to ${service}`),
    );
    const { en, 'zh-cn': zh } = chooseFrom(all);
    yield [
      path,
      text(`"${shown}" matches no route of a built-in test double`, `"${shown}" 与内置测试替身的任何路由都不匹配`),
      all.length > 0 ? text(`${en} ${onlyDoubles.en}`, zh + onlyDoubles['zh-cn']) : onlyDoubles,
    ];
  } else if (second) {
    yield [
      path,
      text(
        `"${shown}" matches routes of both ${first} and ${second}`,
        `"${shown}" 同时匹配 ${first} 和 ${second} 的路由`,
      ),
      text(`Name the test double, as in "${shown} to ${first}".`, `请指明测试替身，例如 "${shown} to ${first}"。`),
    ];
  } else if (matches.every(({ route: { status = 200 } }) => status >= 400)) {
    yield [
      path,
      text(
        `"${shown}" always gets an error status, so no such call can take effect`,
        `"${shown}" 总是得到错误状态码，因此这样的调用不可能生效`,
      ),
    ];
  } else if (/(?<!\$)\{|[^/]\*|\*[^/]/.test(filter.route)) {
    yield [
      path,
      text(
        `a segment of "${shown}" that varies must be ":name" or "*"`,
        `"${shown}" 中可变的路径段必须写作 ":name" 或 "*"`,
      ),
    ];
  }
}
