/** Finds the mistakes in the names, kinds, addresses and references of the entries of `services`. */
import type { JsonPath } from '../../../common/history/json-position.ts';
import { inspectedKinds } from '../../../common/protocol/inspector/records.ts';
import { text } from '../../../common/text/text.ts';
import { selfName } from './config.ts';
import type { Problem } from './problem.ts';
import type { AppFile } from './schema.ts';
import { isForbidden, isLoopback, kindAtPort, parseServiceUrl } from './server-addresses.ts';
import type { ServiceConfig } from './service-schema.ts';
import { dependenciesOf, hasAddress, resetRequest, servicesOf } from './services.ts';
import { parseDuration } from './syntax.ts';
import { variablesIn } from './variables.ts';

/** The names of other processes, servers and variables. */
const reserved = new RegExp(
  `^(?:A|B|worker(?:-\\d+)?|spare|prepare|count|calls|constructor|prototype|${inspectedKinds.join('|')})$`,
);

/** Returns whether a new entry must avoid a name. */
export const isReservedName = (name: string): boolean => reserved.test(name) || ['rabbitmq', selfName].includes(name);

export function* serviceProblems(config: AppFile): Generator<Problem> {
  for (const [name, service] of servicesOf(config)) {
    const path = ['services', name];
    if (!/^\p{L}[\p{L}\d_-]{0,39}$/u.test(name))
      yield [
        path,
        text(`"${name}" is not a valid name for a service`, `"${name}" 不是有效的服务名称`),
        text(
          'Use up to 40 letters, digits, hyphens and underscores, starting with a letter.',
          '名称应以字母开头，由字母、数字、连字符和下划线组成，最多 40 个字符。',
        ),
      ];
    if (reserved.test(name) || [config.servers, config.lazy].flat().some((kind) => kind === name))
      yield [
        path,
        text(
          `the name "${name}" is reserved for a built-in process, server or variable`,
          `名称 "${name}" 已被内置的进程、服务器或变量占用`,
        ),
        text(`Choose another name, such as "${name}-service".`, `请换一个名称，例如 "${name}-service"。`),
      ];
    yield* fieldProblems(service, path);
    if (service.url && variablesIn(service.url).length === 0) yield* urlProblems(config, name, service.url);
    const cycle = cycleFrom(config, [name], new Set())?.join(' → ');
    if (cycle)
      yield [
        path,
        text(
          `these services refer to each other, so none can start first: ${cycle}`,
          `这些服务互相引用，无法确定先启动哪一个：${cycle}`,
        ),
        text(
          'Move a variable that is not needed during startup to the top-level "env", which every service inherits.',
          '请把启动期间用不到的变量移到顶层的 "env"，每个服务都会继承它。',
        ),
      ];
  }
  const names = servicesOf(config).flatMap(([name, service]) => (hasAddress(service) ? name : []));
  for (const [name, path] of targetsOfSteps(config).filter(([one]) => !names.includes(one)))
    yield [
      path,
      text(`"services" has no entry "${name}" with an address`, `"services" 中没有名为 "${name}" 且带地址的条目`),
      text(
        'Correct the name, or remove "service" to send the request to the main service.',
        '请修正名称，或删除 "service"，把请求发给主服务。',
      ),
    ];
}

function targetsOfSteps({ scenarios }: AppFile): [string, JsonPath][] {
  return Object.entries(scenarios).flatMap(([name, scenario]) =>
    (['before', 'after'] as const).flatMap((list) =>
      (scenario[list] ?? []).flatMap((step, i): [string, JsonPath][] =>
        'send' in step && step.service ? [[step.service, ['scenarios', name, list, i, 'service']]] : [],
      ),
    ),
  );
}

function cycleFrom(config: AppFile, trail: readonly string[], seen: Set<string>): string[] | undefined {
  for (const next of dependenciesOf(config, trail.at(-1) ?? '')) {
    if (next === trail[0]) return [...trail, next];
    const cycle = !seen.has(next) && cycleFrom(config, [...trail, next], seen.add(next));
    if (cycle) return cycle;
  }
  return undefined;
}

