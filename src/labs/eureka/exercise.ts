// Deliver each payment to exactly one live instance of `payments`. Call only instances that a Eureka
// server has returned. There are at most 4 instances. They share their record of payments, and
// recognize a repeated payment only by its `id`.
//
//   pay  Receives { id } and sends it to an instance's `charge` operation with `call`, which fails if
//        the instance is down. An instance that takes 800 ms to respond is still live.
//
// There are two servers, 'eureka-1' and 'eureka-2'. Their lists can differ, and can include instances
// that are down. The payment must succeed if either server lists a live instance. If neither server
// is reachable, it must still succeed as long as the instance that took the last payment is live.
//zh-cn 把每笔付款恰好送到 `payments` 的一个可用实例。只能调用 Eureka 服务器返回过的实例。
//zh-cn 实例最多有 4 个。它们共用付款记录，只根据 `id` 识别重复的付款。
//zh-cn
//zh-cn   pay  参数是 { id }，用 `call` 把它发给某个实例的 `charge` 操作。实例已宕机时调用失败。
//zh-cn        800 ms 才响应的实例仍然算可用。
//zh-cn
//zh-cn 有两台服务器：'eureka-1' 和 'eureka-2'。它们的列表可能不同，也可能包含已宕机的实例。
//zh-cn 只要任意一台服务器列出了可用的实例，付款就必须成功。两台服务器都连不上时，
//zh-cn 只要处理上一笔付款的实例仍然可用，付款也必须成功。
//rules general

// `call(process, operation, request)` resolves to the response, and rejects if the call fails.
// `eurekas['eureka-1'].instances('payments')` resolves to that server's list, or rejects after 2 s.
//zh-cn `call(进程, 操作, 请求)` 返回响应，调用失败时抛出异常。
//zh-cn `eurekas['eureka-1'].instances('payments')` 返回这台服务器的列表，2 s 内没有响应就抛出异常。

export * from './naive.ts';
