/** UI strings specific to the page for a shared run. */
import { text } from '../../src/common/text/text.ts';

export const strings = {
  /** Each language's native name. */
  name: text('English', '中文'),
  code: text('Code', '代码'),
  isExcerpt: text('This page includes only the lines that the run cites.', '本页只包含这次运行引用的代码行。'),
  /** Tooltip for a line that started an operation during the run. */
  toMoment: text('Show what this line did', '看这一行做了什么'),
  recorded: {
    en: (when: string): string =>
      `Recorded by Distributed Lab against real servers on ${when}. You can also open this page in VS Code with “Replay a History File…”.`,
    'zh-cn': (when: string): string =>
      `Distributed Lab 于${when}在真实服务器上运行。在 VS Code 里用“回放历史文件…”也能打开本页。`,
  },
} as const;