function* fieldProblems(service: ServiceConfig, path: JsonPath): Generator<Problem> {
  const present = (...fields: string[]): string[] => fields.filter((field) => field in service);
  const [kind, second] = service.helper ? ['helper'] : present('start', 'url', 'routes');
  if (!kind || second)
    yield [
      second ? [...path, second] : path,
      text(
        'a service needs exactly one of "start", "url" and "routes"',
        '服务必须且只能包含 "start"、"url" 和 "routes" 之一',
      ),
      text(
        'Use "start" for your own service, "url" for a running test double, or "routes" for a built-in one. For a broker or registry, add "helper": true.',
        '自己的服务用 "start"，已在运行的测试替身用 "url"，内置的测试替身用 "routes"。消息代理或注册中心请添加 "helper": true。',
      ),
    ];
  const unused: Record<string, string[]> = {
    helper: ['routes', 'host', 'faults', 'gatewayTimeout', 'instances'],
    routes: ['root', 'env', 'ready', 'reset', 'instances'],
    url: ['instances', 'host'],
    start: ['host'],
  };
  for (const field of present(...(unused[kind ?? ''] ?? [])))
    yield [
      [...path, field],
      text(`"${field}" cannot be used with "${kind}"`, `"${field}" 不能与 "${kind}" 同时使用`),
      text('Remove one of them.', '请删除其中之一。'),
    ];
  if (!hasAddress(service) && (service.ready ?? resetRequest(service)))
    yield [
      [...path, service.ready ? 'ready' : 'reset'],
      text('the helper has no address to send this request to', '该辅助程序没有地址，无法发送这个请求'),
      text('Add "url" or "start".', '请添加 "url" 或 "start"。'),
    ];
  if (parseDuration(service.gatewayTimeout ?? '1s') > 3600e3)
    yield [[...path, 'gatewayTimeout'], text('"gatewayTimeout" must be at most 1h', '"gatewayTimeout" 不能超过 1h')];
}

/** Checks a `url` whose variables are expanded. Messages show only its host and port, because the rest may be secret. */
export function* urlProblems(config: AppFile, name: string, written: string): Generator<Problem> {
  const [path, url, service] = [['services', name, 'url'], parseServiceUrl(written), config.services?.[name] ?? {}];
  if (!url) {
    yield [
      path,
      text(`the "url" of ${name} needs a scheme, a host and a port`, `${name} 的 "url" 必须包含协议、主机和端口`),
      text('Use a URL such as http://127.0.0.1:4010.', '请使用 http://127.0.0.1:4010 这样的 URL。'),
    ];
    return;
  }
  if (!isLoopback(url.host))
    yield [
      path,
      text(
        `the "url" of ${name} must be a loopback address, but its host is ${url.host}`,
        `${name} 的 "url" 必须是回环地址，但其主机是 ${url.host}`,
      ),
      text(
        'The test repeats each call many times. Run a test double on localhost, or define one with "routes".',
        '测试会多次重复每个调用。请在 localhost 上运行测试替身，或用 "routes" 定义一个。',
      ),
    ];
  const kind = kindAtPort(url.port);
  if (kind && isForbidden({ ...url, kind }, config.outside, []))
    yield [
      path,
      text(
        `port ${url.port} usually belongs to a database, so the test could change real data`,
        `端口 ${url.port} 通常属于数据库，测试可能会改动真实数据`,
      ),
      text(
        'Use another port. If the test may change that server\'s data, list the server in "outside".',
        '请改用其他端口。如果允许测试改动该服务器的数据，请把它写入 "outside"。',
      ),
    ];
  const getsRequests = service.ready ?? resetRequest(service) ?? targetsOfSteps(config).find(([one]) => one === name);
  if (getsRequests && /^https:/i.test(url.prefix))
    yield [
      path,
      text(
        `the requests in this file cannot be sent to ${name} over HTTPS`,
        `本文件中的请求无法通过 HTTPS 发送给 ${name}`,
      ),
      text(
        'Use an http:// address, or replace the requests with commands.',
        '请使用 http:// 地址，或把这些请求改为命令。',
      ),
    ];
}
