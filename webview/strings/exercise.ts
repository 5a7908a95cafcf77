/** Text for the exercise card, its results and the interview card. */
import { type Text, text } from '../../src/common/protocol/text.ts';

export const fullTask = text('Full task and rules', '完整的任务和规则');

export const resultStrings = {
  staleRun: text(
    'Stale: your code has changed since this run. Run the scene again.',
    '已过期：这次运行之后代码已被修改，请重新运行场景。',
  ),
  unknownCode: text(
    'Stale: this run may have used other code. Run the scene again.',
    '已过期：这次运行使用的可能不是当前代码，请重新运行场景。',
  ),
  otherFile: (file: string): Text =>
    text(
      `This run used ${file}, so it does not count for your current file.`,
      `这次运行使用的是 ${file}，不计入当前文件的结果。`,
    ),
  staleResults: text(
    'Stale results do not count for your current code. Run them again.',
    '已过期的结果不适用于当前代码，请重新运行。',
  ),
  searchFailed: text('Break My Code found a failure in this code.', '故障搜索在这份代码中发现了问题。'),
  showFailure: text('Show the failure', '查看失败的运行'),
};

export const interviewStrings = {
  title: text('Interview question', '面试题'),
  close: text('Close the interview question', '关闭面试题'),
  yourAnswer: text('Your answer', '你的回答'),
  placeholder: text('Answer as you would in an interview.', '像面试时那样作答。'),
  reveal: text('Show model answer', '查看参考回答'),
  hide: text('Hide model answer', '隐藏参考回答'),
  modelAnswer: text('Model answer', '参考回答'),
  followUps: text('Follow-up questions', '追问'),
  demonstrate: text('See It Happen', '观看演示'),
  next: text('Next question', '下一题'),
  noMore: text('Start another lab to get more questions.', '开始其他实验后会有更多题目。'),
  noLabs: text(
    'Questions are about the built-in labs that you have started, and there are none yet. Start a lab, or choose any question under Interview questions in the Labs view.',
    '题目来自你做过的内置实验，目前还没有。请先开始一个实验，或在“实验”视图的“面试题”下任选一题。',
  ),
  start: text('Start a Lab', '开始实验'),
};
