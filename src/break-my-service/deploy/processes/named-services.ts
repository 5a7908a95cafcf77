/** Starts, restarts and resets the entries of `services`. */
import { unlessAborted } from '../../../common/platform/timeouts.ts';
import { HumanError } from '../../../common/text/errors.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { NamedService } from '../../setup/service-file/config.ts';
import { runScript } from '../data/steps.ts';
import type { AppSandbox } from '../sandbox.ts';
import { type HttpTarget, send } from '../traffic/http.ts';
import { describeResponse } from '../traffic/response.ts';
import type { ServiceProcess } from './service-process.ts';

/** Stops the previous process, if there is one, and resolves when the new one is ready. */
type Launcher = (name: string, previous: ServiceProcess | undefined) => Promise<ServiceProcess>;

export class NamedServices {
  readonly #sandbox: AppSandbox;
  readonly #launch: Launcher;
  readonly #current = new Map<string, ServiceProcess>();
  /** The name of each service's second copy, once it has one. */
  readonly #copies = new Map<string, string>();
  readonly #starting = new Map<string, Promise<void>>();
  /** Aborted when a start fails, because other starts may be waiting for a call to that service. */
  #failure = new AbortController();

  constructor(sandbox: AppSandbox, launch: Launcher) {
    this.#sandbox = sandbox;
    this.#launch = launch;
  }

  /** The latest process of each copy of each service. Helpers take no part in runs. */
  get processes(): ServiceProcess[] {
    return [...this.#current.values()].filter(({ service }) => !service?.helper);
  }

  /** Starts those that are not running, one at a time, because each may migrate a schema or call another. */
  async startAll(): Promise<void> {
    for (const name of this.#sandbox.app.config.startOrder) await this.start(name);
  }

  /** Starts an entry and its dependencies, unless they are running. */
  async start(name: string): Promise<void> {
    if (!this.#sandbox.app.config.startOrder.includes(name) || this.#stopped(name).length === 0) return;
    const started = this.#starting.get(name) ?? this.#start(name).finally(() => this.#starting.delete(name));
    this.#starting.set(name, started);
    await unlessAborted(this.#failure.signal, started);
  }

  async addCopy(name: string, copy: string): Promise<void> {
    this.#copies.set(name, copy);
    await this.start(name);
  }

  /** @throws HumanError 'app-reset-failed' */
  async reset(which: 'helpers' | 'services'): Promise<void> {
    const { app, directory } = this.#sandbox;
    for (const service of Object.values(app.config.services)) {
      const { name, root, helper, reset } = service;
      if (!reset || helper !== (which === 'helpers')) continue;
      const copy = this.#current.get(this.#copies.get(name) ?? '');
      const first = service.hasAddress ? directory.target(name) : undefined;
      const cause = (await this.#reset(name, reset, first)) ?? (copy && (await this.#reset(name, reset, copy)));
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
    for (const started of directory.started.values()) started.latest.clear();
  }

  /** @throws HumanError 'app-start-failed' if a helper has exited, because a run without it proves nothing. */
  async requireHelpers(): Promise<void> {
    for (const one of this.#current.values())
      if (one.service?.helper && !one.isRunning) throw one.failure(await one.program.ended);
  }

  /** Returns the names of an entry's copies that are not running. */
  #stopped(name: string): string[] {
    return [name, this.#copies.get(name) ?? []].flat().filter((one) => !this.#current.get(one)?.isRunning);
  }

  async #start(name: string): Promise<void> {
    const { app, directory } = this.#sandbox;
    try {
      await this.requireHelpers();
      for (const other of app.config.services[name]?.dependencies ?? []) await this.start(other);
      for (const copy of this.#stopped(name)) {
        const ready = await this.#launch(copy, this.#current.get(copy));
        this.#current.set(copy, ready);
        directory.publish(name, ready);
      }
    } catch (error) {
      this.#failure.abort(error);
      this.#failure = new AbortController();
      throw error;
    }
  }

  /** Returns the cause of a failure. */
  async #reset(
    name: string,
    reset: NonNullable<NamedService['reset']>,
    target: HttpTarget | undefined,
  ): Promise<Text | undefined> {
    const { app, directory, signal } = this.#sandbox;
    if ('send' in reset) {
      const response = await unlessAborted(signal, send(target as HttpTarget, reset, app.config.requestTimeout));
      if (response.status !== undefined && response.status < 300) return undefined;
      const result = describeResponse(response);
      return text(`${reset.send} failed (${result}).`, `${reset.send} 失败（${result}）。`);
    }
    const label = reset.run.slice(0, 2).join(' ');
    const port = target?.port ?? 0;
    const { program, ending } = await runScript(this.#sandbox, {
      name: label,
      command: reset.run,
      path: ['services', name, 'reset'],
      variables: { ...directory.variables(new Map([[name, port]])), port },
      service: name,
    });
    if (program.succeeded) return undefined;
    return program.withOutput(text(`${label} ${ending.en}.`, `${label} ${ending['zh-cn']}。`));
  }
}
