/** Verifies that the service uses the sandbox, because a test could otherwise change real data. */
import { setTimeout as delay } from 'node:timers/promises';
import { HumanError } from '../../common/protocol/errors.ts';
import type { InspectedKind } from '../../common/protocol/inspector/records.ts';
import { serverName } from '../../common/protocol/server-kinds.ts';
import { text } from '../../common/protocol/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import type { HttpResponse } from './http.ts';
import type { AppSandbox } from './sandbox.ts';
import type { ServiceProcess } from './service-process.ts';

/** How long a ready service may take to open its connections, in milliseconds. */
const graceMs = 3000;

function unreached(servers: readonly InspectedKind[], processes: readonly ServiceProcess[]): InspectedKind[] {
  return servers.filter((kind) => !processes.some(({ gateway }) => gateway.reached.has(kind)));
}

/** @throws HumanError 'app-not-connected' unless the service has connected to every server that is not `lazy`. */
export async function requireConnections(
  { app, signal }: AppSandbox,
  processes: readonly ServiceProcess[],
): Promise<void> {
  const required = app.servers.filter((kind) => !app.config.lazy?.includes(kind));
  // A worker's connections say nothing about an instance that has none.
  const isIsolated = (): boolean =>
    !app.config.lazy?.length && processes.some(({ gateway }) => gateway.reached.size === 0);
  const missing = (): InspectedKind[] => (isIsolated() ? required : unreached(required, processes));
  const deadline = performance.now() + graceMs;
  while (missing().length > 0 && performance.now() < deadline && !signal.aborted) await delay(20);
  signal.throwIfAborted();
  if (missing().length === 0) return;
  const names = formatList(missing().map(serverName));
  const lazy = `"lazy": ${JSON.stringify(missing())}`;
  throw new HumanError(
    'app-not-connected',
    text(
      `The service did not connect to ${names.en} through the sandbox, so it may be using a real server. No scenario request was sent.`,
      `服务没有通过沙箱连接 ${names['zh-cn']}，可能正在使用真实的服务器。尚未发送任何场景请求。`,
    ),
    text(
      `Pass the sandbox address in "env", under the name that the service reads. If the service connects on first use, add a read-only request that uses the server to "ready", or add ${lazy} if you are sure of the address. Remove any server that the service does not use.`,
      `请在 "env" 中用服务读取的变量名传入沙箱地址。如果服务在首次使用时才连接，请在 "ready" 中添加一个会访问该服务器的只读请求；确信地址无误时，也可以添加 ${lazy}。服务用不到的服务器请从文件中删除。`,
    ),
  );
}

/** @throws HumanError 'app-not-connected' if a run did not use the `lazy` servers, or its traffic could not be decoded. */
export function requireTraffic(
  { app }: AppSandbox,
  processes: readonly ServiceProcess[],
  _responses: readonly (HttpResponse | undefined)[] = [],
): void {
  const [unreadable] = processes.flatMap(({ gateway }) => gateway.unreadable ?? []).map(serverName);
  if (unreadable) {
    throw new HumanError(
      'app-not-connected',
      text(
        `The traffic between the service and ${unreadable} cannot be decoded.`,
        `无法解析服务与 ${unreadable} 之间的流量。`,
      ),
      text('Turn off TLS and compression for this connection.', '请为这个连接关闭 TLS 和压缩。'),
    );
  }
  const [unused] = unreached(app.config.lazy ?? [], processes).map(serverName);
  if (!unused) return;
  throw new HumanError(
    'app-not-connected',
    text(
      `The first run did not connect to ${unused} through the sandbox, so it may have used a real server. No further request was sent.`,
      `第一次运行没有通过沙箱连接 ${unused}，可能使用了真实的服务器。之后没有再发送请求。`,
    ),
    text(
      'Check "env", and start with a scenario that uses every server in "lazy".',
      '请检查 "env"，并先运行会用到 "lazy" 中所有服务器的场景。',
    ),
  );
}
