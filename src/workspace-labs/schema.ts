/** What a lab's file (`.distributed-lab/<id>/lab.json`) may say. It is data: nothing in it is ever run. docs/authoring.md is for people. */
import * as v from 'valibot';
import { track } from '../protocol/catalogue.ts';
import { faultKind } from '../protocol/history.ts';
import { commonKinds } from '../protocol/server-kinds.ts';
import type { Text } from '../protocol/text.ts';
import { text } from '../protocol/text.ts';

/** What an editor shows of a value. */
function about<T>(en: string, zhCn: string): v.MetadataAction<T, { readonly about: Text }> {
  return v.metadata({ about: text(en, zhCn) });
}

const milliseconds = v.pipe(v.number(), v.integer(), v.minValue(1), about('Milliseconds.', '毫秒。'));
const name = v.pipe(v.string(), v.nonEmpty());
const key = v.pipe(v.string(), v.nonEmpty(), about('The key that is locked.', '要加锁的 key。'));
const client = v.pipe(
  v.string(),
  v.nonEmpty(),
  about('A client of the scene, such as "A".', '场景里的客户端，例如 "A"。'),
);
const operation = v.pipe(
  v.picklist(['acquire', 'work', 'release']),
  about(
    'acquire and release are the code’s own; work takes "ms" and touches nothing.',
    'acquire 和 release 由被测代码实现；work 只是花掉 "ms" 这么久。',
  ),
);
const asked = { key: v.optional(key), ttl: v.optional(milliseconds), ms: v.optional(milliseconds) };
const target = v.pipe(
  v.string(),
  about(
    'A client ("A"), a service ("redis") or a link ("A>redis").',
    '客户端（"A"）、服务（"redis"）或连接（"A>redis"）。',
  ),
);
const started = v.pipe(v.string(), v.nonEmpty(), about('The name that "as" gave.', '"as" 起的名字。'));

/** By the word that tells one kind of step from another. */
const plainKinds = {
  do: v.pipe(
    v.strictObject({ client, do: operation, ...asked }),
    about('Asks a client and waits until it has succeeded.', '让客户端做一件事，等它成功。'),
  ),
  start: v.pipe(
    v.strictObject({ client, start: operation, as: name, ...asked }),
    about(
      'Asks a client and goes on at once; "as" is its name for later steps.',
      '让客户端开始做一件事，不等结果；"as" 供后面的步骤引用。',
    ),
  ),
  await: v.pipe(
    v.strictObject({ await: started }),
    about('Waits until what was started has succeeded.', '等先前开始的操作成功。'),
  ),
  asked: v.pipe(
    v.strictObject({ asked: started }),
    about('Waits until it has asked a server once more and has the answer.', '等它再向服务器问一次并收到回复。'),
  ),
  fault: v.pipe(v.strictObject({ fault: faultKind, target }), about('Places a fault.', '施加故障。')),
  heal: v.pipe(v.strictObject({ heal: faultKind, target }), about('Undoes a fault.', '解除故障。')),
  owned: v.pipe(
    v.strictObject({ owned: key, by: v.nullable(client) }),
    about(
      'Waits until the server itself says whose the key is; null: nobody’s.',
      '等服务器自己说这个 key 归谁；null 表示没人持有。',
    ),
  ),
} as const;

type Plain = {
  readonly [K in keyof typeof plainKinds]: v.InferOutput<(typeof plainKinds)[K]>;
}[keyof typeof plainKinds];
export type Step = Plain | { readonly together: readonly (readonly Step[])[] };

const together: v.GenericSchema<unknown, Step> = v.pipe(
  v.strictObject({ together: v.pipe(v.array(v.lazy(() => steps)), v.minLength(2)) }),
  about('Lists of steps that run side by side.', '几组步骤同时进行。'),
);
const stepKinds: Readonly<Record<string, v.GenericSchema<unknown, Step>>> = { ...plainKinds, together } as never;

