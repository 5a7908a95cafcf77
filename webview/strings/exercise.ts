/** Text for the exercise card, its results and the interview card. */
import { counted, type Text, text } from '../../src/common/text/text.ts';

export const fullTask = text('Full task and rules', '完整的任务和规则');

export const checkStrings = {
  card: text('Your code', '你的代码'),
  task: text('Task', '任务'),
  neutralTask: text(
    'Change your file so that it meets the full task and passes every scene in the list.',
    '修改你的文件，使它满足完整的任务要求，并通过列表中的每个场景。',
  ),
  running: text('running', '运行中'),
  suggestion: text('Hint: how to fix this', '提示：如何修复'),
  searchDetails: text('What the search tested', '搜索测试了什么'),
  longer: text('Adds random faults and pairs of faults.', '追加测试随机故障和两两组合的故障。'),
  edited: text(
    'You have edited your code, so this check does not count for it.',
    '代码已被修改，这次检查的结果不适用于当前代码。',
  ),
  passed: (scenes: number, searched: boolean): Text =>
    text(
      `Your code passed ${counted(scenes, 'scene')}${searched ? ' and the fault search' : ''}. Other faults and timings were not tested.`,
      `你的代码通过了 ${scenes} 个场景${searched ? '和故障搜索' : ''}。其他故障和时序未经测试。`,
    ),
  untested: (scenes: number): Text =>
    text(
      `In ${counted(scenes, 'scene')}, your code did not trigger the planned fault.`,
      `有 ${scenes} 个场景的预定故障未被你的代码触发。`,
    ),
};

export const resultStrings = {
  staleRun: text(
    'Stale: your code has changed since this run. Run the scene again.',
    '已过期：这次运行之后代码已被修改，请重新运行场景。',
  ),
  staleService: text(
    'Stale: this result may not describe your current code. Search again.',
    '已过期：这个结果对应的可能不是当前代码，请重新搜索。',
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
  searchFailed: text('The fault search found a failure in this code.', '故障搜索在这份代码中发现了问题。'),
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
  marks: text('Did you know the answer?', '你答出来了吗？'),
  known: text('I knew it', '已掌握'),
  review: text('Review again', '需要复习'),
  markedForReview: text('You marked this question for review.', '你已把这道题标记为需要复习。'),
  missed: text('You missed this prediction earlier.', '这道预测题你之前答错过。'),
  retry: text('Predict again', '重新预测'),
  missedReview: text('You missed a code review with this requirement.', '你之前答错过一道代码评审题，其需求如下。'),
  retryReview: text('Review the code again', '重新评审代码'),
  followUps: text('Follow-up questions', '追问'),
  demonstrate: text('See It Happen', '观看演示'),
  next: text('Next question', '下一题'),
  noMore: text('Start another lab to get more questions.', '开始其他实验后会有更多题目。'),
  noLabs: text(
    'Questions are about the built-in labs that you have started, and there are none yet. Start a lab, or choose any question under Interview practice in the Home view.',
    '题目来自你做过的内置实验，目前还没有。请先开始一个实验，或在“主页”视图的“面试练习”下任选一题。',
  ),
  start: text('Start a Lab', '开始实验'),
};
