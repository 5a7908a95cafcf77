/** The text of the panel for Break My Service. */
import { type Text, text } from '../../src/common/text/text.ts';

export const strings = {
  scenarios: text('Scenarios', '场景'),
  untested: text('not tested', '未测试'),
  unconfirmed: text('unconfirmed', '未确认'),
  searchAgain: text('Search again', '重新搜索'),
  rows: text('Offending rows', '违反不变量的行'),
  moreRows: (count: number): Text => text(`Rows not shown: ${count}`, `另有 ${count} 行未显示`),
  statements: text('Statements that led to the violation', '导致违反不变量的语句'),
  outlines: text('Transactions and locks', '事务和锁'),
  fullText: text('Full SQL', '完整 SQL'),
  output: text('Command output', '命令输出'),
  test: text('Open the regression test', '打开回归测试'),
  remarks: text('Warnings and notes', '警告和说明'),
  warning: text('Warning:', '警告：'),
  note: text('Note:', '说明：'),
  passed: text('The search found no failure.', '搜索没有发现问题。'),
  incomplete: text('The search is incomplete.', '搜索未完成。'),
  example: text('One of the runs is shown below.', '下面是其中一次运行。'),
  lab: (id: string): Text => text(`The ${id} lab teaches the fix.`, `修复方法见 ${id} 实验。`),
} as const;
