/** Starts, restarts and resets the entries of `services`. */
import { unlessAborted } from '../../common/platform/timeouts.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { NamedService } from '../service-file/config.ts';
import { describeResponse, send } from './http.ts';
import type { AppSandbox } from './sandbox.ts';
import type { ServiceProcess } from './service-process.ts';
import { runScript } from './steps.ts';

/** Stops the previous process, if there is one, and resolves when the new one is ready. */
type Launcher = (name: string, previous: ServiceProcess | undefined) => Promise<ServiceProcess>;

export class NamedServices {
  readonly #sandbox: AppSandbox;
  readonly #launch: Launcher;
  readonly #current = new Map<string, ServiceProcess>();
  readonly #starting = new Map<string, Promise<void>>();
  /** Aborted when a start fails, because other starts may be waiting for a call to that service. */
  #failure = new AbortController();

  constructor(sandbox: AppSandbox, launch: Launcher) {
    this.#sandbox = sandbox;
    this.#launch = launch;
  }

  /** The latest process of each service. Helpers take no part in runs. */
  get processes(): ServiceProcess[] {
    return [...this.#current.values()].filter(({ service }) => !service?.helper);
  }

  /** Starts those that are not running, one at a time, because each may migrate a schema or call another. */
  async startAll(): Promise<void> {
    for (const name of this.#sandbox.app.config.startOrder) await this.start(name);
  }

  /** Starts an entry and its dependencies, unless they are running. */
  async start(name: string): Promise<void> {
    if (!this.#sandbox.app.config.startOrder.includes(name) || this.#current.get(name)?.isRunning) return;
    const started = this.#starting.get(name) ?? this.#start(name).finally(() => this.#starting.delete(name));
    this.#starting.set(name, started);
    await unlessAborted(this.#failure.signal, started);
  }

  /** @throws HumanError 'app-reset-failed' */
  async reset(which: 'helpers' | 'services'): Promise<void> {
    const { app, directory } = this.#sandbox;
    for (const service of Object.values(app.config.services)) {
      const { name, root, helper, reset } = service;
      const cause = reset && helper === (which === 'helpers') && (await this.#reset(service, reset));
      if (!cause) continue;
      throw new HumanError(
        'app-reset-failed',
        text(`${name} could not be reset: ${cause.en}`, `无法重置 ${name}：${cause['zh-cn']}`),
        'send' in reset
          ? text(
              `Check that ${name} is running, and that its "reset" request returns a 2xx status.`,
              `请确认 ${name} 正在运行，且其 "reset" 请求返回 2xx 状态码。`,
            )
          : text(
              `Fix its "reset" command, which runs in ${root}. It must also succeed when there is nothing to clear.`,
              `请修正其 "reset" 命令，它在 ${root} 中运行。即使没有可清除的内容，该命令也必须成功。`,
            ),
      );
    }
    for (const double of directory.doubles) double.reset();
  }

  /** @throws HumanError 'app-start-failed' if a helper has exited, because a run without it proves nothing. */
  async requireHelpers(): Promise<void> {
    for (const one of this.#current.values())
      if (one.service?.helper && !one.isRunning) throw one.failure(await one.program.ended);
  }

  async #start(name: string): Promise<void> {
    const { app, directory } = this.#sandbox;
    try {
      await this.requireHelpers();
      for (const other of app.config.services[name]?.dependencies ?? []) await this.start(other);
      const ready = await this.#launch(name, this.#current.get(name));
      this.#current.set(name, ready);
      directory.publish(name, ready);
    } catch (error) {
      this.#failure.abort(error);
      this.#failure = new AbortController();
      throw error;
    }
  }

  /** Returns the cause of a failure. */
  async #reset(
    { name, hasAddress }: NamedService,
    reset: NonNullable<NamedService['reset']>,
  ): Promise<Text | undefined> {
    const { app, directory, signal } = this.#sandbox;
    if ('send' in reset) {
      const response = await unlessAborted(signal, send(directory.target(name), reset, app.config.requestTimeout));
      if (response.status !== undefined && response.status < 300) return undefined;
      const result = describeResponse(response);
      return text(`${reset.send} failed (${result}).`, `${reset.send} 失败（${result}）。`);
    }
    const label = reset.run.slice(0, 2).join(' ');
    const { program, ending } = await runScript(this.#sandbox, {
      name: label,
      command: reset.run,
      path: ['services', name, 'reset'],
      variables: { port: hasAddress ? directory.target(name).port : 0 },
      service: name,
    });
    if (program.succeeded) return undefined;
    return program.withOutput(text(`${label} ${ending.en}.`, `${label} ${ending['zh-cn']}。`));
  }
}
