/** The schema of a service file, such as `.distributed-lab/app.json`. See docs/reference/service-file.md. */
import * as v from 'valibot';
import { appWarningNames } from '../../../common/protocol/app/results.ts';
import { sandboxKinds } from '../../../common/protocol/inspector/records.ts';
import { about } from '../../../common/protocol/text-schema.ts';
import {
  command,
  database,
  duration,
  faults,
  filled,
  matching,
  optional,
  prepareSteps,
  readyRequests,
  redisStep,
  requestLine,
  scalars,
  sqlStep,
  status,
} from './schema-parts.ts';
import { instances, service } from './service-schema.ts';
import { patterns } from './syntax.ts';

/** The default path of the service file, relative to the workspace root. */
export const defaultAppFile = '.distributed-lab/app.json';

/** The maximum number of requests in `together`. */
export const maxTogether = 6;

/** The maximum number of requests in a scenario that is compared with every serial order. */
export const maxSerial = 3;

const servers = v.array(v.picklist(sandboxKinds));
const bodyValue = v.nullable(v.union([v.string(), v.number(), v.boolean()]));
const bodyFields = v.record(v.string(), v.union([bodyValue, v.pipe(v.array(bodyValue), v.minLength(1))]));

const outcome = v.strictObject({
  success: v.pipe(
    bodyFields,
    about(
      'The values that a successful response has, by selector. A list allows any of its values, and null allows a missing or empty field.',
      '成功的响应应具有的值，以选择器为键。列表表示其中任意一个值，null 表示字段不存在或为空。',
    ),
  ),
  serverError: optional(
    bodyFields,
    'The values that make a failure a server error, by selector. Any other failure is then a refusal.',
    '表示服务器错误的值，以选择器为键。设置后，其他失败都视为拒绝。',
  ),
});

const stepFields = {
  name: optional(filled, 'The name that reports show.', '报告中显示的名称。'),
  save: optional(
    v.record(v.string(), matching(patterns.selector)),
    'Variables to set from the result, each with a selector such as "$.user.id". Not allowed in "together".',
    '要从结果中保存的变量及其选择器，例如 "$.user.id"。不能用于 "together"。',
  ),
  expect: optional(
    bodyFields,
    'The values that the result must have, by selector. A list allows any of its values. Not allowed in "together".',
    '结果必须具有的值，以选择器为键。列表表示其中任意一个值。不能用于 "together"。',
  ),
  perInstance: optional(
    v.boolean(),
    'Whether a step in "before" or "after" runs for each instance, with separate variables. By default, it runs once, on A.',
    '"before" 或 "after" 中的步骤是否对每个实例各执行一次，并分别保存变量。默认只在实例 A 上执行一次。',
  ),
};

const request = v.strictObject({
  send: v.pipe(
    requestLine,
    about('The method and path, such as "POST /orders".', '请求方法和路径，例如 "POST /orders"。'),
  ),
  service: optional(
    filled,
    'The entry of "services" that receives a request in "before" or "after". Default: the main service.',
    '接收 "before" 或 "after" 中请求的 "services" 条目。默认为主服务。',
  ),
  headers: optional(scalars, 'The request headers.', '请求头。'),
  json: optional(v.unknown(), 'A JSON body.', 'JSON 请求体。'),
  form: optional(scalars, 'A URL-encoded form body.', 'URL 编码的表单请求体。'),
  body: optional(v.string(), 'A text body.', '文本请求体。'),
  ...stepFields,
  times: optional(
    v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(maxTogether)),
    'The number of copies of a request in "together". Default: 1.',
    '"together" 中该请求的份数。默认为 1。',
  ),
  retry: optional(
    v.boolean(),
    'Whether a request in "together" is retried after a 5xx or no response. Enable it only if the real caller retries.',
    '"together" 中的请求收到 5xx 或没有响应时是否重试。仅当真实的调用方会重试时才启用。',
  ),
  mayRefuse: optional(
    v.array(status),
    'The statuses that are normal refusals. They are neither retried nor reported as errors.',
    '表示正常拒绝的状态码。它们不会触发重试，也不会被报告为错误。',
  ),
});

const scenarioSteps = [
  request,
  v.strictObject({ ...redisStep.entries, ...stepFields }),
  v.strictObject({
    run: v.pipe(command, about('A script. Its standard output is its result.', '脚本，其标准输出即为结果。')),
    ...stepFields,
  }),
] as const;

