import { operationsOf } from '../../common/run-model/operations.ts';
import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import type { Participant } from '../../engine/processes/process-spec.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import type { Payment } from './charge.ts';
import { balancerName, instances } from './instances.ts';
import { isFinal } from './payment-calls.ts';
import { chargesOf, completedRequests } from './payment-history.ts';
import { checkUnderFaults } from './search.ts';

const [one, two] = instances;

function withTwoInstances(process: Participant): Participant[] {
  if (process.name === balancerName)
    return [{ ...process, file: 'idempotency/two-instance-balancer.ts', calls: [one, two] }];
  return process.name === one || process.name === two ? [process] : [];
}

export function challenges(
  { processes, watch }: Pick<Challenge, 'processes' | 'watch'>,
  payment: Payment,
): Challenge[] {
  /** A schedule can use up the load balancer's attempts, even with correct code. */
  async function retryIfUnanswered(stage: Stage): Promise<void> {
    if (completedRequests(operationsOf(stage.history())).every(({ answer }) => isFinal(answer))) return;
    await stage.client(balancerName).ask('pay', payment).done;
  }
  const shared = {
    processes: processes.flatMap(withTwoInstances),
    watch,
    after: retryIfUnanswered,
    check: checkUnderFaults,
    goal: ['duplicate-effect'],
    isDecided: (events) => chargesOf(events).length > 1,
  } satisfies Partial<Challenge>;
  return [
    {
      ...shared,
      id: 'check-then-act',
      title: text('Charge Ann twice without any fault', '不注入故障，让 Ann 被扣两次款'),
      setup: text(
        'Ann clicks Pay twice, and each click reaches a different instance with the same idempotency key. An instance looks up the key, charges if it is missing, and then stores it. Order the commands so that both instances charge.',
        'Ann 点了两次付款，两个请求带着同一个幂等键到达不同的实例。实例先查询这个键，查不到就扣款，最后保存键。请安排命令的顺序，让两个实例都扣款。',
      ),
      hint: text(
        'The lookup takes no lock, and the key is stored last. What does the other instance see in between?',
        '查询不加锁，键又是最后才保存的。在这之间，另一个实例会查到什么？',
      ),
      protection: text(
        'Each instance first inserts the key, in the charge’s transaction. The primary key blocks the second `INSERT` until that transaction commits. The duplicate then returns the stored response.',
        '每个实例都在扣款的事务里先插入键。主键会阻塞第二条 `INSERT`，直到前一个事务提交，随后重复的请求直接返回已保存的响应。',
      ),
      client: 'looks-first',
      follows: 'double-click',
      actors: [
        { process: one },
        { process: two },
        {
          process: balancerName,
          script: ({ ask, gate }) =>
            Promise.all([
              ask('pay', payment),
              gate(text('Ann clicks Pay again', 'Ann 再次点击付款')).then(() => ask('pay', payment)),
            ]),
          isAutomatic: () => true,
        },
      ],
      solution: [`run ${balancerName}`, `run ${one}>accounts`, `run ${two}>accounts`, 'finish'],
    },
    {
      ...shared,
      id: 'one-click',
      title: text('Charge Ann twice for one click', '让 Ann 点一次却被扣两次款'),
      setup: text(
        'Ann clicks Pay once. The load balancer sends her payment to an instance, and tries the next instance if it gets no reply. Each instance charges for every request that it receives.',
        'Ann 只点了一次付款。负载均衡把请求发给一个实例，收不到响应就换下一个实例重试。实例每收到一个请求就扣一次款。',
      ),
      hint: text(
        'A lost request and a lost reply look the same to the load balancer. After which one has the money already moved?',
        '在负载均衡看来，请求丢失和响应丢失没有区别。哪一种情况下，钱已经扣了？',
      ),
      protection: text(
        'The idempotency key and the response commit with the charge. A retry finds the key and returns the stored response.',
        '幂等键和响应与扣款一同提交。重试的请求查到这个键，直接返回已保存的响应。',
      ),
      client: 'naive',
      follows: 'lost-answer',
      actors: [
        {
          process: balancerName,
          script: ({ ask, gate }) => gate(text('Ann clicks Pay', 'Ann 点击付款')).then(() => ask('pay', payment)),
          faults: ['drop', 'lose'],
        },
      ],
      solution: [`run ${balancerName}`, `drop ${balancerName}>${one}`, `run ${balancerName}>${two}`],
    },
  ];
}
