/** The entries of `remedies.ts` for mistakes that involve calls. */
import { text } from '../../../common/text/text.ts';

const lostResponse = { lab: 'idempotency', scene: 'lost-answer' };

const sendKey = text(
  'Send an idempotency key that is the same in every attempt, such as the order ID. The called service must apply each key only once.',
  '请携带幂等键（例如订单 ID），并保证每次尝试使用同一个键。被调用方必须保证每个键只生效一次。',
);
const storeKey = text(
  'under a unique constraint, in the same transaction as the effect, and answer a repeat with the first result.',
  '与业务写入放在同一个事务中保存，加上唯一约束，并对重复的调用返回第一次的结果。',
);

export const callRemedies = {
  missingKey: {
    lesson: lostResponse,
    advice: text(
      `The call was repeated with no recognizable idempotency key, and both attempts took effect. A record in the caller's database cannot prevent this, because the caller can fail between the call and the record. ${sendKey.en}`,
      `调用被重复发送，又没有可识别的幂等键，两次都生效了。只在调用方的数据库中留记录无法避免这一点，因为调用方可能在调用和记录之间出故障。${sendKey['zh-cn']}`,
    ),
  },
  repeatedMail: {
    lesson: { lab: 'best-effort-notification', scene: 'lost-reply' },
    advice: text(
      'SMTP has no idempotency key, so a mail that is sent again arrives again. To send it at most once, commit a claim before you send it, and do not resend it when the outcome is unknown. If it must never be lost instead, allow a duplicate.',
      'SMTP 没有幂等键，重发的邮件会再次送达。如果要求最多发送一次，请先提交“已认领”的记录再发送，并且在结果未知时不要重发。如果要求邮件绝不丢失，就只能允许重复。',
    ),
  },
  resentCall: {
    lesson: lostResponse,
    advice: text(
      `The call got no response and was resent at once, with no recognizable idempotency key. If your code has no retry, the HTTP client resent it by itself, as Java's HttpURLConnection and OkHttp do. ${sendKey.en}`,
      `调用没有收到响应，随即被重发，且没有可识别的幂等键。如果代码中没有重试逻辑，那就是 HTTP 客户端自动重发的，例如 Java 的 HttpURLConnection 和 OkHttp。${sendKey['zh-cn']}`,
    ),
  },
  concurrentRetry: {
    lesson: { lab: 'idempotency', scene: 'double-click' },
    advice: text(
      `The retry arrived while the first call was still running, so both passed the check for a repeat. In the called service, store the key ${storeKey.en}`,
      `重试到达时第一次调用还在执行，因此两者都通过了去重检查。请在被调用方把幂等键${storeKey['zh-cn']}`,
    ),
  },
  changedKey: {
    lesson: lostResponse,
    advice: text(
      'The idempotency key or ID changed between the attempts, so the called service saw two operations. Derive the key from the original request, or commit it before the first call. Keep it after an error, because a call that seems to fail may have taken effect.',
      '两次尝试使用了不同的幂等键或单号，被调用方把它们当成了两次操作。请根据原始请求生成幂等键，或在第一次调用之前把它提交到数据库。出错后也要保留这个键，因为看似失败的调用可能已经生效。',
    ),
  },
  ignoredKey: {
    lesson: lostResponse,
    advice: text(
      `The called service applied the same idempotency key twice. It must store the key ${storeKey.en}`,
      `同一个幂等键在被调用方生效了两次。被调用方应把幂等键${storeKey['zh-cn']}`,
    ),
  },
  keylessDouble: {
    lesson: lostResponse,
    advice: text(
      'Both attempts had the same key, but the route of the test double does not honor it. If the real service does, set "idempotencyKey" on the route to match. Otherwise, look up the outcome before repeating the call.',
      '两次尝试的幂等键相同，但测试替身的路由没有按这个键去重。如果真实服务会去重，请相应地设置该路由的 "idempotencyKey"；否则请先查询结果，再决定是否重新调用。',
    ),
  },
  duplicateDelivery: {
    lesson: { lab: 'best-effort-notification', scene: 'lost-reply' },
    advice: text(
      `A proxy can deliver a call twice. Give each call an idempotency key or a business ID. The called service must store it ${storeKey.en}`,
      `代理可能把一次调用送达两次。请为每次调用带上幂等键或业务单号。被调用方应把它${storeKey['zh-cn']}`,
    ),
  },
  unknownCallOutcome: {
    lesson: { lab: 'saga', scene: 'late-step' },
    advice: text(
      'The call took effect, but the caller treated it as a failure. After a timeout, a lost reply or a server error, the outcome is unknown. Keep the work pending, and retry with the same idempotency key until the outcome is known, or compensate the call.',
      '调用已经生效，调用方却按失败处理。超时、响应丢失或服务端出错时，结果是未知的。请保持“处理中”状态，用同一个幂等键重试到结果明确，或对这次调用执行补偿。',
    ),
  },
  ignoredFailure: {
    lesson: { lab: 'best-effort-notification', scene: 'receiver-down' },
    advice: text(
      'The call had no effect, but the caller continued as if it had succeeded. Check for errors, including the status and the body of the response. Keep the work pending until a retry with the same idempotency key succeeds, or undo it.',
      '调用没有生效，调用方却按成功继续处理。请检查异常，以及响应的状态码和内容。在用同一个幂等键重试成功之前保持“处理中”状态，或撤销这项工作。',
    ),
  },
  lostCall: {
    lesson: { lab: 'local-message-table', scene: 'dies-before-sending' },
    advice: text(
      'This is a dual write: the local write was committed, but the call never took effect. Record the pending call in the same transaction, for example in an outbox table. Let a worker retry it with an idempotency key, and mark it as done only after it succeeds.',
      '这是双写问题：本地写入已经提交，调用却始终没有生效。请在同一个事务中记录待发送的调用（例如写入本地消息表），由后台任务携带幂等键重试，成功之后才标记为完成。',
    ),
  },
  lostRecord: {
    lesson: { lab: 'local-message-table', scene: 'dies-before-committing' },
    advice: text(
      'This is a dual write: the call took effect, but the local write did not. A database transaction cannot undo a call. Commit a pending record before the call, and let a worker finish or compensate each pending record, with the same idempotency key.',
      '这是双写问题：调用已经生效，本地写入却没有。数据库事务无法撤销远程调用。请在调用之前先提交一条“处理中”的记录，再由后台任务用同一个幂等键完成或补偿这些记录。',
    ),
  },
  pendingRecord: {
    lesson: { lab: 'saga', scene: 'dead-coordinator' },
    advice: text(
      'The pending record was committed, but nothing finished it after the interruption. Let a worker finish or compensate each record that stays pending. The call may already have taken effect, so every attempt needs the same idempotency key. If such a worker exists, check which records it selects, and that "settle" covers its delay.',
      '“处理中”的记录已经提交，但中断之后没有任何代码完成它。请由后台任务完成或补偿一直处于“处理中”的记录。调用可能已经生效，因此每次尝试都必须使用同一个幂等键。如果已有这样的后台任务，请检查它选取哪些记录，以及 "settle" 是否足以覆盖它的延迟。',
    ),
  },
  missingCompensation: {
    lesson: { lab: 'saga', scene: 'late-refusal' },
    advice: text(
      'One call took effect and a later one failed, but the work was neither finished nor undone. Retry the failed call until it succeeds, or compensate the earlier steps. To survive a crash, either needs a stored record of the progress.',
      '前面的调用已经生效，后面的调用失败了，这项工作既没有完成，也没有撤销。请把失败的调用重试到成功，或补偿之前的步骤。要在宕机后继续，两种做法都需要已保存的进度记录。',
    ),
  },
  lostCompensation: {
    lesson: { lab: 'saga', scene: 'failing-compensation' },
    advice: text(
      'The compensation failed too, and nothing repeated it. Record that the work must be undone, keep it pending until the compensation has succeeded, and let a worker retry it. The compensation must be idempotent.',
      '补偿本身也失败了，之后没有再重试。请先记录这项工作需要撤销，在补偿成功之前保持“处理中”状态，并由后台任务重试。补偿必须具有幂等性。',
    ),
  },
  interruptedSaga: {
    lesson: { lab: 'saga', scene: 'dead-coordinator' },
    advice: text(
      'The work stopped between two calls, and nothing resumed it. Commit its progress before each call, and let a worker finish or compensate interrupted work.',
      '这项工作在两次调用之间中断，之后没有恢复。请在每次调用之前提交进度，由后台任务完成或补偿被中断的工作。',
    ),
  },
  lateStep: {
    lesson: { lab: 'tcc', scene: 'late-try' },
    advice: text(
      'The compensation overtook its step, so nothing undid the step. The called service must record a compensation even if it finds nothing to undo, and reject a later step with the same ID. If you cannot change that service, retry the step with the same idempotency key until its outcome is known, and only then compensate.',
      '补偿先于它要撤销的步骤执行，迟到的步骤再也不会被撤销（悬挂）。即使没有可撤销的内容，被调用方也必须记录这次补偿，并拒绝之后到达的同一 ID 的步骤。如果无法修改被调用方，请先用同一个幂等键把该步骤重试到结果明确，再执行补偿。',
    ),
  },
  emptyCompensation: {
    lesson: { lab: 'tcc', scene: 'refused' },
    advice: text(
      'The compensation undid a step that never took effect (an empty rollback). The called service must record each step with its effect, and undo only recorded steps. If you cannot change that service, establish the outcome of the step before compensating.',
      '补偿撤销了一个从未生效的步骤（空回滚）。被调用方必须在步骤生效的同时留下记录，并且只撤销有记录的步骤。如果无法修改被调用方，请先确认该步骤的结果，再执行补偿。',
    ),
  },
  reorderedCalls: {
    lesson: { lab: 'request-order', scene: 'on-the-way' },
    advice: text(
      'An older call took effect after a newer one. Send a version with each call, and make the called service reject older versions.',
      '较早的调用在较新的调用之后才生效。请随每次调用发送版本号，并让被调用方拒绝较旧的版本。',
    ),
  },
  lookUpThenCreate: {
    lesson: { lab: 'idempotency', scene: 'double-click' },
    advice: text(
      'Both requests looked the record up, found nothing and created it. Two calls are not atomic. Create the record with an idempotency key that both requests share, such as the ID in the lookup.',
      '两个请求都先查询，没有找到记录，于是各创建了一条。两次调用不是原子操作。请在创建时携带两个请求共用的幂等键，例如查询所用的 ID。',
    ),
  },
  staleLookup: {
    lesson: { lab: 'locks-and-transactions', scene: 'lost-update' },
    advice: text(
      'The data changed between the call that read it and the call that wrote it. Let the called service check and write in one atomic step, or send the version that was read and have it reject a mismatch.',
      '数据在读取它的调用和写入它的调用之间被修改了。请让被调用方在一个原子操作中完成检查和写入，或带上读到的版本号，由被调用方在版本不符时拒绝。',
    ),
  },
} as const;
