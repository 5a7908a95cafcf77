/** States what a search without a failure covered, and what it did not. */

import { errorsOf, serverErrorName } from '../../common/servers/server-errors.ts';
import { serverName } from '../../common/servers/server-kinds.ts';
import { joinTexts, type Text, text } from '../../common/text/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import { messageLimits } from '../messages/message-limits.ts';
import type { CaseMap } from '../search/case-map.ts';
import type { ScenarioRunner } from '../search/scenario-runner.ts';
import { serialResponses } from '../search/serial-responses.ts';
import type { AppSandbox } from '../system/sandbox.ts';
import { caveatsOf } from './caveats.ts';

const serverErrorsOff = text(
  'Server errors, such as deadlocks, were not injected. To test them, list "server-error" in "faults".',
  '没有注入死锁等服务器错误。如需测试，请在 "faults" 中列出 "server-error"。',
);
const unlistedCalls = text(
  'To test calls to another service or a test double, list it in "services".',
  '如需测试对其他服务或测试替身的调用，请把它列入 "services"。',
);
const errorHeadings = {
  tested: text('Server errors tested', '已测试的服务器错误'),
  missed: text('Server errors not tested', '未测试的服务器错误'),
  impossible: text('Server errors with no injection point', '没有注入点的服务器错误'),
};

export function scopeOf(runner: ScenarioRunner, map: CaseMap): Text[] {
  const { baseline, deployment } = runner;
  const { servers, config } = deployment.sandbox.app;
  const tested = new Set(map.withOutcome('holds').map(({ faults }) => faults[0]?.server));
  const [faulted, spared] = [true, false].map((is) =>
    servers.filter((kind) => tested.has(kind) === is).map(serverName),
  );
  const responses = serialResponses(baseline.runs);
  const lines = [text(`Serial responses: ${responses}`, `串行运行的响应：${responses}`), ...caveatsOf(runner)];
  const called = Object.keys(config.services).filter((name) => tested.has(name));
  if (called.length > 0) {
    const names = formatList([...(faulted ?? []), ...called]);
    lines.push(
      text(
        `Only commands and HTTP calls to ${names.en} received faults. HTTPS, gRPC and all other connections received none.`,
        `只有发往 ${names['zh-cn']} 的命令和 HTTP 调用被注入了故障。HTTPS、gRPC 和其他连接都没有被注入故障。`,
      ),
    );
  } else if (faulted?.length) {
    const names = formatList(faulted);
    lines.push(
      text(
        `Only commands to ${names.en} received faults. Outgoing HTTP calls and all other connections received none.`,
        `只有发往 ${names['zh-cn']} 的命令被注入了故障。对外的 HTTP 调用和其他连接都没有被注入故障。`,
      ),
    );
  }
  if (!config.written.has('services') && deployment.sandbox.guard.mayCallOut) lines.push(unlistedCalls);
  if (spared?.length) {
    const names = formatList(spared);
    lines.push(text(`Connections to ${names.en} received no faults.`, `与 ${names['zh-cn']} 的连接没有被注入故障。`));
  }
  if (config.ignore.length > 0) {
    const names = formatList(config.ignore);
    lines.push(
      text(
        `Commands on ${names.en} received no faults, because of "ignore".`,
        `由于设置了 "ignore"，针对 ${names['zh-cn']} 的命令没有被注入故障。`,
      ),
    );
  }
  return [
    ...lines,
    ...map.calls.limits(config, tested),
    ...map.followers.limits,
    ...messageLimits(baseline.runs),
    ...equivalenceScope(map),
    ...serverErrorScope(deployment.sandbox, map),
  ];
}

function equivalenceScope(map: CaseMap): Text[] {
  const none = text(
    'No pause was skipped as equivalent, because the service or a check script may use files or other state outside the servers.',
    '服务或检查脚本可能用到文件等服务器之外的状态，因此没有跳过任何等价的暂停。',
  );
  if (map.hasOutsideState) return map.isSmall ? [] : [none];
  const names = { pause: text('Pauses', '暂停'), crash: text('Crashes', '宕机') };
  return (['pause', 'crash'] as const).flatMap((kind) => {
    const [count, { en, 'zh-cn': zh }] = [map.skipped(kind), names[kind]];
    const some = text(
      `${en} skipped as equivalent to one that ran: ${count}.`,
      `有 ${count} 个${zh}与已运行的${zh}等价，已跳过。`,
    );
    return count > 0 ? [some] : [];
  });
}

function serverErrorScope({ services }: AppSandbox, map: CaseMap): Text[] {
  if (services.length === 0) return [];
  if (!map.kinds.includes('server-error') && map.singles('server-error').length === 0) return [serverErrorsOff];
  const planned = new Set(map.singles('server-error').map(({ faults }) => faults[0]?.error));
  const tested = new Set(map.withOutcome('holds').map(({ faults }) => faults[0]?.error));
  const codes = [...new Set(services.flatMap(errorsOf))];
  if (planned.size === 0) return [text('Server errors had no injection point.', '服务器报错没有可用的注入点。')];
  const groups = Map.groupBy(codes, (code) =>
    tested.has(code) ? 'tested' : planned.has(code) ? 'missed' : 'impossible',
  );
  return Array.from(groups, ([group, members]) => {
    const { en, 'zh-cn': zh } = joinTexts(members.map(serverErrorName), ', ', '、');
    return text(`${errorHeadings[group].en}: ${en}.`, `${errorHeadings[group]['zh-cn']}：${zh}。`);
  });
}
