/** States what lay beyond the sandbox in a search, or was left unused in it. */
import { serverName } from '../../common/servers/server-kinds.ts';
import { type Text, text } from '../../common/text/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import type { AppSandbox } from '../system/sandbox.ts';

export function boundaryNotes({ app, serverUse, guard }: AppSandbox): Text[] {
  const services = Object.values(app.config.services);
  const unused = (serverUse.unused ?? [])
    .map(serverName)
    .map((name) =>
      text(
        `The serial runs did not connect to ${name}, so its use was not tested.`,
        `串行运行没有连接 ${name}，因此没有测试对它的使用。`,
      ),
    );
  const helpers = services
    .filter(({ helper }) => helper)
    .map(({ name }) =>
      text(
        `Traffic to the helper ${name} was not decoded and received no faults.`,
        `与辅助程序 ${name} 之间的流量没有解码，也没有注入故障。`,
      ),
    );
  const unconnected = serverUse.unconnected.map((name) =>
    text(
      `${name ?? 'The main service'} used no sandbox server in the serial runs. Any storage of its own received no faults.`,
      `${name ? `${name} ` : '主服务'}在串行运行中没有使用沙箱中的服务器。如果它有自己的存储，该存储没有注入故障。`,
    ),
  );
  const hasNoServer = (name: string): boolean => app.servers.length === 0 || serverUse.unconnected.includes(name);
  const notReset = services
    .filter(({ name, start, url, helper, reset }) => !reset && (url || helper || (start && hasNoServer(name))))
    .map(({ name }) =>
      text(
        `${name} has no "reset", so any state that it keeps may have affected later runs.`,
        `${name} 没有设置 "reset"，如果它保存了状态，可能会影响之后的运行。`,
      ),
    );
  const [outside, unfenced] = [formatList(app.config.outside), formatList(app.config.unfenced)];
  return [
    serverUse.refusedLogin,
    ...unused,
    ...unconnected,
    ...helpers,
    ...notReset,
    app.config.outside.length > 0 &&
      text(`Connections to ${outside.en} received no faults.`, `与 ${outside['zh-cn']} 的连接没有注入故障。`),
    guard.hasGaps && text(`Nothing kept ${unfenced.en} in the sandbox.`, `${unfenced['zh-cn']} 没有被限制在沙箱之内。`),
  ].flatMap((note) => note || []);
}
