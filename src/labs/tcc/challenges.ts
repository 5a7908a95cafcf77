import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import { coordinatorActor, finalRecovery } from '../../course/workloads/orders/coordinator-steps.ts';

export const challenges = ({
  processes,
  watch,
  check,
}: Pick<Challenge, 'processes' | 'watch' | 'check'>): Challenge[] => [
  {
    id: 'reserved-forever',
    title: text('Leave Ann’s money reserved forever', '让 Ann 的钱永远被预留'),
    setup: text(
      'Try reserves Ann’s money. If Try gets no reply, the coordinator sends Cancel, which releases any reservation that it finds. The account service handles requests concurrently. Finish with the order rolled back and the money still reserved.',
      'Try 会预留 Ann 的钱。如果 Try 没有响应，协调者就发送 Cancel，释放它能查到的预留。账户服务并发处理请求。运行结束时，订单必须已取消，钱却仍被预留。',
    ),
    hint: text(
      'A Try keeps running after the coordinator stops waiting for its reply. What does Cancel find if it reaches the database first?',
      '协调者不再等待响应之后，Try 仍会继续执行。如果 Cancel 先到达数据库，它会查到什么？',
    ),
    protection: text(
      'Try and Cancel insert the same `tcc_fence` key. If Cancel is first, its row stops the Try from reserving. Otherwise, Cancel waits for the Try and releases the money.',
      'Try 和 Cancel 向 `tcc_fence` 插入同一个键。Cancel 先到，它的记录会阻止 Try 预留；否则 Cancel 会等 Try 结束，再释放这笔钱。',
    ),
    client: 'recorded',
    follows: 'cancel-beside-try',
    processes,
    watch: [...watch, 'waiting/'],
    actors: [
      { ...coordinatorActor, faults: ['drop', 'lose'], isAutomatic: ({ service }) => service !== 'account-service' },
      { process: 'account-service' },
    ],
    after: finalRecovery(check),
    check,
    goal: ['left-open'],
    solution: [
      'drop coordinator>account-service',
      'run coordinator>account-service',
      'run account-service>accounts #2',
      'finish',
    ],
  },
];
