/** Finds the mistakes in a service file that its schema cannot express. */
import type { JsonPath } from '../../../common/history/json-position.ts';
import { type SandboxKind, sandboxKinds } from '../../../common/protocol/inspector/records.ts';
import { text } from '../../../common/text/text.ts';
import type { JsonSource } from './app-file-error.ts';
import { callProblems, headerProblems } from './call-consistency.ts';
import { databaseProblems } from './database-consistency.ts';
import { parseExact } from './exact-json.ts';
import type { Problem } from './problem.ts';
import {
  type AppFile,
  type AppRequest,
  type AppScenario,
  type CommandLine,
  maxSerial,
  maxTogether,
  type OutcomeRule,
  type ScenarioStep,
  type WrittenFile,
} from './schema.ts';
import { isForbidden, serversIn } from './server-addresses.ts';
import { serviceProblems, urlProblems } from './service-consistency.ts';
import type { ServiceConfig } from './service-schema.ts';
import { addressVariables, resetRequest, servicesOf, workersOf } from './services.ts';
import { isSelector, parseDuration, patterns, shellSyntaxIn, splitCommand } from './syntax.ts';
import { withUsers } from './users.ts';
import {
  countVariable,
  expand,
  inheritedName,
  inheritedValue,
  secretsFile,
  serverProperties,
  stringsIn,
  variablesIn,
} from './variables.ts';

const processVariables = [
  'port',
  ...sandboxKinds.flatMap((kind) => serverProperties.map((name) => `${kind}.${name}`)),
  'rabbitmq.vhost',
  'jdk.home',
];
const sandboxAddress = /\.(?:url|jdbcUrl|port|hosts)$/;
const reference = (name: string): string => `\${${name}}`;

/** Parses a valid file. Only values that are sent or compared as text can be long integers. */
export const writtenFile = ({ json }: JsonSource): AppFile => withUsers(parseExact(json) as WrittenFile);

/** Returns the servers that the file lists or refers to. SQL without a database implies Postgres. */
export function serversOf(config: AppFile): SandboxKind[] {
  const referenced = [...stringsIn(config, [])].flatMap(([value]) =>
    variablesIn(value).map((name) => /^(\w+)\./.exec(name)?.[1]),
  );
  const scenarios = Object.values(config.scenarios);
  const services = Object.values(config.services ?? {});
  const steps = [
    ...[config, ...services].flatMap(({ prepare = [] }) => prepare),
    ...scenarios.flatMap(({ before = [], after = [] }) => [...before, ...after]),
  ];
  const sql = [
    ...steps.filter((step) => 'sql' in step),
    ...scenarios.flatMap(({ noRows, proposed }) => Object.values({ ...proposed?.noRows, ...noRows })),
  ];
  const databases = sql.map((one) => (typeof one === 'string' ? undefined : one.server));
  const named = new Set([...(config.servers ?? []), ...(config.lazy ?? []), ...referenced, ...databases]);
  const hasSql = sql.length > 0 || services.some(({ database }) => database);
  if (hasSql && !named.has('mysql') && !named.has('mariadb')) named.add('postgres');
  if (steps.some((step) => 'redis' in step)) named.add('redis');
  // The variables then refer to the user's own entry.
  if (config.services?.['rabbitmq']) named.delete('rabbitmq');
  return sandboxKinds.filter((kind) => named.has(kind));
}

