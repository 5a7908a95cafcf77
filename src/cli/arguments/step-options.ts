import { text } from '../../common/text/text.ts';
import type { Options } from './shared-options.ts';

export const stepOptions = {
  challenge: { value: '<challenge>', help: text("ID of the lab's challenge to play.", '要进行的挑战的 ID。') },
  moves: {
    value: '<moves>',
    repeatable: true,
    help: text(
      "Moves to play, in quotes and separated by commas. They follow a schedule's own moves.",
      '要执行的步骤，用逗号分隔并加上引号。指定了调度文件时，接在文件中的步骤之后。',
    ),
  },
  solution: {
    requires: ['challenge'],
    conflicts: 'moves',
    help: text('Play the shortest known solution.', '执行已知最短的解法。'),
  },
  adapt: {
    requires: ['client', 'command'],
    help: text(
      'Fit moves that were made for other code: run extra commands, and skip impossible moves.',
      '套用为其他代码编排的步骤：执行多出来的命令，跳过无法执行的步骤。',
    ),
  },
  save: { value: '<file>', help: text('Save the played moves as a schedule.', '把执行过的步骤保存为调度文件。') },
  html: {
    value: '<file>',
    help: text('Save the position as a self-contained HTML page.', '把当前局面保存为可离线打开的 HTML 网页。'),
  },
} as const satisfies Options;
