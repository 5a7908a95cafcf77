import type { EurekasTools } from 'distributed-lab';

// Deliver each payment to exactly one live instance of `payments`. A slow instance is still live.
//
//   eurekas['eureka-1'].instances('payments')  returns that server's instance list,
//                                              or throws after a 2 s timeout
//   call(instance, 'charge', payment)          throws if the instance is down
//zh-cn 把每笔付款恰好送到 `payments` 的一个可用实例。响应慢的实例仍然算可用。
//zh-cn
//zh-cn   eurekas['eureka-1'].instances('payments')  返回这台服务器的实例列表；2 秒没有响应就抛异常
//zh-cn   call(instance, 'charge', payment)          实例已宕机就抛异常

export const checkout = ({ eurekas, call }: EurekasTools) => ({
  async pay(payment: { id: string }) {
    const [instance] = await eurekas['eureka-2'].instances('payments');
    if (!instance) throw new Error('No instance of payments is registered.');
    return call(instance, 'charge', payment);
  },
});
