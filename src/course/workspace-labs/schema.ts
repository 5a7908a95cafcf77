/**
 * The schema for `.distributed-lab/<id>/lab.json`. The file is plain data and is never executed. See docs/authoring.md.
 */
import * as v from 'valibot';
import { track } from '../../common/protocol/catalogue.ts';
import { faultKind } from '../../common/protocol/history.ts';
import { about } from '../../common/protocol/text-schema.ts';
import { commonKinds } from '../../common/servers/server-kinds.ts';
import { lockPromises } from '../workloads/locks/lock-search.ts';

const milliseconds = v.pipe(v.number(), v.integer(), v.minValue(1), about('Milliseconds.', '毫秒。'));
const name = v.pipe(v.string(), v.nonEmpty());
const key = v.pipe(v.string(), v.nonEmpty(), about('The lock key.', '要加锁的 key。'));
const client = v.pipe(
  v.string(),
  v.nonEmpty(),
  about('A client in the scene, such as "A".', '场景里的客户端，例如 "A"。'),
);
const operation = v.pipe(
  v.picklist(['acquire', 'work', 'release']),
  about(
    '"acquire" and "release" call the code under test. "work" only waits for "ms" milliseconds.',
    'acquire 和 release 由被测代码实现；work 只是等待 "ms" 毫秒。',
  ),
);
const operationOptions = { key: v.optional(key), ttl: v.optional(milliseconds), ms: v.optional(milliseconds) };
const target = v.pipe(
  v.string(),
  about(
    'A client ("A"), a service ("redis") or a link ("A>redis").',
    '客户端（"A"）、服务（"redis"）或连接（"A>redis"）。',
  ),
);
const started = v.pipe(
  v.string(),
  v.nonEmpty(),
  about('The operation name set by "as" in an earlier step.', '先前步骤中用 "as" 指定的操作名。'),
);

/** SceneStep schemas, by the keyword that identifies each kind of step. */
const plainKinds = {
  do: v.pipe(
    v.strictObject({ client, do: operation, ...operationOptions }),
    about('Runs an operation on a client and waits for it to succeed.', '让客户端执行一个操作，并等待它成功。'),
  ),
  start: v.pipe(
    v.strictObject({ client, start: operation, as: name, ...operationOptions }),
    about(
      'Starts an operation on a client without waiting for it. "as" names the operation for later steps.',
      '让客户端开始一个操作，不等结果；"as" 供后面的步骤引用。',
    ),
  ),
  await: v.pipe(
    v.strictObject({ await: started }),
    about('Waits for a previously started operation to succeed.', '等先前开始的操作成功。'),
  ),
  asked: v.pipe(
    v.strictObject({ asked: started }),
    about(
      'Waits for a previously started operation to send another request and receive the response.',
      '等先前开始的操作再发出一次请求并收到响应。',
    ),
  ),
  fault: v.pipe(v.strictObject({ fault: faultKind, target }), about('Injects a fault.', '注入故障。')),
  heal: v.pipe(v.strictObject({ heal: faultKind, target }), about('Heals a previously injected fault.', '解除故障。')),
  owned: v.pipe(
    v.strictObject({ owned: key, by: v.nullable(client) }),
    about(
      'Waits until the server reports that the client in "by" owns the key. Use null to wait until the key is free.',
      '等到服务器上这个 key 归 "by" 指定的客户端所有；null 表示无人持有。',
    ),
  ),
} as const;

type Plain = {
  readonly [K in keyof typeof plainKinds]: v.InferOutput<(typeof plainKinds)[K]>;
}[keyof typeof plainKinds];
export type SceneStep = Plain | { readonly together: readonly (readonly SceneStep[])[] };

const together: v.GenericSchema<unknown, SceneStep> = v.pipe(
  v.strictObject({ together: v.pipe(v.array(v.lazy(() => steps)), v.minLength(2)) }),
  about('Runs several lists of steps in parallel.', '几组步骤同时进行。'),
);
const stepKinds: Readonly<Record<string, v.GenericSchema<unknown, SceneStep>>> = { ...plainKinds, together } as never;

/** The keywords that identify the kinds of steps. */
export const stepKeywords: readonly string[] = Object.keys(stepKinds);
/** The schemas for all kinds of steps, used to generate the JSON Schema and the manual. */
export const stepOptions: readonly v.GenericSchema[] = Object.values(stepKinds);
const noStep = v.custom<SceneStep>(() => false);

/**
 * The schema for one step in a scene. Each kind of step is identified by a keyword and validated against its own
 * schema, which produces more specific error messages.
 */
export const step: v.GenericSchema<unknown, SceneStep> = v.lazy((input): v.GenericSchema<unknown, SceneStep> => {
  const keyword = stepKeywords.find(
    (known) => typeof input === 'object' && input !== null && Object.hasOwn(input, known),
  );
  return (keyword && stepKinds[keyword]) || noStep;
});
const steps: v.GenericSchema<unknown, SceneStep[]> = v.array(step);

