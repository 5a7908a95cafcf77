/** Collects the relayed requests as the steps of a recording, and counts them for the user. */
import type { RecordingState, SeenRequest } from '../../common/protocol/app/recording.ts';
import { isStatement } from '../../common/sql/analyze.ts';
import { valueText } from '../../common/sql/values.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { AppSandbox } from '../deploy/sandbox.ts';
import { inferOutcome, looksRefused, withOutcome } from '../deploy/traffic/outcome.ts';
import type { HttpResponse } from '../deploy/traffic/response.ts';
import { spendable } from '../search/proposals/measures.ts';
import { maxRequestLength, toAppRequest } from '../setup/init/requests/request.ts';
import { guest, type RecordedStep } from '../setup/recording/recorded-step.ts';
import { Recording } from '../setup/recording/recording.ts';
import type { OutcomeRule } from '../setup/service-file/config.ts';
import { endpointOf } from '../setup/service-file/endpoints.ts';
import { type DataUse, dataUseOf, isInsert, labelsOf, type Use } from './data-use.ts';
import type { Relayed } from './relay.ts';

export const maxRecorded = 2000;
const maxShown = 200;
/** The fewest endpoints that show a write to be routine. */
const minRoutine = 6;

const notText = text(
  `Its body is not text of at most ${maxRequestLength / 1024} KiB, so a scenario cannot hold it.`,
  `它的请求体不是 ${maxRequestLength / 1024} KiB 以内的文本，场景无法保存。`,
);
const tooLate = text(
  `A recording keeps only its first ${maxRecorded} requests.`,
  `一次录制只保留前 ${maxRecorded} 个请求。`,
);

export class Capture {
  readonly recording = new Recording();
  /** The write endpoints whose requests could not be kept. */
  readonly omitted = new Map<string, Text>();
  readonly #sandbox: AppSandbox;
  /** By position, so that the variants of a step have its data too. */
  readonly #details: { readonly use: DataUse; readonly response: HttpResponse }[] = [];
  readonly #endpoints = new Set<string>();
  /** The responses to writes, by the rule that they suggest. */
  readonly #byOutcome = new Map<string, HttpResponse[]>();
  #rule: OutcomeRule | undefined;
  #seen: SeenRequest[] = [];

  constructor(sandbox: AppSandbox) {
    this.#sandbox = sandbox;
  }

  get state(): Omit<RecordingState, 'url'> {
    return { requests: this.#seen, writeEndpoints: this.#endpoints.size, users: this.recording.users.length };
  }

  /** The rule that most responses to writes follow. A refused request may write too, for example to count the attempt. */
  get outcome(): OutcomeRule | undefined {
    const [usual = []] = [...this.#byOutcome.values()].sort((a, b) => b.length - a.length);
    const rule = inferOutcome(usual.slice(0, 1));
    // Such a rule would reject every response with other content.
    return rule?.success['$'] === undefined ? rule : undefined;
  }

  /** The answer can change, because later responses can show how the service reports a failure. */
  #successTest(response: HttpResponse): () => boolean {
    const known = new Map<string, boolean>();
    return () => {
      const rule = this.#rule;
      const key = JSON.stringify(rule);
      if (!known.has(key))
        known.set(
          key,
          (withOutcome(response, rule).status ?? 500) < 400 && (rule !== undefined || !looksRefused(response)),
        );
      return known.get(key) === true;
    };
  }

  useOf(step: RecordedStep): DataUse {
    return this.withoutRoutine(
      ('send' in step.step && this.#details[step.position]?.use) || { commands: [], writes: [] },
    );
  }

  withoutRoutine({ commands, writes }: DataUse): DataUse {
    const { ignore } = this.#sandbox.app.config;
    const matters = ({ command: { key, statement } }: Use): boolean =>
      !statement.subjects.every((name) =>
        ignore.some((one) => (key === undefined ? name.toLowerCase() === one.toLowerCase() : name.startsWith(one))),
      ) || statement.subjects.length === 0;
    return { commands: commands.filter(matters), writes: writes.filter(matters) };
  }

  /** Returns the tables that a filter writes for most endpoints, such as a user's last address. They would pair every request. */
  routineTables(): string[] {
    const writes = this.recording.steps.flatMap((step) =>
      this.useOf(step).writes.map(({ command }) => ({ command, endpoint: step.endpoint })),
    );
    const countOf = (some: typeof writes): number => new Set(some.map(({ endpoint }) => endpoint)).size;
    const byTable = Map.groupBy(
      writes.filter(({ command }) => isStatement(command.operation)),
      ({ command }) => command.statement.subjects[0] ?? '',
    );
    return [...byTable].flatMap(([table, own]) => {
      const shapes = Map.groupBy(own, ({ command }) => command.statement.shape);
      const most = Math.max(...Array.from(shapes.values(), countOf));
      const isRoutine = most >= minRoutine && most > countOf(writes) / 2 && shapes.size <= 2;
      return isRoutine && ![...shapes.keys()].some((shape) => spendable.test(shape)) ? table : [];
    });
  }

  /** Returns whether anything that the user sees has changed. Pages, scripts and images are not listed. */
  add({ request: raw, isText, response, commands }: Relayed): boolean {
    const { credentials, app } = this.#sandbox;
    const isRead = /^(GET|HEAD)$/.test(raw.method);
    const isEmpty = commands.length === 0 && isRead && response.body === '' && !response.headers['set-cookie'];
    if (raw.method === 'OPTIONS' || isEmpty) return false;
    const request = toAppRequest(isText ? raw : { ...raw, body: undefined });
    const endpoint = credentials.text(endpointOf(request));
    const use = this.withoutRoutine(dataUseOf(commands, endpoint));
    if (use.writes.length > 0 && (response.status ?? 500) < 300 && !looksRefused(response)) {
      const key = JSON.stringify(inferOutcome([response]));
      this.#byOutcome.set(key, [...(this.#byOutcome.get(key) ?? []), response]);
    }
    this.#rule = app.config.outcome ?? this.outcome;
    const succeeded = this.#successTest(response);
    const subjectsOf = (some: DataUse['writes']): string[] =>
      some.flatMap(({ command }) => command.statement.subjects.slice(0, 1));
    const stored = commands.flatMap(({ command: { operation, key, args, connection, statement } }) =>
      key !== undefined && !isStatement(operation) && statement.role === 'write'
        ? args.slice(1, 3).map((value) => ({ key, value: valueText(value), db: Number(connection.database ?? 0) }))
        : [],
    );
    const writes = labelsOf(use);
    let step: RecordedStep | undefined;
    if (isText && this.#details.length < maxRecorded) {
      const used = use.commands.flatMap(({ command }) => command.statement.subjects);
      const [changed, inserted] = [subjectsOf(use.writes), subjectsOf(use.writes.filter(isInsert))];
      step = this.recording.add({ request, response, succeeded, used, changed, inserted, stored });
      this.#details.push({ use, response });
    } else if (writes.length > 0 && !(isText && this.#endpoints.has(endpoint)))
      this.omitted.set(endpoint, isText ? tooLate : notText);
    if (writes.length > 0 && succeeded()) this.#endpoints.add(step?.endpoint ?? endpoint);
    if (commands.length === 0 && isRead) return false;
    const number = (this.#seen.at(-1)?.number ?? 0) + 1;
    const user = step?.user === guest ? undefined : step?.user;
    const seen = {
      number,
      endpoint,
      user,
      status: response.status,
      isRefused: !succeeded(),
      writes: credentials.json(writes),
    };
    this.#seen = [...this.#seen.slice(1 - maxShown), seen];
    return true;
  }
}
