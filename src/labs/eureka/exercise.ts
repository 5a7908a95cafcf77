import type { EurekasTools } from 'distributed-lab';

// Get each payment to exactly one instance of `payments` that is up.
//
//   eurekas['eureka-1'].instances('payments')  that server's list; throws after 2 s without an answer
//   call(instance, 'charge', payment)          throws when the instance is gone
//zh-cn 把每笔付款恰好送到 `payments` 的一个活着的实例。
//zh-cn
//zh-cn   eurekas['eureka-1'].instances('payments')  这台服务器的列表；2 秒没有回答就抛异常
//zh-cn   call(instance, 'charge', payment)          实例不在了就抛异常

export const checkout = ({ eurekas, call }: EurekasTools) => ({
  async pay(payment: { id: string }) {
    const [instance] = await eurekas['eureka-2'].instances('payments');
    if (!instance) throw new Error('No instance of payments is registered.');
    return call(instance, 'charge', payment);
  },
});