const userStep = matching(patterns.userStep);

const user = v.strictObject({
  login: optional(
    v.array(v.union(scenarioSteps)),
    'The steps that run once in a scenario, before the user’s first step.',
    '在每个场景中，于该用户的第一个步骤之前执行一次的步骤。',
  ),
  headers: optional(scalars, 'The headers of all requests in "steps".', '"steps" 中所有请求共用的请求头。'),
  steps: optional(
    v.record(v.string(), v.union(scenarioSteps)),
    'Steps by name. A scenario lists one as "<user>: <name>" in "before" or "together".',
    '以名称为键的步骤。场景在 "before" 或 "together" 中用 "<用户>: <名称>" 引用它们。',
  ),
});

const sqlService = optional(
  filled,
  'The entry of "services" in whose database the SQL runs. Default: the main service.',
  '在 "services" 中哪个条目的数据库里执行该 SQL。默认为主服务。',
);

const invariants = {
  noRows: optional(
    v.record(v.string(), v.union([filled, v.strictObject({ query: filled, server: database, service: sqlService })])),
    'Named SQL queries that must return no rows.',
    '不得返回任何行的 SQL 查询，以名称为键。',
  ),
  responses: optional(
    v.record(v.string(), matching(patterns.condition)),
    'Named conditions on the responses, such as "at most one 200".',
    '响应必须满足的条件，以名称为键，例如 "at most one 200"。',
  ),
  calls: optional(
    v.record(v.string(), matching(patterns.callCondition)),
    'Named conditions on the calls that took effect at a built-in test double, such as "at most one POST /refunds".',
    '在内置测试替身上生效的调用必须满足的条件，以名称为键，例如 "at most one POST /refunds"。',
  ),
  serial: optional(
    v.record(v.string(), v.array(filled)),
    'Requires an outcome that some serial order of the requests also has. The value lists what is not compared, such as "article.views".',
    '要求结果与这些请求的某种串行顺序一致。其值列出不参与比较的内容，例如 "article.views"。',
  ),
};

const scenario = v.strictObject({
  before: optional(
    v.array(v.union([...scenarioSteps, v.strictObject({ ...sqlStep.entries, service: sqlService }), userStep])),
    'Requests, Redis commands, scripts and SQL files that set up each run. They run in order, without faults. Where possible, runs start from a snapshot of their result.',
    '每次运行前用于准备数据的请求、Redis 命令、脚本和 SQL 文件。它们按顺序执行，不注入故障。条件允许时，各次运行直接从其结果的快照开始。',
  ),
  together: v.pipe(
    v.array(v.union([request, userStep])),
    v.minLength(1),
    about(
      `The concurrent requests, at most ${maxTogether}. Each goes to the less busy of instances A and B.`,
      `并发请求，最多 ${maxTogether} 个，每个请求发往实例 A 和 B 中较空闲的一个。`,
    ),
  ),
  after: optional(
    v.array(v.union(scenarioSteps)),
    'Requests, Redis commands and scripts that check the result of each run. They run in order, without faults.',
    '每次运行后用于检查结果的请求、Redis 命令和脚本。它们按顺序执行，不注入故障。',
  ),
  ...invariants,
  commands: optional(
    v.record(v.string(), command),
    'Named commands that must exit with code 0.',
    '退出码必须为 0 的命令，以名称为键。',
  ),
  proposed: optional(
    v.strictObject(invariants),
    'Invariants to review. Their violation leaves the scenario undecided. If it is empty, the next search fills it from the serial runs.',
    '待审阅的不变量。违反它们时，场景的结果为未定。留空时，下一次搜索会根据串行运行的结果填写。',
  ),
  faults: optional(
    v.array(faults.item),
    'The faults to inject in this scenario. With none, it can fail but not pass. Default: the top-level "faults".',
    '本场景要注入的故障。如果为空，场景可能失败，但不会通过。默认为顶层的 "faults"。',
  ),
});

