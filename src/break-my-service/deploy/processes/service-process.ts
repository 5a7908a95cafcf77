/** An instance of the main service, a worker, a named service or a helper, with its own ports to the servers. */
import { Agent } from 'node:http';
import { freePort } from '../../../common/platform/free-port.ts';
import { until } from '../../../common/platform/timeouts.ts';
import { HumanError } from '../../../common/text/errors.ts';
import { joinSentences, type Text, text } from '../../../common/text/text.ts';
import { timersVariable } from '../../../servers/driver-hooks/timer-channel.ts';
import { isListening } from '../../../servers/network/listen.ts';
import { type Command, entryOf, type NamedService } from '../../setup/service-file/config.ts';
import type { Credentials } from '../isolation/credentials.ts';
import type { AppSandbox } from '../sandbox.ts';
import { Gateway, type Interceptor } from '../traffic/gateway.ts';
import { type HttpTarget, type Obstacle, readinessObstacle } from '../traffic/http.ts';
import { explainRejection } from '../traffic/server-errors.ts';
import { launchOf } from './environment.ts';
import type { Program } from './program.ts';
import { startProgram } from './start-program.ts';

/** All times are in milliseconds. */
const timing = {
  poll: 20,
  /** A readiness request that keeps returning 4xx has the wrong path, and a refused login will not succeed later. */
  refused: 10_000,
  /** Startup work is over when the process has sent nothing for this long, or after `startupWork` at the latest. */
  quiet: 60,
  startupWork: 1000,
  /** How long a restarted worker may take to send its first poll. */
  firstPoll: 30_000,
} as const;

export class ServiceProcess implements HttpTarget {
  host = '127.0.0.1';
  readonly port: number;
  /** Idle connections are closed early, so that a request never races with the server's keep-alive timeout. */
  readonly agent = new Agent({ keepAlive: true, timeout: 1000 });
  readonly credentials: Credentials;
  readonly gateway: Gateway;
  readonly program: Program;
  /** The worker's command, or undefined for any other process. */
  readonly worker: Command | undefined;
  /** The process's entry in `services`, if it has one. */
  readonly service: NamedService | undefined;
  /** Whether it is the second copy of a named service or a worker. */
  readonly isCopy: boolean;
  isReady = false;
  readonly #command: Command;
  readonly #sandbox: AppSandbox;
  #stopped: Promise<void> | undefined;

