/** States what a search without a failure covered, and what it did not. */

import { serverName } from '../../common/protocol/server-kinds.ts';
import { type Text, text } from '../../common/protocol/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import { serialResponses } from '../search/baseline.ts';
import type { CaseMap } from '../search/case-map.ts';
import type { ScenarioRunner } from '../search/scenario-runner.ts';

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
  return lines;
}
