/** The baseline of a run's cost: the same requests, sent to processes that have no links and no driver hooks. */
import { Agent } from 'node:http';
import { launchOf } from '../../src/break-my-service/deploy/processes/environment.ts';
import { Program } from '../../src/break-my-service/deploy/processes/program.ts';
import type { AppSandbox } from '../../src/break-my-service/deploy/sandbox.ts';
import { type HttpTarget, startRequest } from '../../src/break-my-service/deploy/traffic/http.ts';
import type { ScenarioRunner } from '../../src/break-my-service/search/scenario-runner.ts';
import type { Command } from '../../src/break-my-service/setup/service-file/config.ts';
import { freePort } from '../../src/common/platform/free-port.ts';
import { retryUntilReady } from '../../src/common/platform/timeouts.ts';
import { digits, median, timed } from './statistics.ts';

/** The duration of a run, and of the direct requests just before it, in milliseconds. */
export interface Sample {
  readonly measured: number;
  readonly plain: number;
}

export function rowOf(scenario: string, label: string, times: readonly Sample[]): string[] {
  const [measured, plain] = [median(times.map((one) => one.measured)), median(times.map((one) => one.plain))];
  return [scenario, label, String(times.length), digits(plain, 1), digits(measured, 1), digits(measured / plain, 2)];
}

export class DirectServices {
  instances: readonly HttpTarget[] = [];
  /** The port of each named service. An entry that is set before the start replaces a test double. */
  readonly ports = new Map<string, number>();
  readonly #programs: Program[] = [];

  /** Starts the named services and two instances at once, unless they are running. */
  async start(sandbox: AppSandbox): Promise<void> {
    if (this.#programs.length > 0) return;
    const { config } = sandbox.app;
    const named = Object.values(config.services).flatMap(({ name, start }) => (start ? { name, start } : []));
    for (const { name } of named) this.ports.set(name, await freePort());
    [this.instances] = await Promise.all([
      Promise.all([0, 1].map((i) => this.#launch(sandbox, config.start, i))),
      ...named.map(({ name, start }) => this.#launch(sandbox, start, name)),
    ]);
  }

  /** Times the scenario's `together` and `after` requests, sent one after another. The reset is not timed. */
  time({ deployment, scenario }: ScenarioRunner): Promise<number> {
    const { together, after } = deployment.scenario(scenario);
    const requests = [...together, ...after.filter((step) => 'send' in step)];
    return deployment.withCleanState(() =>
      timed(async () => {
        for (const [i, request] of requests.entries()) {
          const instance = this.instances[i < together.length ? i % 2 : 0] as HttpTarget;
          const { status } = await startRequest(instance, request).response;
          if (!status || (status >= 300 && !request.mayRefuse?.includes(status)))
            throw new Error(`${request.send} returned ${status}.`);
        }
      }),
    );
  }

  async stop(): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.kill()));
  }

  /** @param id the name of a service, or the index of an instance */
  async #launch(sandbox: AppSandbox, command: Command, id: string | number): Promise<HttpTarget> {
    const service = typeof id === 'string' ? id : undefined;
    const port = this.ports.get(service ?? '') ?? (await freePort());
    const own = { ...sandbox.directory.variables(this.ports), port };
    const launch = launchOf(sandbox, command, sandbox.endpoints, own, service);
    const env = { ...launch.env, PGAPPNAME: `direct-${id}` };
    this.#programs.push(new Program({ ...launch, env }, () => {}));
    const target = { host: '127.0.0.1', port, agent: new Agent({ keepAlive: true, timeout: 1000 }) };
    await retryUntilReady(AbortSignal.timeout(60_000), 20, async () => {
      if ((await startRequest(target, { send: 'GET /health' }).response).status !== 200) throw new Error('Not ready.');
    });
    return target;
  }
}