export const judge = v.variant('check', [
  v.pipe(
    v.strictObject({ check: v.literal('mutual-exclusion'), key: v.optional(key) }),
    about('Checks that at most one client holds the lock at a time.', '任何时刻只有一个客户端持有锁。'),
  ),
  v.pipe(
    v.strictObject({
      check: v.literal('recovery'),
      key: v.optional(key),
      dead: v.optional(client),
      slack: v.optional(milliseconds),
    }),
    about(
      "Checks that a crashed holder's lock becomes available when its lease expires, and no sooner.",
      '持有者崩溃后，锁在租约到期时重新可用，且不会提前。',
    ),
  ),
  v.pipe(
    v.strictObject({ check: v.literal('self-wait'), key: v.optional(key) }),
    about(
      'Checks that a client does not wait for its own lock after a lost response.',
      '响应丢失的客户端不会干等自己的锁。',
    ),
  ),
]);
export type CheckerData = v.InferOutput<typeof judge>;

const claim = v.picklist(['holds', 'violated']);
const file = v.pipe(
  v.string(),
  v.nonEmpty(),
  about("A file path relative to the lab's folder.", '实验文件夹里的文件。'),
);
const slug = v.pipe(v.string(), v.regex(/^[a-z][a-z0-9-]*$/));

export const scene = v.strictObject({
  id: v.pipe(
    slug,
    about('The scene ID. It must match the {#id} of a heading in the guides.', '与指南标题里的 {#id} 相同。'),
  ),
  clients: v.pipe(
    v.array(v.pipe(v.string(), v.regex(/^[A-Z][A-Za-z0-9]*$/))),
    v.minLength(1),
    about('Names of the client processes.', '客户端进程的名字。'),
  ),
  expect: v.pipe(
    v.record(v.string(), claim),
    about(
      'The expected outcome for each client implementation: "holds" (passes) or "violated" (fails).',
      '每份客户端代码的预期结果："holds"（守住了）或 "violated"（没守住）。',
    ),
  ),
  play: v.pipe(steps, about('The steps to run, in order.', '依次发生的步骤。')),
  judge,
});
export type SceneData = v.InferOutput<typeof scene>;

/** After a crash, a longer lease would outlast the search's limit for a blocked waiter. */
const lease = v.pipe(v.number(), v.integer(), v.minValue(100), v.maxValue(2000));
const model = v.strictObject({
  promises: v.pipe(
    v.array(v.picklist(lockPromises)),
    v.minLength(1),
    about('What the task promises besides a safe lock.', '除了锁的安全性之外，题目还承诺了什么。'),
  ),
  leases: v.pipe(
    v.optional(v.pipe(v.array(lease), v.minLength(1), v.maxLength(10))),
    about('The leases that one client requests in turn, in milliseconds.', '同一个客户端依次请求的租约（毫秒）。'),
  ),
});

export const labFile = v.strictObject({
  $schema: v.optional(v.string()),
  track: v.pipe(track, about('The group that the lab appears under in the sidebar.', '实验在列表里归入哪一类。')),
  services: v.pipe(
    v.array(v.picklist(commonKinds)),
    v.minLength(1),
    about('The servers that the lab starts.', '实验要启动的服务器。'),
  ),
  role: v.pipe(
    v.picklist(['lock']),
    about(
      'The role that the client code implements. "lock" requires the "redis" service.',
      '客户端代码扮演的角色；锁需要 "redis"。',
    ),
  ),
  key,
  ttl: v.pipe(
    milliseconds,
    about(
      'Default lease duration in milliseconds. A step can override it with "ttl".',
      '租约长度（毫秒），步骤里可另行指定。',
    ),
  ),
  work: v.pipe(
    milliseconds,
    about(
      'Default duration of a "work" operation in milliseconds. A step can override it with "ms".',
      '"work" 操作的时长（毫秒），步骤里可另行指定。',
    ),
  ),
  clients: v.pipe(
    v.array(v.strictObject({ id: slug, title: v.strictObject({ en: name, 'zh-cn': name }), file })),
    v.minLength(1),
    about('The client implementations that the scenes can run.', '客户端可以运行的代码。'),
  ),
  exercise: v.pipe(
    v.strictObject({ file, solution: file }),
    about("The exercise's starter file and its solution.", '练习的初始代码和参考答案。'),
  ),
  scenes: v.pipe(v.array(scene), v.minLength(1)),
  model: v.pipe(v.optional(model), about('Selects the lock model for the fault search.', '让故障搜索使用锁的模型。')),
});
export type LabFile = v.InferOutput<typeof labFile>;
