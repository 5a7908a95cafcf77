/** Verifies that the service uses the sandbox's servers. This is the only protection against an unfenced program. */

import { until } from '../../../common/platform/timeouts.ts';
import type { SandboxKind } from '../../../common/protocol/inspector/records.ts';
import { serverName } from '../../../common/servers/server-kinds.ts';
import { errorMessage, HumanError } from '../../../common/text/errors.ts';
import { formatList } from '../../../common/text/formatting.ts';
import { joinSentences, type Text, text } from '../../../common/text/text.ts';
import { serviceOf } from '../../setup/service-file/config.ts';
import { editJsonFile } from '../../setup/service-file/edit.ts';
import type { AppSandbox } from '../sandbox.ts';
import { describeResponse, type HttpResponse } from '../traffic/response.ts';
import { explainRejection } from '../traffic/server-errors.ts';
import type { ServiceProcess } from './service-process.ts';

/** How long a ready service may take to open its connections, in milliseconds. */
const graceMs = 3000;

const namesOf = (servers: readonly SandboxKind[]): Text => formatList(servers.map(serverName));

function unreached(servers: readonly SandboxKind[], processes: readonly ServiceProcess[]): SandboxKind[] {
  return servers.filter((kind) => !processes.some(({ gateway }) => gateway.reached.has(kind)));
}

interface Unconnected {
  /** Undefined for the main service. */
  readonly name: string | undefined;
  /** The servers that the file gives the service. Without any, it may simply have no database. */
  readonly expected: readonly SandboxKind[];
}

/** Returns the services that have connected to no server. A worker's connections say nothing about an instance. */
function unconnected({ app }: AppSandbox, processes: readonly ServiceProcess[]): Unconnected[] {
  if (app.servers.length === 0) return [];
  const isSilent = ({ gateway }: ServiceProcess): boolean => gateway.reached.size === 0;
  const named = processes.filter(({ service, isCopy }) => service && !isCopy);
  const silent = named.filter(isSilent).map(({ name }) => ({ name, expected: serviceOf(app.config, name).servers }));
  if (!processes.every((one) => one.worker || one.service || isSilent(one))) return silent;
  const isPrepared = app.config.prepare.some((step) => 'sql' in step || 'run' in step);
  const hasOwnData = isPrepared && named.every((one) => one.service?.database || isSilent(one));
  const expected = app.servers.filter((kind) => named.length === 0 || (hasOwnData && kind === app.config.sqlServer));
  return [{ name: undefined, expected }, ...silent];
}

/**
 * @throws HumanError 'app-not-connected' if a program is unfenced, unless the service has connected to every server that
 * is not `lazy`, or the user confirms that the others are lazy too.
 */
export async function requireConnections(sandbox: AppSandbox, processes: readonly ServiceProcess[]): Promise<void> {
  const { app, signal, guard } = sandbox;
  if (!guard.hasGaps) return;
  const required = app.servers.filter((kind) => !app.config.lazy.includes(kind));
  const silent = (): Unconnected | undefined =>
    unconnected(sandbox, processes).find(
      ({ expected }) => expected.length > 0 && expected.every((kind) => required.includes(kind)),
    );
  const missing = (): readonly SandboxKind[] => silent()?.expected ?? unreached(required, processes);
  await until(() => missing().length === 0, { pause: 20, limit: graceMs, signal });
  const servers = missing();
  if (servers.length === 0) return;
  const name = silent()?.name;
  const who = name ? text(`The service ${name}`, `服务 ${name} `) : text('The service', '服务');
  if (await confirmLazy(sandbox, servers, who)) return requireConnections(sandbox, processes);
  const names = namesOf(servers);
  const lazy = `"lazy": ${JSON.stringify([...app.config.lazy, ...servers])}`;
  throw new HumanError(
    'app-not-connected',
    text(
      `${who.en} did not connect to ${names.en} through the sandbox, so it may be using a real server. No scenario request was sent.`,
      `${who['zh-cn']}没有通过沙箱连接 ${names['zh-cn']}，可能正在使用真实的服务器。尚未发送任何场景请求。`,
    ),
    text(
      `If the service connects on first use, as Spring Boot does, run dlab again with --lazy, or add ${lazy} to the file. Otherwise, pass the sandbox address in "env", under the name that the service reads.`,
      `如果服务在首次使用时才连接（Spring Boot 就是如此），请加上 --lazy 重新运行 dlab，或在文件中添加 ${lazy}。否则，请在 "env" 中用服务读取的变量名传入沙箱地址。`,
    ),
  );
}