export const appFile = v.strictObject({
  $schema: v.optional(v.string()),
  root: optional(
    filled,
    'The folder that commands run in and paths start from, relative to this file. Default: the workspace root, or the current folder in a terminal.',
    '命令的运行目录，也是各路径的起点，相对于本文件。默认为工作区根目录；在终端中则为当前目录。',
  ),
  start: v.pipe(
    command,
    about(
      'The command that starts one instance of the service. It runs without a shell.',
      '启动一个服务实例的命令，不经过 shell 运行。',
    ),
  ),
  workers: optional(
    v.array(v.union([...command.options, v.strictObject({ start: command, instances })])),
    'Commands that start separate background processes. One that uses a sandbox server runs twice, unless it is written as { "start": …, "instances": 1 }.',
    '启动独立后台进程的命令。使用沙箱服务器的命令会运行两个副本，除非写成 { "start": …, "instances": 1 }。',
  ),
  services: optional(
    v.record(v.string(), service),
    'The services, test doubles and helpers that the service uses, by name.',
    '服务用到的其他服务、测试替身和辅助程序，以名称为键。',
  ),
  env: optional(scalars, 'Environment variables for all commands.', '所有命令使用的环境变量。'),
  servers: optional(
    servers,
    'Servers to start in addition to those that the variables in this file refer to.',
    '除本文件中的变量所引用的服务器之外，还要启动的服务器。',
  ),
  redisPassword: optional(
    v.boolean(),
    'Whether Redis requires a password. Set it to false if the service cannot be given one. Only programs on this machine can then connect without it. Default: true.',
    'Redis 是否需要密码。如果服务无法配置密码，请设为 false，此时只有本机的程序可以免密码连接。默认为 true。',
  ),
  lowerCaseTableNames: optional(
    v.boolean(),
    'Whether MySQL and MariaDB ignore the case of table and database names, as they do on Windows. Default: false.',
    'MySQL 和 MariaDB 是否像在 Windows 上一样忽略表名和数据库名的大小写。默认为 false。',
  ),
  ready: optional(
    readyRequests,
    'One or more read-only requests that return a status below 400 when an instance is ready. By default, an instance is ready when its port is open.',
    '一个或多个只读请求，实例就绪时应返回小于 400 的状态码。默认以端口可连接为就绪。',
  ),
  outside: optional(
    v.array(matching(patterns.address)),
    'What the service may connect to outside the sandbox: "host:port", a host, or the path of a Unix socket. It gets no faults, and its data is not reset.',
    '允许服务连接的、位于沙箱之外的地址："host:port"、主机名或 Unix 套接字的路径。这些连接不会被注入故障，其中的数据也不会重置。',
  ),
  unneeded: optional(
    v.array(filled),
    'Blocked addresses, files and programs that the requests work without. They stay blocked, but are not reported.',
    '请求并不依赖的、被拦截的地址、文件和程序。它们仍会被拦截，但不再报告。',
  ),
  unfenced: optional(
    v.array(filled),
    'Programs and native drivers that may run on a machine without a fence, where nothing keeps them in the sandbox.',
    '允许在没有围栏的机器上运行的程序和原生驱动。在这样的机器上，无法把它们限制在沙箱之内。',
  ),
  lazy: optional(
    servers,
    'Servers that the service first connects to during a scenario. If a program runs unfenced, the service must connect to all others before the first request.',
    '服务在场景运行时才首次连接的服务器。如果有程序在没有围栏的情况下运行，服务必须在第一个请求之前连接其余所有服务器。',
  ),
  readOnly: optional(
    v.array(filled),
    'Large files and folders that the service does not change. They are linked instead of copied.',
    '服务不会改动的大文件和文件夹。它们只会被链接，不会被复制。',
  ),
  prepare: optional(prepareSteps, 'Steps that run once, before the service starts.', '服务启动之前执行一次的步骤。'),
  recordPort: optional(
    v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65_535)),
    'The loopback port on which a recording takes requests, such as the one that your front end calls. Default: a free port.',
    '录制时接收请求的本机端口，例如前端所调用的端口。默认使用一个空闲端口。',
  ),
  users: optional(
    v.record(matching(patterns.userName), user),
    'The logins and steps that scenarios share, by user.',
    '各场景共用的登录和步骤，以用户名为键。',
  ),
  scenarios: optional(v.record(v.string(), scenario), 'The scenarios to test, by name.', '要测试的场景，以名称为键。'),
  outcome: optional(
    outcome,
    'How the body of a 2xx response reports success or failure. By default, only the HTTP status counts.',
    '2xx 响应的响应体如何表示成功或失败。默认只看 HTTP 状态码。',
  ),
  ignore: optional(
    v.array(filled),
    'Tables, key prefixes and path prefixes whose commands get no faults. Their data is still reset.',
    '不注入故障的表、键前缀和路径前缀。其中的数据仍会被重置。',
  ),
  settle: optional(
    duration,
    'The time that background work needs after the last response. Default: up to 1s.',
    '最后一个响应之后，后台任务完成所需的时间。默认最多 1s。',
  ),
  skipTime: optional(
    v.array(duration),
    'The durations to skip while a request is paused. The longest also releases the messages that wait for a TTL. Default: the length of the lease that the request holds.',
    '请求暂停期间要跳过的时长。其中最长的一项还会释放正在等待 TTL 的消息。默认为该请求所持租约的时长。',
  ),
  faults: optional(
    faults,
    'The faults to inject, from "pause", "long-pause", "slow-commit", "crash", "restart-peer", "drop-reply", "skip-time", "server-error" and "drop-request", at calls "unavailable", "bad-gateway", "late-request", "slow-callee" and "duplicate", and at messages "late-message", "redeliver" and "restart-broker". Default: all except "duplicate".',
    '要注入的故障，可选 "pause"、"long-pause"、"slow-commit"、"crash"、"restart-peer"、"drop-reply"、"skip-time"、"server-error" 和 "drop-request"，用于调用的 "unavailable"、"bad-gateway"、"late-request"、"slow-callee" 和 "duplicate"，以及用于消息的 "late-message"、"redeliver" 和 "restart-broker"。默认为除 "duplicate" 之外的全部故障。',
  ),
  secondFaults: optional(
    v.boolean(),
    'Whether a retry, a compensation or a redelivery that follows a fault gets faults too. Default: true.',
    '故障之后出现的重试、补偿或重新投递是否也被注入故障。默认为 true。',
  ),
  failOn: optional(
    v.array(v.picklist(['warnings', ...appWarningNames])),
    'The advisory warnings that fail a run. "warnings" selects all of them. Default: none.',
    '会导致运行失败的提示性警告，"warnings" 表示全部警告。默认为空。',
  ),
  allow: optional(
    v.array(v.picklist([...appWarningNames, 'message-unhandled'])),
    'The observed failures and warnings that are intended, such as "5xx". They do not affect the result. Default: none.',
    '属于预期行为的故障表现和警告，例如 "5xx"。它们不影响结果。默认为空。',
  ),
  allPauses: optional(
    v.boolean(),
    'Whether to run equivalent pauses and crashes, and every iteration of a loop. Set it if requests share state outside the servers and the project’s files. Default: false.',
    '是否连等价的暂停和宕机，以及循环的每一轮，也全部运行。如果请求之间共享服务器和项目文件之外的状态，请设为 true。默认为 false。',
  ),
  spare: optional(
    v.boolean(),
    'Whether a running spare may replace a crashed instance if the startup cannot affect the scenario. Default: true.',
    '启动过程不会影响场景时，是否允许用已启动的备用实例替换宕机的实例。默认为 true。',
  ),
  startTimeout: optional(
    duration,
    'The time limit for an instance to become ready. Default: 2m.',
    '实例就绪的时间上限。默认为 2m。',
  ),
  requestTimeout: optional(
    duration,
    'The time limit for a response. Once a command has failed or timed out, every request of that run gets at least the default. Default: 15s.',
    '等待响应的时间上限。一旦有命令失败或超时，这次运行的每个请求至少会得到默认的时长。默认为 15s。',
  ),
});

/** The file as it was written. Code outside this folder uses the types in `config.ts`. */
export type WrittenFile = v.InferOutput<typeof appFile>;
export type WrittenScenario = v.InferOutput<typeof scenario>;
export type AppUser = v.InferOutput<typeof user>;
/** The file with the steps of `users` in place of their names. */
export type AppFile = Omit<WrittenFile, 'scenarios'> & { scenarios: Record<string, AppScenario> };
export type AppScenario = Omit<WrittenScenario, 'before' | 'together'> & {
  before?: Exclude<NonNullable<WrittenScenario['before']>[number], string>[] | undefined;
  together: AppRequest[];
  /** Whether every request of `together` is a step of a user. */
  hasUsers?: true;
};
export type AppRequest = v.InferOutput<typeof request>;
export type OutcomeRule = v.InferOutput<typeof outcome>;
export type ScenarioStep = v.InferOutput<(typeof scenarioSteps)[number]>;
export type RedisStep = v.InferOutput<typeof redisStep>;
export type Proposals = NonNullable<AppScenario['proposed']>;
export type SqlStep = v.InferOutput<typeof sqlStep>;
export type CommandLine = v.InferOutput<typeof command>;
