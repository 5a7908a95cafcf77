import { analyzeCommand } from '../../common/sql/analyze.ts';
import { endsTransaction, mentionsTable } from '../../common/sql/predicates.ts';
import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import { coordinatorActor, finalRecovery } from '../../course/workloads/orders/coordinator-steps.ts';
import type { Actor } from '../../engine/step/step-workload.ts';

const coordinator: Actor = {
  ...coordinatorActor,
  faults: ['lose', 'crash'],
  // Only the protocol's own commands need a move.
  isAutomatic({ operation, args }) {
    const sql = analyzeCommand({ operation, value: args });
    return !sql.statements.some(endsTransaction) && !mentionsTable(sql, 'decisions');
  },
};

export const challenges = ({
  processes,
  watch,
  check,
}: Pick<Challenge, 'processes' | 'watch' | 'check'>): Challenge[] => [
  {
    id: 'half-committed',
    title: text('Leave an order half committed', '让订单只提交一半'),
    setup: text(
      'The coordinator prepares Ann’s order in three databases, then commits each one. Recovery runs after any failure, but the decision is kept only in memory. When the run finishes, the order must be committed in some databases, but not all.',
      '协调者先在三个库中准备 Ann 的订单，再逐个提交。出现故障后会执行恢复流程，但决定只保存在内存里。运行结束时，订单必须只在部分库中提交。',
    ),
    hint: text(
      'Recovery can resend a lost commit only while the coordinator remembers its decision. At what point is forgetting it most harmful?',
      '只有协调者还记得决定，恢复流程才能重发丢失的提交。在什么时候忘掉决定，后果最严重？',
    ),
    protection: text(
      'The coordinator writes its decision to `decisions` before the first commit. Recovery reads it and applies it to every prepared branch.',
      '协调者在第一次提交之前就把决定写入 `decisions`。恢复流程读出决定，并对每个已准备的分支执行它。',
    ),
    client: 'naive',
    follows: 'half-told',
    processes,
    watch,
    actors: [coordinator],
    after: finalRecovery(check),
    check,
    goal: ['half-done'],
    solution: [
      'run coordinator>orders',
      'run coordinator>inventory',
      'run coordinator>accounts',
      'run coordinator>orders',
      'crash coordinator',
      'finish',
    ],
  },
];
