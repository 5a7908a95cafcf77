/** Builds the verdict's explanation for a scene that did not run as planned. */
import type { Verdict } from '../../common/protocol/history.ts';
import { type Text, text } from '../../common/text/text.ts';

type Incomplete = Verdict['incomplete'];

/** @param missed why the fault was not injected */
export function faultNotInjected(missed: Text): Incomplete {
  const note = text(
    `A planned fault was not injected: ${missed.en} This scene counts neither for nor against the code. The fault search tests the commands that the code does send.`,
    `有一个预定的故障没有触发：${missed['zh-cn']}本场景不能说明代码的对错。故障搜索会测试代码实际发出的命令。`,
  );
  return { reason: 'fault-not-injected', note };
}

/** @param state what was still wrong when the scene timed out */
export function cutShort(state?: Text): Incomplete {
  const detail = state ? text(` At the timeout: ${state.en}`, `超时时的状态：${state['zh-cn']}`) : text('', '');
  const note = text(
    `The scene ended early, so its remaining steps were not tested.${detail.en}`,
    `场景提前结束，剩余步骤没有测试。${detail['zh-cn']}`,
  );
  return { reason: 'cut-short', note };
}