export function* problemsIn(config: AppFile): Generator<Problem, undefined> {
  const addresses = addressVariables(config);
  yield* serviceProblems(config);
  yield* callProblems(config);
  yield* databaseProblems(config);
  yield* processProblems(config, [], addresses);
  for (const [i, { start }] of workersOf(config).entries()) yield* commandProblems(start, ['workers', i], addresses);
  for (const [name, service] of servicesOf(config)) {
    const [path, request] = [['services', name], resetRequest(service)];
    yield* processProblems(service, path, addresses);
    yield* unknownVariables({ url: service.url, reset: request }, path, []);
    if (service.reset && !request) yield* commandProblems(service.reset, [...path, 'reset'], addresses);
  }
  yield* outsideAddresses(config);
  for (const field of ['settle', 'startTimeout', 'requestTimeout'] as const) {
    if (parseDuration(config[field] ?? '1s') > 3600e3)
      yield [[field], text(`"${field}" must be at most 1h`, `"${field}" 不能超过 1h`)];
  }
  for (const [i, duration] of (config.skipTime ?? []).entries()) {
    const ms = parseDuration(duration);
    if (ms < 1 || ms > parseDuration('3650d'))
      yield [['skipTime', i], text('a time skip must be from 1ms to 3650d', '跳过的时长应在 1ms 到 3650d 之间')];
  }
  if (config.outcome) yield* outcomeProblems(config.outcome);
  for (const [name, scenario] of Object.entries(config.scenarios))
    yield* scenarioProblems(scenario, ['scenarios', name], addresses);
  if (serversOf(config).length > 0 || servicesOf(config).some(([, { helper }]) => !helper)) return;
  yield [
    ['env'],
    text('the file does not say which servers the service uses', '文件没有说明服务使用哪些服务器'),
    text(
      `Use a variable such as ${reference('postgres.url')} in "env", or list the servers in "servers".`,
      `请在 "env" 中使用 ${reference('postgres.url')} 等变量，或在 "servers" 中列出服务器。`,
    ),
  ];
}

/** Finds the mistakes that depend on the environment. They are checked only when a session starts. */
export function* environmentProblems(source: JsonSource): Generator<Problem, undefined> {
  const config = writtenFile(source);
  for (const [template, path] of stringsIn(config, [])) {
    const name = variablesIn(template)
      .map(inheritedName)
      .find((one) => one && inheritedValue(one) === undefined);
    if (!name) continue;
    yield [
      path,
      text(`the environment variable ${name} is not set`, `没有设置环境变量 ${name}`),
      text(
        `Set it before you run dlab or start the editor, or add { "${name}": "…" } to ${secretsFile}, beside the service file or its .distributed-lab folder.`,
        `请在运行 dlab 或启动编辑器之前设置它，或把 { "${name}": "…" } 写入 ${secretsFile}（与服务文件或其所在的 .distributed-lab 文件夹同级）。`,
      ),
    ];
  }
  for (const [name, { url }] of servicesOf(config)) if (url) yield* urlProblems(config, name, expand(url, {}));
  yield* outsideAddresses(config, (word) => expand(word, {}));
}

function* processProblems(
  { start, prepare = [], env }: Pick<ServiceConfig, 'start' | 'prepare' | 'env'>,
  path: JsonPath,
  addresses: readonly string[],
): Generator<Problem> {
  if (start) yield* commandProblems(start, [...path, 'start'], addresses);
  for (const [i, step] of prepare.entries()) {
    if ('run' in step) yield* commandProblems(step.run, [...path, 'prepare', i, 'run'], addresses);
    if ('build' in step) yield* commandProblems(step.build, [...path, 'prepare', i, 'build'], addresses);
    if ('redis' in step) yield* redisProblems(step.redis, [...path, 'prepare', i, 'redis'], []);
  }
  yield* unknownVariables(env, [...path, 'env'], [...addresses, ...processVariables]);
}

function* outcomeProblems(rule: OutcomeRule): Generator<Problem> {
  const next = text(
    'Write a rule such as { "success": { "$.code": 0 } } or { "success": { "$.errors": null } }.',
    '请写成 { "success": { "$.code": 0 } } 或 { "success": { "$.errors": null } } 这样的规则。',
  );
  for (const [field, values = {}] of Object.entries(rule)) {
    if (Object.keys(values).length === 0)
      yield [['outcome', field], text(`"${field}" must not be empty`, `"${field}" 不能为空`), next];
    for (const key of Object.keys(values).filter((one) => !one.startsWith('$') || !patterns.selector.test(one)))
      yield [
        ['outcome', field, key],
        text(`"${key}" is not a selector for the body`, `"${key}" 不是响应体的选择器`),
        next,
      ];
  }
}

