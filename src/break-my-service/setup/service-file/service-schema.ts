/** The schema of an entry of `services`. */
import * as v from 'valibot';
import { route } from './route-schema.ts';
import {
  command,
  duration,
  faults,
  filled,
  matching,
  optional,
  prepareSteps,
  readyRequests,
  scalars,
} from './schema-parts.ts';
import { patterns } from './syntax.ts';

export const instances = optional(
  v.picklist([1, 2]),
  'The number of copies to run if it uses a sandbox server. Set it to 1 if you never deploy more than one. Default: 2.',
  '它使用沙箱服务器时运行的副本数。如果实际最多只部署一个，请设为 1。默认为 2。',
);

export const service = v.strictObject({
  start: optional(command, 'The command that starts the service.', '启动该服务的命令。'),
  instances,
  root: optional(
    filled,
    'The folder that its commands run in and its paths start from, relative to the top-level "root".',
    '其命令的运行目录，也是其各路径的起点，相对于顶层的 "root"。',
  ),
  env: optional(
    scalars,
    'Environment variables that add to or replace those in the top-level "env".',
    '环境变量，用于补充或覆盖顶层的 "env"。',
  ),
  ready: optional(
    readyRequests,
    'One or more read-only requests that return a status below 400 when it is ready. By default, it is ready when its port is open.',
    '一个或多个只读请求，就绪时应返回小于 400 的状态码。默认以端口可连接为就绪。',
  ),
  database: optional(
    filled,
    'The name of its own database. By default, it shares the database of the main service.',
    '其独立数据库的名称。默认与主服务共用数据库。',
  ),
  prepare: optional(prepareSteps, 'Steps that run once, before it starts.', '其启动之前执行一次的步骤。'),
  url: optional(
    filled,
    'The loopback address of a test double that is already running.',
    '已在运行的测试替身的回环地址。',
  ),
  host: optional(
    matching(patterns.host),
    'The outside host, or "host:port", whose HTTP, HTTPS and SMTP connections "routes" answers.',
    '外部主机或 "host:port"。发往它的 HTTP、HTTPS 和 SMTP 连接由 "routes" 应答。',
  ),
  routes: optional(
    v.record(v.string(), route),
    'The responses of a built-in test double, by method and path, such as "POST /refunds".',
    '内置测试替身的响应，以请求方法和路径为键，例如 "POST /refunds"。',
  ),
  reset: optional(
    command,
    'A request such as "POST /reset", or a command, that clears its state before each run.',
    '每次运行前用于清除其状态的请求（例如 "POST /reset"）或命令。',
  ),
  helper: optional(
    v.boolean(),
    'Whether it is a helper, such as a broker or registry. Its traffic is not decoded and gets no faults.',
    '是否为辅助程序，例如消息代理或注册中心。其流量不会被解码，也不会被注入故障。',
  ),
  faults: optional(
    faults,
    'The faults to inject at calls to the service and at its commands. Default: the top-level "faults".',
    '在对该服务的调用及其命令处注入的故障。默认为顶层的 "faults"。',
  ),
  gatewayTimeout: optional(
    duration,
    'The time after which a delayed call to the service gets a 504, as from a gateway. Default: 6s.',
    '对该服务的调用被延迟多久之后，像网关那样返回 504。默认为 6s。',
  ),
});

export type ServiceConfig = v.InferOutput<typeof service>;