/** The words that tell kinds of steps apart. */
export const stepKeywords: readonly string[] = Object.keys(stepKinds);
/** All kinds of steps, for whoever has to list them. */
export const stepOptions: readonly v.GenericSchema[] = Object.values(stepKinds);
const noStep = v.custom<Step>(() => false);

/** One thing that happens in a scene. Which kind it is meant to be is told by its word, so that what is wrong with it can be said. */
export const step: v.GenericSchema<unknown, Step> = v.lazy((input): v.GenericSchema<unknown, Step> => {
  const word = stepKeywords.find((known) => typeof input === 'object' && input !== null && Object.hasOwn(input, known));
  return (word && stepKinds[word]) || noStep;
});
const steps: v.GenericSchema<unknown, Step[]> = v.array(step);

export const judge = v.variant('check', [
  v.pipe(
    v.strictObject({ check: v.literal('mutual-exclusion'), key: v.optional(key) }),
    about('Nobody else has the lock while one holds it.', '任何时刻只有一个客户端持有锁。'),
  ),
  v.pipe(
    v.strictObject({
      check: v.literal('recovery'),
      key: v.optional(key),
      dead: v.optional(client),
      slack: v.optional(milliseconds),
    }),
    about('After a crash the lock is free again within its lease.', '持有者崩溃后，锁在租约之内重新可用。'),
  ),
  v.pipe(
    v.strictObject({ check: v.literal('self-wait'), key: v.optional(key) }),
    about('A client whose reply was lost does not wait for its own lock.', '回复丢失的客户端不会干等自己的锁。'),
  ),
]);
export type CheckerData = v.InferOutput<typeof judge>;

const claim = v.picklist(['holds', 'violated']);
const file = v.pipe(v.string(), v.nonEmpty(), about('A file in the folder of the lab.', '实验文件夹里的文件。'));
const slug = v.pipe(v.string(), v.regex(/^[a-z][a-z0-9-]*$/));

export const scene = v.strictObject({
  id: v.pipe(slug, about('As in the guides’ heading {#id}.', '与指南标题里的 {#id} 相同。')),
  clients: v.pipe(
    v.array(v.pipe(v.string(), v.regex(/^[A-Z][A-Za-z0-9]*$/))),
    v.minLength(1),
    about('Names of the client processes.', '客户端进程的名字。'),
  ),
  expect: v.pipe(v.record(v.string(), claim), about('What you claim of each kind of code.', '你对每份代码的断言。')),
  play: v.pipe(steps, about('What happens, step by step.', '依次发生的步骤。')),
  judge,
});
export type SceneData = v.InferOutput<typeof scene>;

export const labFile = v.strictObject({
  $schema: v.optional(v.string()),
  track: v.pipe(track, about('Where the tree lists it.', '实验在列表里归入哪一类。')),
  services: v.pipe(
    v.array(v.picklist(commonKinds)),
    v.minLength(1),
    about('The servers that the lab starts.', '实验要启动的服务器。'),
  ),
  role: v.pipe(
    v.picklist(['lock']),
    about('What the clients’ code is; a lock needs "redis".', '客户端代码扮演的角色；锁需要 "redis"。'),
  ),
  key,
  ttl: v.pipe(
    milliseconds,
    about('Length of a lease, ms, where a step says nothing else.', '租约长度（毫秒），步骤里可另行指定。'),
  ),
  work: v.pipe(
    milliseconds,
    about('Length of a work, ms, where a step says nothing else.', '干活的时长（毫秒），步骤里可另行指定。'),
  ),
  clients: v.pipe(
    v.array(v.strictObject({ id: slug, title: v.strictObject({ en: name, 'zh-cn': name }), file })),
    v.minLength(1),
    about('The code that the clients can run.', '客户端可以运行的代码。'),
  ),
  exercise: v.pipe(
    v.strictObject({ file, solution: file }),
    about('What the learner begins with, and your own answer.', '学习者的起点，以及你的答案。'),
  ),
  scenes: v.pipe(v.array(scene), v.minLength(1)),
});
export type LabFile = v.InferOutput<typeof labFile>;
