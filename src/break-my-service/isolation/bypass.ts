/** Describes a way in which the user's programs can reach a server outside the sandbox, and how to close it. */

import { hostAndPort } from '../../common/inspector/server-url.ts';
import { protocolOf, serverName } from '../../common/servers/server-kinds.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { connectionVariables } from '../../inspector/sandbox/environment-variables.ts';
import type { App } from '../service-file/read.ts';
import type { ServerAddress } from '../service-file/server-addresses.ts';

export interface OutsideServer extends ServerAddress {
  /** The setting that names the server. */
  readonly setting?: string | undefined;
  /** The setting's `file:line`. It is undefined for an inherited variable. */
  readonly place?: string | undefined;
}

/** Returns a phrase such as 'Redis at localhost:6379'. */
export function describeServer(server: ServerAddress): Text {
  const [name, address] = [server.kind && serverName(server.kind), hostAndPort(server)];
  return text(`${name ?? 'a database'} at ${address}`, `位于 ${address} 的${name ? ` ${name} 服务器` : '数据库'}`);
}

/** Returns a phrase such as 'REDIS_URL in .env:1', if the server's setting is known. */
export function describeSetting({ setting, place }: OutsideServer): Text | undefined {
  if (setting === undefined) return undefined;
  return place
    ? text(`${setting} in ${place}`, `${place} 中的 ${setting}`)
    : text(`the inherited variable ${setting}`, `继承的环境变量 ${setting}`);
}

export function howToAllow(server: ServerAddress): Text {
  const field = `"outside": ["${hostAndPort(server)}"]`;
  return text(
    `If the test may change that server's data, add ${field}.`,
    `如果允许测试改动该服务器的数据，请添加 ${field}。`,
  );
}

/** @param variable the environment variable that takes precedence over the server's setting */
export function howToRedirect({ servers }: App, server: OutsideServer, variable?: string): Text {
  const { kind } = server;
  const isOmitted = kind && !servers.some((own) => protocolOf(own) === protocolOf(kind));
  const isStandard = isOmitted && variable && variable in connectionVariables(new Map([[kind, server]]));
  const name = variable ? text(variable, ` ${variable} `) : text('the name that the program reads', '程序读取的变量名');
  const list = text(`Add "${kind}" to "servers".`, `请把 "${kind}" 添加到 "servers"。`);
  const pass = text(
    `Pass the sandbox address in "env", under ${name.en}.`,
    `请在 "env" 中用${name['zh-cn']}传入沙箱地址。`,
  );
  return joinSentences([...(isOmitted ? [list] : []), ...(isStandard ? [] : [pass]), howToAllow(server)]);
}
