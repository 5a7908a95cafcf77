/** An instance of the service or a worker, with its own ports to the servers. */
import { Agent } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { freePort } from '../../common/platform/free-port.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import { HumanError } from '../../common/protocol/errors.ts';
import { type Text, text } from '../../common/protocol/text.ts';
import { joinSentences } from '../../engine/checkers/core/message-formatting.ts';
import { isListening } from '../../servers/network/listen.ts';
import type { Credentials } from '../isolation/credentials.ts';
import type { CommandLine } from '../service-file/schema.ts';
import { parseDuration, splitCommand } from '../service-file/syntax.ts';
import { launchOf } from './environment.ts';
import { Gateway, type Interceptor } from './gateway.ts';
import { describeResponse, type HttpTarget, send } from './http.ts';
import type { Program } from './program.ts';
import type { AppSandbox } from './sandbox.ts';
import { startProgram } from './start-program.ts';

/** All times are in milliseconds. */
const timing = {
  poll: 20,
  /** A readiness request that keeps returning 4xx has the wrong path, so there is no need to wait for the timeout. */
  refused: 10_000,
  /** Startup work is over when the process has sent nothing for this long, or after `startupWork` at the latest. */
  quiet: 60,
  startupWork: 1000,
} as const;

export class ServiceProcess implements HttpTarget {
  host = '127.0.0.1';
  readonly port: number;
  /** Idle connections are closed early, so that a request never races with the server's keep-alive timeout. */
  readonly agent = new Agent({ keepAlive: true, timeout: 1000 });
  readonly credentials: Credentials;
  readonly gateway: Gateway;
  readonly program: Program;
  /** The worker's command, or undefined for an instance. */
  readonly worker: CommandLine | undefined;
  isReady = false;
  readonly #sandbox: AppSandbox;
  #stopped: Promise<void> | undefined;

  private constructor(sandbox: AppSandbox, gateway: Gateway, port: number, worker: CommandLine | undefined) {
    const { app, log } = sandbox;
    this.#sandbox = sandbox;
    this.credentials = sandbox.credentials;
    this.gateway = gateway;
    this.port = port;
    this.worker = worker;
    const launch = launchOf(sandbox, worker ?? app.config.start, gateway.endpoints, { port });
    this.program = startProgram(sandbox, launch, gateway.endpoints, (line) => log(`${this.name}: ${line}`));
  }

  static async launch(
    sandbox: AppSandbox,
    name: string,
    interceptor: Interceptor,
    worker?: CommandLine,
  ): Promise<ServiceProcess> {
    return new ServiceProcess(sandbox, await Gateway.open(name, sandbox, interceptor), await freePort(), worker);
  }

  get name(): string {
    return this.gateway.client.id;
  }

  /** Whether Distributed Lab has killed the process. */
  get isStopped(): boolean {
    return this.#stopped !== undefined;
  }

  /**
   * @param waiting receives the reason why the process is not ready, whenever that reason changes
   * @throws HumanError 'app-start-failed', or the signal's reason.
   */
  async untilReady(waiting: (reason: Text) => void = () => {}): Promise<void> {
    const { app, signal } = this.#sandbox;
    let deadline = performance.now() + parseDuration(app.config.startTimeout ?? '2m');
    for (let previous = ''; ; await delay(timing.poll)) {
      const obstacle = await unlessAborted(signal, this.obstacle(Math.max(1000, deadline - performance.now())));
      if (this.program.ending) throw this.#failed(await this.program.ended);
      if (!obstacle) break;
      const { reason, status = 0 } = obstacle;
      if (reason.en !== previous) waiting(reason);
      previous = reason.en;
      if (status >= 400 && status < 500) deadline = Math.min(deadline, performance.now() + timing.refused);
      if (performance.now() > deadline)
        throw this.#failed(text(`did not become ready: ${reason.en}`, `未能就绪：${reason['zh-cn']}`));
    }
    const { gateway } = this;
    const began = performance.now();
    const isWorking = (): boolean =>
      gateway.isBusy || performance.now() - Math.max(began, gateway.activeAt) < timing.quiet;
    while (isWorking() && performance.now() - began < timing.startupWork) await delay(timing.poll);
    await this.#sandbox.isolation.connections.check();
    this.isReady = true;
  }

  /** Returns the reason why the process is not ready, if there is one. `limit` is in milliseconds. */
  async obstacle(limit: number): Promise<{ readonly reason: Text; readonly status?: number | undefined } | undefined> {
    if (this.worker) {
      return this.gateway.reached.size > 0
        ? undefined
        : { reason: text('it has not connected through the sandbox', '它还没有连接沙箱') };
    }
    const requests = [this.#sandbox.app.config.ready ?? []].flat();
    // A server that listens on 'localhost' may have only an IPv6 address.
    if (!(this.isReady && requests.length > 0) && !(await isListening(this))) {
      if (await isListening({ host: '::1', port: this.port })) this.host = '::1';
      else return { reason: text(`nothing is listening on port ${this.port}`, `端口 ${this.port} 上没有程序在监听`) };
    }
    for (const line of requests) {
      const response = await send(this, { send: line }, limit);
      if (response.status !== undefined && response.status < 400) continue;
      const result = describeResponse(response);
      const reason = this.credentials.json(text(`${line} failed (${result})`, `${line} 失败（${result}）`));
      return { reason, status: response.status };
    }
    return undefined;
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

  #failed(what: Text): HumanError {
    const { root, config } = this.#sandbox.app;
    const command = splitCommand(this.worker ?? config.start).join(' ');
    const who = this.worker ? text('The worker', '后台进程') : text(`Instance ${this.name}`, `实例 ${this.name}`);
    const cause = text(`${who.en} (${command}) ${what.en}.`, `${who['zh-cn']}（${command}）${what['zh-cn']}。`);
    const next = this.worker
      ? text(
          `Check "workers" and "env". The command runs in ${root}.`,
          `请检查 "workers" 和 "env"。命令在 ${root} 中运行。`,
        )
      : text(
          `Check "start", "env" and "ready". The command runs in ${root} and must stay in the foreground. Several instances run at once, so each must listen only on \${port}.`,
          `请检查 "start"、"env" 和 "ready"。命令在 ${root} 中运行，且必须保持在前台。多个实例会同时运行，因此每个实例只能监听 \${port}。`,
        );
    const { withheld } = this.#sandbox.isolation;
    return new HumanError(
      'app-start-failed',
      this.program.withOutput(cause),
      withheld ? joinSentences([next, withheld]) : next,
    );
  }
}