  private constructor(sandbox: AppSandbox, gateway: Gateway, port: number, worker: Command | undefined) {
    const { app, log, directory, guard } = sandbox;
    this.#sandbox = sandbox;
    this.credentials = sandbox.credentials;
    this.gateway = gateway;
    this.port = port;
    this.worker = worker;
    this.service = entryOf(app.config, this.name);
    this.isCopy = [this.service, ...app.config.workers].some((one) => one?.copy === this.name);
    this.#command = worker ?? this.service?.start ?? app.config.start;
    // A service's own address is the one that it must listen on.
    const own = { ...directory.variables(new Map(gateway.callPorts).set(gateway.service ?? this.name, port)), port };
    const launch = launchOf(sandbox, this.#command, gateway.endpoints, own, this.service?.name);
    const ports = [...gateway.callPorts.values(), port, gateway.timers.port, gateway.gatePort];
    guard.allow(ports.map((one) => ({ host: this.host, port: one })));
    launch.env[timersVariable] = String(gateway.timers.port);
    const isObserved = !this.service?.helper;
    if (isObserved) Object.assign(launch.env, guard.gateVariables(gateway.gatePort, launch));
    this.program = startProgram(sandbox, launch, gateway.endpoints, (line) => log(`${this.name}: ${line}`), isObserved);
  }

  static async launch(
    sandbox: AppSandbox,
    name: string,
    interceptor: Interceptor,
    worker?: Command,
  ): Promise<ServiceProcess> {
    // A helper has no link, so other processes need its port in advance.
    const entry = entryOf(sandbox.app.config, name);
    const port = entry?.helper ? sandbox.directory.target(name).port : await freePort();
    const gateway = await Gateway.open(name, sandbox, interceptor, entry?.name);
    try {
      return new ServiceProcess(sandbox, gateway, port, worker);
    } catch (error) {
      await gateway.close();
      throw error;
    }
  }

  get name(): string {
    return this.gateway.client.id;
  }

  /** Whether Distributed Lab has killed the process. */
  get isStopped(): boolean {
    return this.#stopped !== undefined;
  }

  get isRunning(): boolean {
    return !this.isStopped && !this.program.ending;
  }

  /**
   * @param waiting receives the reason why the process is not ready, whenever that reason changes
   * @param late the shapes of the startup commands that the program is known to send after it reports ready
   * @throws HumanError 'app-start-failed', or the signal's reason.
   */
  async untilReady(waiting: (reason: Text) => void = () => {}, late: readonly string[] = []): Promise<void> {
    const { app, signal, guard } = this.#sandbox;
    let deadline = performance.now() + app.config.startTimeout;
    let previous = '';
    const isReady = async (): Promise<boolean> => {
      const obstacle = await this.obstacle(Math.max(1000, deadline - performance.now()));
      signal.throwIfAborted();
      if (this.program.ending) throw this.failure(await this.program.ended);
      if (!obstacle) return true;
      const { status = 0 } = obstacle;
      const blocked = guard.blocked.all.at(-1)?.target;
      const { en, 'zh-cn': zh } = obstacle.reason;
      const reason = blocked ? text(`${en}; ${blocked} was blocked`, `${zh}；${blocked} 已被拦截`) : obstacle.reason;
      if (reason.en !== previous) waiting(reason);
      previous = reason.en;
      if (status >= 400 && (status < 500 || this.gateway.errors.login))
        deadline = Math.min(deadline, performance.now() + timing.refused);
      if (performance.now() <= deadline) return false;
      throw this.failure(text(`did not become ready: ${en}`, `未能就绪：${zh}`));
    };
    await until(isReady, { pause: timing.poll, signal });
    const { gateway } = this;
    const hasSentAll = (): boolean => !this.isRunning || late.every((shape) => gateway.shapes.has(shape));
    await until(hasSentAll, { pause: timing.poll, limit: app.config.settle, signal });
    const began = performance.now();
    const isWorking = (): boolean =>
      gateway.isBusy || performance.now() - Math.max(began, gateway.activeAt) < timing.quiet;
    await until(() => !isWorking(), { pause: timing.poll, limit: timing.startupWork });
    this.isReady = true;
  }

  /** Returns the reason why the process is not ready, if there is one. `limit` is in milliseconds. */
  async obstacle(limit: number): Promise<Obstacle | undefined> {
    if (this.worker) {
      return this.gateway.reached.size > 0 || this.gateway.shapes.size > 0
        ? undefined
        : { reason: text('it has not connected through the sandbox', '它还没有连接沙箱') };
    }
    if (this.service && !this.service.listens) return undefined;
    const { ready } = this.service ?? this.#sandbox.app.config;
    // A server that listens on 'localhost' may have only an IPv6 address.
    if (!(this.isReady && ready.length > 0) && !(await isListening(this))) {
      if (await isListening({ host: '::1', port: this.port })) this.host = '::1';
      else return { reason: text(`nothing is listening on port ${this.port}`, `端口 ${this.port} 上没有程序在监听`) };
    }
    return readinessObstacle(this, ready, limit);
  }

  /** Waits until the process, or a standby that takes over, has sent a command with one of these shapes, if there are any. */
  async untilPolling(polls: readonly string[], standby: readonly ServiceProcess[]): Promise<void> {
    const isOver = (): boolean =>
      !this.isRunning || [this, ...standby].some(({ gateway }) => polls.some((shape) => gateway.shapes.has(shape)));
    if (polls.length > 0)
      await until(isOver, { pause: timing.poll, limit: timing.firstPoll, signal: this.#sandbox.signal });
  }

  /** Kills the process, and then closes its connections and sessions. */
  stop(): Promise<void> {
    this.#stopped ??= this.program.kill().then(async () => {
      this.agent.destroy();
      await this.gateway.close();
      await this.gateway.expireSessions().catch((error) => this.#sandbox.log(`Could not end a session: ${error}`));
    });
    return this.#stopped;
  }

  /** @param what a clause such as 'exited with code 1' */
  failure(what: Text): HumanError {
    const command = this.#command.join(' ');
    const [who, next] = [this.#subject, this.#advice];
    const cause = text(`${who.en} (${command}) ${what.en}.`, `${who['zh-cn']}（${command}）${what['zh-cn']}。`);
    const { errors } = this.gateway;
    const rejection = errors.since(0);
    // Startup code often expects a statement to fail, so only a refused login replaces the usual advice.
    const advice = [rejection && explainRejection(rejection), errors.login ? undefined : next];
    return new HumanError(
      'app-start-failed',
      this.program.withOutput(cause),
      joinSentences(advice.flatMap((one) => one ?? [])),
    );
  }

  get #subject(): Text {
    const { name, service, worker } = this;
    if (service?.helper) return text(`The helper ${name}`, `辅助程序 ${name}`);
    if (service) return text(`The service ${name}`, `服务 ${name}`);
    return worker ? text('The worker', '后台进程') : text(`Instance ${name}`, `实例 ${name}`);
  }

  get #advice(): Text {
    const { root } = this.service ?? this.#sandbox.app;
    if (this.isCopy) {
      const single = this.worker ? '{ "start": …, "instances": 1 }' : '"instances": 1';
      return text(
        `${this.name} is a second copy, which tests races between copies. Let both run at once, for example without a fixed port. If you deploy only one, write ${single} in its entry.`,
        `${this.name} 是第二个副本，用于测试副本之间的竞争。请让两个副本能够同时运行，例如不要使用固定端口。如果实际只部署一个，请在其条目中写上 ${single}。`,
      );
    }
    if (this.worker)
      return text(
        `Check "workers" and "env". The command runs in ${root}. List an HTTP service, a test double or a broker in "services" instead.`,
        `请检查 "workers" 和 "env"。命令在 ${root} 中运行。HTTP 服务、测试替身和消息代理应改写在 "services" 中。`,
      );
    if (this.service)
      return text(
        `Check its "start", "env" and "ready". The command runs in ${root}, and must stay in the foreground and listen on \${port}. If it needs another service during startup, refer to that service in its own "env".`,
        `请检查它的 "start"、"env" 和 "ready"。命令在 ${root} 中运行，必须保持在前台并监听 \${port}。如果它在启动期间需要另一个服务，请在它自己的 "env" 中引用该服务。`,
      );
    return text(
      `Check "start", "env" and "ready". The command runs in ${root} and must stay in the foreground. Several instances run at once, so each must listen only on \${port}.`,
      `请检查 "start"、"env" 和 "ready"。命令在 ${root} 中运行，且必须保持在前台。多个实例会同时运行，因此每个实例只能监听 \${port}。`,
    );
  }
}