function* scenarioProblems(
  { before = [], together, after = [], noRows, calls, serial, proposed, commands = {} }: AppScenario,
  path: JsonPath,
  addresses: readonly string[],
): Generator<Problem> {
  const known = ['port', 'run'];
  for (const [i, step] of before.entries())
    if (!('sql' in step)) yield* stepProblems(step, [...path, 'before', i], known, addresses);
  let total = 0;
  for (const [i, request] of together.entries()) {
    const at = [...path, 'together', i];
    total += request.times ?? 1;
    if (total > maxTogether)
      yield [
        at,
        text(`"together" can have at most ${maxTogether} requests`, `"together" 最多只能有 ${maxTogether} 个请求`),
      ];
    yield* requestProblems(request, at, known);
    for (const field of ['save', 'expect', 'perInstance', 'service'].filter((one) => one in request))
      yield [
        [...at, field],
        text(`"${field}" is allowed only in "before" and "after"`, `"${field}" 只能用于 "before" 和 "after"`),
      ];
  }
  if (total > maxSerial && Object.keys({ ...serial, ...proposed?.serial }).length > 0)
    yield [
      [...path, 'together'],
      text(`"serial" allows at most ${maxSerial} requests`, `"serial" 最多支持 ${maxSerial} 个请求`),
      text('Send fewer requests, or use another kind of invariant.', '请减少请求，或改用其他类型的不变量。'),
    ];
  const used = [...stringsIn([after, noRows, proposed, commands], [])].flatMap(([value]) => variablesIn(value));
  known.push('count.2xx', ...used.filter((name) => countVariable.test(name) || name.startsWith('calls.')));
  for (const [i, step] of after.entries()) yield* stepProblems(step, [...path, 'after', i], known, addresses);
  yield* unknownVariables(
    { noRows, calls, proposed: { noRows: proposed?.noRows, calls: proposed?.calls } },
    path,
    known,
  );
  for (const [name, command] of Object.entries(commands))
    yield* commandProblems(command, [...path, 'commands', name], [...known, ...addresses]);
}

/** Adds the variables that the step saves to `known`. */
function* stepProblems(
  step: ScenarioStep,
  path: JsonPath,
  known: string[],
  addresses: readonly string[],
): Generator<Problem> {
  const usable = [...known, ...addresses];
  const { save = {}, expect = {} } = step;
  if ('send' in step) yield* requestProblems(step, path, usable);
  else if ('run' in step) yield* commandProblems(step.run, [...path, 'run'], usable);
  else yield* redisProblems(step.redis, [...path, 'redis'], usable);
  yield* unknownVariables({ expect }, path, known);
  if ('times' in step)
    yield [[...path, 'times'], text('"times" is allowed only in "together"', '"times" 只能用于 "together"')];
  const selectors = [
    ...Object.entries(save).map(([name, selector]) => ({ selector, field: ['save', name] })),
    ...Object.keys(expect).map((selector) => ({ selector, field: ['expect', selector] })),
  ];
  for (const { selector, field } of selectors) {
    if (isSelector(selector) && ('send' in step || /^(\$|regex:)/.test(selector))) continue;
    yield [
      [...path, ...field],
      text(`"${selector}" is not a valid selector for this step`, `"${selector}" 不是这一步可用的选择器`),
      text(
        'Use "$", a path such as "$.user.id", or "regex:" and a regular expression. A request also accepts "status", "header:Name" and "cookie:name".',
        '请使用 "$"、"$.user.id" 这样的路径，或 "regex:" 加正则表达式。请求还可以使用 "status"、"header:Name" 和 "cookie:name"。',
      ),
    ];
  }
  known.push(...Object.keys(save));
}

