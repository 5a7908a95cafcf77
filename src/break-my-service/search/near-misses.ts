/** Finds the conditions that matched nothing although similar calls or responses occurred. They may be mistyped. */
import { type Text, text } from '../../common/text/text.ts';
import { isCounted } from '../run/call-counts.ts';
import { finalAttempts } from '../run/invariants.ts';
import type { AppStage } from '../run/stage.ts';
import { callVariablesIn, routesFor } from '../setup/service-file/call-conditions.ts';
import type { AppConfig, Invariants } from '../setup/service-file/config.ts';
import { matchesStatus, parseCallCondition, parseCondition } from '../setup/service-file/syntax.ts';
import { countVariable, variablesUnder } from '../setup/service-file/variables.ts';

export class NearMisses {
  readonly #config: AppConfig;
  /** The routes of test doubles at which a call took effect. */
  readonly #routes = new Set<object>();
  readonly #statuses = new Set<number | undefined>();

  constructor(config: AppConfig) {
    this.#config = config;
  }

  record(stage: AppStage): void {
    for (const { response } of finalAttempts(stage)) this.#statuses.add(response?.status);
    for (const { call, connection } of stage.trace.deliveries.filter(isCounted).map((one) => one.call.command)) {
      const filter = { route: `${call?.method} ${call?.path}`, service: connection.server, containing: '' };
      for (const { route } of routesFor(this.#config, filter)) this.#routes.add(route);
    }
  }

  /** @param matched the conditions and variables that have counted a call or a response */
  notes(invariants: Invariants, matched: ReadonlySet<string>): Text[] {
    const occurred = (status: string): boolean => [...this.#statuses].some((one) => matchesStatus(status, one));
    const conditions = Object.values(invariants.calls).map((one) => [one, parseCallCondition(one)] as const);
    const calls = [...new Map([...conditions, ...callVariablesIn(invariants)])].flatMap(([written, filter]) => {
      if (matched.has(written) || !routesFor(this.#config, filter).some(({ route }) => this.#routes.has(route)))
        return [];
      return text(
        `Calls to the same route took effect, but none matched "${written}". Check it for a typing error.`,
        `同一路由上有调用生效，但没有一个与“${written}”匹配。请检查其中是否有拼写错误。`,
      );
    });
    const missed = Object.values(invariants.responses).filter((written) => {
      const { status, containing } = parseCondition(written);
      return !matched.has(written) && ((containing && occurred(status)) || (status[0] === '2' && occurred('2xx')));
    });
    const counts = variablesUnder(invariants).filter((written) => {
      const [, status = ''] = countVariable.exec(written) ?? [];
      return status[0] === '2' && !occurred(status);
    });
    const responses = [...new Set([...missed, ...counts])].map((written) =>
      text(
        `No response matched "${written}". Check its status and text against the serial responses.`,
        `没有任何响应与“${written}”匹配。请对照串行运行的响应，检查其中的状态码和文本。`,
      ),
    );
    return [...calls, ...responses];
  }
}
