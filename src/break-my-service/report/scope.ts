/** States what a search without a failure covered, and what it did not. */

import { serverErrorCodes, serverErrorName, serverErrors } from '../../common/protocol/server-errors.ts';
import { serverName } from '../../common/protocol/server-kinds.ts';
import { type Text, text } from '../../common/protocol/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import { serialResponses } from '../search/baseline.ts';
import type { CaseMap } from '../search/case-map.ts';
import type { ScenarioRunner } from '../search/scenario-runner.ts';
import type { App } from '../service-file/read.ts';

const serverErrorsOff = text(
  'Server errors, such as deadlocks, were not injected. To test them, list "server-error" in "faults".',
  '没有注入死锁等服务器错误。如需测试，请在 "faults" 中列出 "server-error"。',
);
const errorHeadings = {
  tested: text('Server errors tested', '已测试的服务器错误'),
  missed: text('Server errors not tested', '未测试的服务器错误'),
  impossible: text('Server errors with no injection point', '没有注入点的服务器错误'),
};

export function scopeOf({ baseline, deployment }: ScenarioRunner, map: CaseMap): Text[] {
  const { servers, config } = deployment.sandbox.app;
  const tested = new Set(map.withOutcome('holds').map(({ faults }) => faults[0]?.server));
  const [faulted, spared] = [true, false].map((is) =>
    servers.filter((kind) => tested.has(kind) === is).map(serverName),
  );
  const responses = serialResponses(baseline.runs);
  const lines = [text(`Serial responses: ${responses}`, `串行运行的响应：${responses}`)];
  if (faulted?.length) {
    const names = formatList(faulted);
    lines.push(
      text(
        `Only commands to ${names.en} received faults. Outgoing HTTP calls and all other connections received none.`,
        `只有发往 ${names['zh-cn']} 的命令被注入了故障。对外的 HTTP 调用和其他连接都没有被注入故障。`,
      ),
    );
  }
  if (spared?.length) {
    const names = formatList(spared);
    lines.push(text(`Connections to ${names.en} received no faults.`, `与 ${names['zh-cn']} 的连接没有被注入故障。`));
  }
  if (config.ignore?.length) {
    const names = formatList(config.ignore);
    lines.push(
      text(
        `Commands on ${names.en} received no faults, because of "ignore".`,
        `由于设置了 "ignore"，针对 ${names['zh-cn']} 的命令没有被注入故障。`,
      ),
    );
  }
  return [...lines, ...serverErrorScope(deployment.sandbox.app, map)];
}

function serverErrorScope({ servers, config }: App, map: CaseMap): Text[] {
  if (!config.faults?.includes('server-error')) return [serverErrorsOff];
  const planned = new Set(map.singles('server-error').map(({ faults }) => faults[0]?.error));
  const tested = new Set(map.withOutcome('holds').map(({ faults }) => faults[0]?.error));
  const codes = serverErrorCodes.filter((code) => servers.some((kind) => kind === serverErrors[code].server));
  if (planned.size === 0) return [text('Server errors had no injection point.', '服务器报错没有可用的注入点。')];
  const groups = Map.groupBy(codes, (code) =>
    tested.has(code) ? 'tested' : planned.has(code) ? 'missed' : 'impossible',
  );
  return Array.from(groups, ([group, members]) => {
    const names = members.map(serverErrorName);
    const [en, zh] = [names.map((name) => name.en).join(', '), names.map((name) => name['zh-cn']).join('、')];
    return text(`${errorHeadings[group].en}: ${en}.`, `${errorHeadings[group]['zh-cn']}：${zh}。`);
  });
}