/** Splitting would silently remove the quotes from an unquoted JSON value. */
function* redisProblems(command: CommandLine, path: JsonPath, known: readonly string[]): Generator<Problem> {
  if (typeof command === 'string' && !/^\s*(?:(?:"[^"]*"|'[^']*'|[^\s"']+)(?:\s+|$))+$/.test(command)) {
    yield [
      path,
      text('the Redis command has a quote inside an argument', 'Redis 命令的参数中含有引号'),
      text(
        'Write the command as an array, such as ["SET", "key", "value"].',
        '请把命令写成数组，例如 ["SET", "key", "value"]。',
      ),
    ];
  }
  yield* unknownVariables(command, path, known);
}

function* requestProblems(request: AppRequest, path: JsonPath, known: readonly string[]): Generator<Problem> {
  yield* unknownVariables(request, path, known);
  const [, second] = ['json', 'form', 'body'].filter((field) => field in request);
  if (second)
    yield [
      [...path, second],
      text('a request can have only one of "json", "form" and "body"', '请求只能包含 "json"、"form" 和 "body" 之一'),
    ];
  yield* headerProblems(request.headers, path);
}

function* commandProblems(command: CommandLine, path: JsonPath, known: readonly string[] = []): Generator<Problem> {
  const syntax = typeof command === 'string' ? shellSyntaxIn(command) : undefined;
  if (syntax === '"' || syntax === "'")
    yield [path, text(`the command has an unmatched ${syntax}`, `命令中的 ${syntax} 没有配对`)];
  if (syntax) {
    yield [
      path,
      text(
        `the command contains ${syntax}, but commands run without a shell`,
        `命令中含有 ${syntax}，但命令不经过 shell 运行`,
      ),
      text(
        'Set variables in "env", use separate "prepare" steps, or run a script.',
        '请在 "env" 中设置变量、拆分为多个 "prepare" 步骤，或改为运行脚本。',
      ),
    ];
  }
  if (!splitCommand(command)[0]) yield [path, text('the command is empty', '命令为空')];
  yield* unknownVariables(command, path, [...known, ...processVariables]);
}

/** Rejects a fixed server address before a migration can change that server's data. */
function* outsideAddresses(config: AppFile, resolve: (word: string) => string = String): Generator<Problem> {
  const { start, workers, prepare, env, scenarios, outside } = config;
  const services = Object.fromEntries(servicesOf(config).map(([name, one]) => [name, { ...one, routes: undefined }]));
  const scripts = (steps: AppScenario['before']): unknown => steps?.map((step) => 'run' in step && { run: step.run });
  const checks = Object.fromEntries(
    Object.entries(scenarios).map(([name, { commands, before, after }]) => [
      name,
      { commands, before: scripts(before), after: scripts(after) },
    ]),
  );
  const [, path] =
    [...stringsIn({ start, workers, prepare, env, services, scenarios: checks }, [])].find(([value, at]) =>
      (at.at(-2) === 'env' ? [value] : value.split(/\s+/)).some(
        (word) =>
          !variablesIn(word).some((name) => sandboxAddress.test(name)) &&
          serversIn(resolve(word)).some((server) => isForbidden(server, outside, serversOf(config))),
      ),
    ) ?? [];
  if (!path) return;
  yield [
    path,
    text(
      'this address does not connect through the sandbox, so the test could change real data',
      '这个地址不经过沙箱，测试可能会改动真实数据',
    ),
    text(
      `Replace it with a variable such as ${reference('postgres.url')} or ${reference('redis.url')}. If the test may change that server's data, list the server in "outside".`,
      `请改用 ${reference('postgres.url')} 或 ${reference('redis.url')} 等变量。如果允许测试改动该服务器的数据，请把它写入 "outside"。`,
    ),
  ];
}

function* unknownVariables(value: unknown, at: JsonPath, known: readonly string[]): Generator<Problem> {
  for (const [template, path] of stringsIn(value, at)) {
    const name = variablesIn(template).find((one) => !known.includes(one) && !inheritedName(one));
    if (name === undefined) continue;
    const related = known.filter((one) => one.startsWith(`${name.split('.')[0]}.`));
    const choices = [
      ...new Set(related.length > 0 ? related : known.filter((one) => /^[^.]*$|\.(url|2xx)$/.test(one))),
      ...(related.length > 0 ? [] : ['env:NAME']),
    ].map(reference);
    yield [
      path,
      text(`the variable ${reference(name)} is not defined here`, `此处没有定义变量 ${reference(name)}`),
      text(`The available variables include ${choices.join(', ')}.`, `可用的变量包括 ${choices.join('、')}。`),
    ];
  }
}
