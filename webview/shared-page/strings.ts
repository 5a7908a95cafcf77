/** The words that only the page of a shared run has. */
import { text } from '../../src/protocol/text.ts';

export const strings = {
  /** Of each language in itself. */
  name: text('English', '中文'),
  code: text('Code', '代码'),
  isNewer: text(
    'This file was changed after the run: its lines may be others.',
    '运行之后这个文件又改过，行号可能对不上。',
  ),
  /** A line that did something in the run. */
  toMoment: text('Show what this line did', '看这一行做了什么'),
  recorded: {
    en: (when: string): string =>
      `Run on ${when} by Distributed Lab, on real servers. “Replay a History File…” in VS Code opens this page, too.`,
    'zh-cn': (when: string): string =>
      `Distributed Lab 于${when}在真实服务器上运行。在 VS Code 里用“回放历史文件…”也能打开本页。`,
  },
} as const;