async function confirmLazy(sandbox: AppSandbox, servers: readonly SandboxKind[], who: Text): Promise<boolean> {
  const { app, confirm, signal, log } = sandbox;
  const names = namesOf(servers);
  const question = text(
    `${who.en} has not connected to ${names.en} yet. Send the requests anyway?`,
    `${who['zh-cn']}尚未连接 ${names['zh-cn']}。仍要发送请求吗？`,
  );
  const detail = joinSentences([
    text(
      'This is normal for a service that connects on first use. Continue if it takes its addresses from the environment or the service file.',
      '对于首次使用时才连接的服务，这是正常现象。如果服务从环境变量或服务文件获取地址，就可以继续。',
    ),
    text(
      'If a program in "unfenced" ignores the sandbox addresses, the test can change real data.',
      '如果 "unfenced" 中的程序没有使用沙箱地址，测试可能会改动真实数据。',
    ),
    text(`Continuing adds "lazy" to ${app.file}.`, `继续后会在 ${app.file} 中添加 "lazy"。`),
  ]);
  const isConfirmed = await confirm?.(question, detail, signal);
  signal.throwIfAborted();
  if (!isConfirmed) return false;
  app.config.lazy = [...app.config.lazy, ...servers];
  // The field goes last, so that later messages still name the right lines.
  await editJsonFile(app.path, [{ path: ['lazy'], value: app.config.lazy }]).catch((error) => log(errorMessage(error)));
  return true;
}

/**
 * Checks a serial run. It may leave a server unused, but a service that has servers must use one of them.
 * @throws HumanError 'app-not-connected' otherwise, or if the traffic could not be decoded.
 */
export function requireTraffic(
  sandbox: AppSandbox,
  processes: readonly ServiceProcess[],
  responses: readonly (HttpResponse | undefined)[] = [],
): void {
  const { app, serverUse: use, directory } = sandbox;
  const refused = processes.find(({ gateway }) => gateway.errors.login)?.gateway.errors.login;
  use.refusedLogin = refused && explainRejection(refused);
  if (use.unused?.length === 0 && use.unconnected.length === 0) return;
  requireReadable(processes);
  const silent = unconnected(sandbox, processes).filter(({ name }) => !use.unused || use.unconnected.includes(name));
  use.unconnected = silent.map(({ name }) => name);
  use.unused = unreached(use.unused ?? app.servers, processes);
  const suspect = silent.find(
    ({ name, expected }) => expected.length > 0 && (!name || directory.started.get(name)?.wasCalled),
  );
  if (!suspect) return;
  const who = suspect.name
    ? text(`The calls to ${suspect.name}`, `对 ${suspect.name} 的调用`)
    : text('The requests', '这些请求');
  const names = namesOf(suspect.expected);
  throw new HumanError(
    'app-not-connected',
    text(
      `${who.en} did not connect to ${names.en} through the sandbox. No further request was sent.`,
      `${who['zh-cn']}没有通过沙箱连接 ${names['zh-cn']}。之后没有再发送请求。`,
    ),
    joinSentences([
      ...responseAdvice(responses),
      text(
        `Otherwise, check "env", and start with a scenario that uses ${names.en}.`,
        `否则，请检查 "env"，并先运行会用到 ${names['zh-cn']} 的场景。`,
      ),
    ]),
  );
}

function responseAdvice(responses: readonly (HttpResponse | undefined)[]): Text[] {
  const first = responses.find((one) => one !== undefined);
  const shown = first && describeResponse(first);
  return [
    ...(shown ? [text(`The first response was ${shown}.`, `第一个响应是 ${shown}。`)] : []),
    text(
      'If the service rejected the request, correct it or add a login step to "before".',
      '如果服务拒绝了请求，请修正请求，或在 "before" 中添加登录步骤。',
    ),
  ];
}

function requireReadable(processes: readonly ServiceProcess[]): void {
  const [unreadable] = processes.flatMap(({ gateway }) => gateway.unreadable ?? []).map(serverName);
  if (!unreadable) return;
  throw new HumanError(
    'app-not-connected',
    text(
      `The traffic between the service and ${unreadable} cannot be decoded.`,
      `无法解析服务与 ${unreadable} 之间的流量。`,
    ),
    text('Turn off TLS and compression for this connection.', '请为这个连接关闭 TLS 和压缩。'),
  );
}
