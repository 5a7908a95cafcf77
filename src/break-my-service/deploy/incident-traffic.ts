/**
 * Runs two instances of an incident's project in the Inspector's sandbox, and sends them ordinary traffic. Nothing is
 * reset or checked. The project gets its own schema and key prefix, so other data in the sandbox is not touched.
 */
import { randomBytes } from 'node:crypto';
import { Agent } from 'node:http';
import { resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeSource } from '../../common/platform/files/text-encoding.ts';
import { freePort } from '../../common/platform/free-port.ts';
import { ownerEnvironment } from '../../common/platform/processes/owned-resources.ts';
import { unlessAborted, until } from '../../common/platform/timeouts.ts';
import type { SandboxKind } from '../../common/protocol/inspector/records.ts';
import { errorMessage, HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { nameOption } from '../../inspector/origins/program-name.ts';
import type { Endpoint } from '../../servers/core/admin.ts';
import { channelVariable } from '../../servers/driver-hooks/channel.ts';
import { withPostgres } from '../../servers/postgres/connection.ts';
import type { Command, HttpRequest } from '../setup/service-file/config.ts';
import type { App } from '../setup/service-file/read.ts';
import { expand, expandJson, type Variables } from '../setup/service-file/variables.ts';
import { instanceNames } from './deployment.ts';
import { jdkVariables, ownLaunchOf } from './processes/environment.ts';
import { Program } from './processes/program.ts';
import { type HttpTarget, readinessObstacle, send } from './traffic/http.ts';
import { describeResponse } from './traffic/response.ts';
import { TestDouble } from './traffic/test-double.ts';

const rounds = 20;
/** In milliseconds. */
const timing = { response: 5000, slowCall: 4000, betweenRounds: 300, poll: 100 } as const;

export interface TrafficOptions {
  readonly app: App;
  /** The requests of a step are concurrent. They can use `${n}`, the round, and `${m}`, which no round has. */
  readonly steps: readonly (readonly HttpRequest[])[];
  /** A test double that answers some POST calls late. */
  readonly slow?: { readonly service: string; readonly every: number };
  readonly signal: AbortSignal;
  progress(message: Text): void;
  print(line: Text): void;
  /** Called after the last round. The instances run until it resolves. */
  finished(urls: string[]): Promise<void>;
}

type Start = (command: Command, port: number) => Program;

/** @throws HumanError 'no-sandbox', 'app-prepare-failed' or 'app-start-failed', or the signal's reason. */
export async function sendTraffic(options: TrafficOptions): Promise<void> {
  const { app, signal, progress } = options;
  const { postgres, endpoints } = sandboxEndpoints(process.env);
  const id = randomBytes(3).toString('hex');
  const schema = `incident_${id}`;
  const jdk = await jdkVariables(app);
  const doubles = await startDoubles(options);
  const programs: Program[] = [];
  const start: Start = (command, port) => {
    const launch = ownLaunchOf(app, command, endpoints, { ...doubles.variables, ...jdk, port });
    // Without the hooks, the Inspector shows no source lines, which would give the cause away.
    const { [channelVariable]: _, JAVA_TOOL_OPTIONS, ELECTRON_RUN_AS_NODE, ...inherited } = process.env;
    const own = {
      PGOPTIONS: `-c search_path=${schema}`,
      SPRING_DATASOURCE_URL: `${launch.env['SPRING_DATASOURCE_URL']}&currentSchema=${schema}`,
      REDIS_PREFIX: `${id}:`,
    };
    const program = new Program(
      { ...launch, env: { ...inherited, ...launch.env, ...own, ...ownerEnvironment() } },
      () => {},
    );
    programs.push(program);
    return program;
  };
  try {
    await prepare(options, start, (sql) =>
      withPostgres(postgres, (client) =>
        client.query(`CREATE SCHEMA IF NOT EXISTS ${schema}; SET search_path = ${schema}; ${sql}`),
      ),
    );
    progress(text('Starting two instances', '正在启动两个实例'));
    const instances = await Promise.all(instanceNames.map((name) => startInstance(options, start, name)));
    options.print(text(`The tables are in the schema ${schema}.`, `数据表位于 schema ${schema} 中。`));
    for (let n = 1; n <= rounds; n++) {
      if (await unlessAborted(signal, sendRound(options, instances, n))) continue;
      // Further rounds would only bury a hang in the Inspector.
      options.print(text('A request got no response, so no more are sent.', '有请求没有收到响应，因此不再继续发送。'));
      break;
    }
    await options.finished(instances.map(({ host, port }) => `http://${host}:${port}`));
  } finally {
    await Promise.all([...programs.map((program) => program.kill()), doubles.close()]);
  }
}

/** Only the sandbox sets the hooks' variable together with its own account. */
function sandboxEndpoints(env: NodeJS.ProcessEnv): { postgres: Endpoint; endpoints: Map<SandboxKind, Endpoint> } {
  const { PGHOST, PGPORT, PGUSER, PGPASSWORD = '', PGDATABASE = '', REDIS_HOST, REDIS_PORT, REDIS_PASSWORD = '' } = env;
  const host = '127.0.0.1';
  if (!env[channelVariable] || PGUSER !== 'sandbox' || PGHOST !== host || REDIS_HOST !== host) {
    throw new HumanError(
      'no-sandbox',
      text('Traffic needs a sandbox with Redis and Postgres.', '发送流量需要包含 Redis 和 Postgres 的沙箱。'),
      text(
        'Put "dlab up redis postgres --" before the command. In the editor, list both servers in distributedLab.sandbox.servers.',
        '请在命令前加上“dlab up redis postgres --”。在编辑器中，请把这两个服务器加入 distributedLab.sandbox.servers。',
      ),
    );
  }
  const postgres = { host, port: Number(PGPORT), user: PGUSER, password: PGPASSWORD, database: PGDATABASE };
  const redis = { host, port: Number(REDIS_PORT), password: REDIS_PASSWORD };
  return { postgres, endpoints: new Map<SandboxKind, Endpoint>().set('postgres', postgres).set('redis', redis) };
}

async function startDoubles({
  app,
  slow,
  print,
}: TrafficOptions): Promise<{ variables: Variables; close(): Promise<unknown> }> {
  const variables: Record<string, string> = {};
  const doubles: TestDouble[] = [];
  for (const { name, routes } of Object.values(app.config.services)) {
    let calls = 0;
    const double = await TestDouble.start(routes ?? {}, async (call, reply) => {
      const isSlow = slow?.service === name && call.startsWith('POST') && ++calls % slow.every === 0;
      const line = `    ${name}: ${call} → ${describeResponse(reply)}`;
      print(isSlow ? text(`${line} (slow response)`, `${line}（响应缓慢）`) : text(line, line));
      if (isSlow) await delay(timing.slowCall, undefined, { ref: false });
    });
    const { host, port } = await double.address();
    variables[`${name}.url`] = `http://${host}:${port}`;
    doubles.push(double);
  }
  return { variables, close: () => Promise.all(doubles.map((double) => double.close())) };
}

const fixProject = text('Fix the project, and send the traffic again.', '请修正项目，然后重新发送流量。');

async function prepare(
  { app, signal, progress }: TrafficOptions,
  start: Start,
  execute: (sql: string) => Promise<unknown>,
): Promise<void> {
  for (const step of app.config.prepare) {
    if ('sql' in step) {
      await readUserFile(resolve(app.root, step.sql))
        .then((bytes) => execute(decodeSource(bytes)))
        .catch((error: unknown) => {
          const why = errorMessage(error);
          const cause = text(`Cannot load ${step.sql}: ${why}`, `无法加载 ${step.sql}：${why}`);
          throw new HumanError('app-prepare-failed', cause, fixProject);
        });
    } else if ('build' in step) {
      const name = step.build.join(' ');
      progress(text(`Running ${name}`, `正在运行 ${name}`));
      const program = start(step.build, 0);
      const { en, 'zh-cn': zh } = await program.finish(signal);
      const cause = program.withOutput(text(`"${name}" ${en}.`, `“${name}”${zh}。`));
      if (!program.succeeded) throw new HumanError('app-prepare-failed', cause, fixProject);
    }
  }
}

async function startInstance(
  { app: { config }, signal }: TrafficOptions,
  start: Start,
  name: string,
): Promise<HttpTarget> {
  const target = { host: '127.0.0.1', port: await freePort(), agent: new Agent() };
  const program = start([...config.start, nameOption + name], target.port);
  const isOver = async (): Promise<boolean> =>
    program.ending !== undefined || !(await readinessObstacle(target, config.ready, timing.response));
  const inTime = await until(isOver, { pause: timing.poll, limit: config.startTimeout, signal });
  if (inTime && !program.ending) return target;
  const { en, 'zh-cn': zh } = program.ending ? await program.ended : text('did not become ready', '未能就绪');
  throw new HumanError('app-start-failed', program.withOutput(text(`The service ${en}.`, `服务${zh}。`)), fixProject);
}

/** Returns whether every request got a response. */
async function sendRound(
  { steps, print }: TrafficOptions,
  instances: readonly HttpTarget[],
  n: number,
): Promise<boolean> {
  const variables = { n, m: n + rounds };
  let isAnswered = true;
  // The Inspector labels commands with the same time.
  const time = new Date().toLocaleTimeString('en-GB', {
    hour: '2-digit',
    minute: '2-digit',
    second: '2-digit',
    fractionalSecondDigits: 3,
  });
  print(text(`Round ${n} of ${rounds} at ${time}`, `第 ${n} 轮，共 ${rounds} 轮，${time}`));
  for (const requests of steps) {
    const printed = new Set<string>();
    const exchanges = requests.map(async (request, i) => {
      const response = await send(instances[i % 2] as HttpTarget, request, timing.response, variables);
      const body = request.json === undefined ? '' : ` ${JSON.stringify(expandJson(request.json, variables))}`;
      const line = `  ${instanceNames[i % 2]}: ${expand(request.send, variables)}${body} → ${describeResponse(response)}`;
      if (!printed.has(line)) print(text(line, line));
      printed.add(line);
      isAnswered &&= response.status !== undefined;
    });
    await Promise.all(exchanges);
  }
  await delay(timing.betweenRounds);
  return isAnswered;
}
