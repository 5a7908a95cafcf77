/** The text that all incidents share. */
import { rowLines } from '../../common/platform/text-table.ts';
import type { IncidentStep } from '../../common/protocol/lesson-progress.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { RuleResult } from '../../course/incidents/checks.ts';
import type { IncidentLanguage } from '../../course/incidents/incident.ts';
import { localize } from '../ui/notifications.ts';
import type { Part } from './practice-page.ts';

export const ruleFile = 'rule.sql';

export const stepTitles: Readonly<Record<IncidentStep, Text>> = {
  observe: text('Observe', '观察'),
  rule: text('State the rule', '写出规则'),
  cause: text('Name the cause', '指出原因'),
  fix: text('Fix it', '修复'),
  postmortem: text('Postmortem', '复盘'),
};

export const frameworks: Readonly<Record<IncidentLanguage, { readonly name: string; readonly needs: Text }>> = {
  java: {
    name: 'Java (Spring Boot)',
    needs: text('Requires Maven and JDK 17 or later.', '需要 Maven 和 JDK 17 或更高版本。'),
  },
  javascript: {
    name: 'JavaScript (Express)',
    needs: text('Requires Node.js and npm.', '需要 Node.js 和 npm。'),
  },
};

export const instructions = {
  observe: text(
    '**Send traffic** starts two instances of the project in the sandbox, and sends them customers’ requests. Scroll the terminal to a round with the symptom. Then open the **Inspector** tab beside this one: its **Timeline** shows the locks, transactions and commands at that time. The instances run until you start a check.',
    '**发送流量**会在沙箱中启动项目的两个实例，并向它们发送客户的请求。请滚动终端，找到出现症状的一轮。然后打开旁边的**检查器**标签页，其中的**时间线**会显示那一刻的锁、事务和命令。实例会一直运行，直到你开始检查。',
  ),
  writeRule: text(
    `Which invariant was broken? In \`${ruleFile}\`, write a query that returns the rows that violate it. The rule is accepted if this project can break it and a hidden, correct version cannot.`,
    `哪条不变量被破坏了？请在 \`${ruleFile}\` 中写一条查询，返回违反它的行。如果这个项目会违反这条规则，而一个隐藏的正确版本不会，规则即被接受。`,
  ),
  chooseRule: text(
    'Which invariant was broken? In this incident, you choose the rule instead of writing it. It is accepted if this project can break it and a hidden, correct version cannot.',
    '哪条不变量被破坏了？这起事故只需选择规则，不必编写。如果这个项目会违反它，而一个隐藏的正确版本不会，规则即被接受。',
  ),
  cause: text(
    'Read the project’s code, and mark a line that lets the rule be broken. Choose its file first.',
    '请阅读项目代码，标出导致规则被破坏的一行。先选择它所在的文件。',
  ),
  fix: text(
    'Change the code or `schema.sql` in any way. The check runs two instances of your project, and tests everything that the ticket asks for. Requests overlap, instances crash or stall until their leases expire, and commands and calls fail or lose their replies. Ordinary requests must get the same responses as now.',
    '你可以任意修改代码或 `schema.sql`。检查会运行你的项目的两个实例，并检验工单提出的所有要求。请求会并发，实例会崩溃或停顿到租约过期，命令和调用会失败或丢失回复。普通请求的响应必须与现在相同。',
  ),
};

export const ruleHeader: Text = text(
  '-- Write one Postgres query that returns the rows that violate the rule.\n-- If the rule holds, it must return no rows. The tables are in schema.sql.\n\n',
  '-- 请写一条 Postgres 查询，返回违反规则的行。\n-- 规则成立时，它不应返回任何行。表结构见 schema.sql。\n\n',
);

const ruleOutcomes: Readonly<Record<RuleResult['outcome'], Part>> = {
  accepted: {
    tone: 'right',
    heading: text('Your rule is accepted.', '规则已被接受。'),
    text: text(
      'The original code broke it, and a complete search of the correct project did not.',
      '原始代码违反了它，而对正确项目的完整搜索没有发现违反。',
    ),
  },
  weak: {
    tone: 'wrong',
    heading: text('This rule does not catch the incident.', '这条规则抓不到这起事故。'),
    text: text(
      'It held in every run of the original code. State what the ticket says must never happen.',
      '原始代码的每次运行都满足它。请写出工单中所说的绝不能发生的情况。',
    ),
  },
  strict: {
    tone: 'wrong',
    heading: text('This rule also rejects correct behavior.', '这条规则把正确的行为也当成了错误。'),
    text: text(
      'The correct project broke it too. Allow every result that the business accepts, including a request that fails without doing harm.',
      '正确的项目同样违反了它。请允许业务上可以接受的所有结果，包括没有造成损害的失败请求。',
    ),
  },
  incomplete: {
    tone: 'note',
    heading: text('The result is undecided.', '结果未定。'),
    text: text(
      'The search could not test every case, which can happen on a busy machine. Check the rule again.',
      '搜索未能测完全部用例，机器繁忙时可能出现这种情况。请重新检查规则。',
    ),
  },
};

/** Shows only the rows that the query returned, because a verdict names the faulty lines. */
export function ruleFeedback({ outcome, result }: RuleResult): Part {
  const rows = outcome !== 'incomplete' && result?.search.found ? result.search.verdict.finding?.rows : undefined;
  return { ...ruleOutcomes[outcome], output: rowLines(rows).join('\n') };
}

export function problemFeedback(problem: Text, step: IncidentStep): Part {
  const heading = text('The check could not run.', '检查无法运行。');
  const next = text(`If the query is at fault, correct \`${ruleFile}\`.`, `如果是查询有误，请修改 \`${ruleFile}\`。`);
  return { tone: 'wrong', heading, ...(step === 'rule' && { text: next }), output: localize(problem) };
}
