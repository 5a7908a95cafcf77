/** Writes the plans of a recording as users and scenarios, beside those that the service file already has. */
import { isDeepStrictEqual } from 'node:util';
import type { AppFaultKind } from '../../../common/protocol/app/cases.ts';
import { hideCredentials, secretNamer, type VariableFor } from '../init/requests/hide-credentials.ts';
import { isExampleScenario } from '../init/scaffold.ts';
import type { JsonSource } from '../service-file/app-file-error.ts';
import type { Scenario } from '../service-file/config.ts';
import type { JsonEdit } from '../service-file/edit.ts';
import { parseExact } from '../service-file/exact-json.ts';
import { resolveScenario } from '../service-file/resolve.ts';
import type { AppRequest, AppUser, ScenarioStep, WrittenFile, WrittenScenario } from '../service-file/schema.ts';
import type { Secrets } from '../service-file/secrets-file.ts';
import { withRepetitions, withUserSteps } from '../service-file/users.ts';
import { storedValues, variablesUnder } from '../service-file/variables.ts';
import { guest, inOrder, type Link, type Plan, type RecordedStep, sourcesOf } from './recorded-step.ts';
import type { Recording } from './recording.ts';

type Users = Record<string, AppUser>;

const freeName = (
  base: string,
  isTaken: (name: string) => boolean,
  suffix = (n: number): string => ` (${n})`,
): string => {
  let name = base;
  for (let n = 2; isTaken(name); n++) name = base + suffix(n);
  return name;
};

export class Draft {
  /** Whether the service keeps its sessions in memory, so that each instance needs its own login. */
  isPerInstance = false;
  readonly #file: WrittenFile;
  readonly #recording: Recording;
  readonly #links: readonly Link[];
  readonly #secrets = new Map<string, string>();
  readonly #nameSecret: VariableFor;
  readonly #added: [name: string, plan: Plan, faults: AppFaultKind[] | undefined][] = [];

  constructor(source: JsonSource, recording: Recording) {
    this.#file = parseExact(source.json) as WrittenFile;
    this.#recording = recording;
    this.#links = [...recording.steps, ...sourcesOf(recording.steps)].flatMap(({ uses }) => uses);
    this.#nameSecret = secretNamer(this.#secrets, new Map(storedValues), variablesUnder(this.#file));
  }

  /** Whether a new `outcome` or `ignore` could change the result of a scenario that the user has written. */
  get hasOwnScenarios(): boolean {
    return Object.values(this.#file.scenarios ?? {}).some(
      (one) => !isExampleScenario(one) && resolveScenario(this.#file, withUserSteps({}, '', one)).canFailBuild,
    );
  }

  /** Returns a plan exactly as a search would read it from the file. */
  resolve(plan: Plan): Scenario {
    const users = { ...this.#file.users };
    const scenario = this.#write(users, plan);
    for (const [name, value] of this.#secrets) storedValues.set(name, value);
    return resolveScenario(this.#file, withUserSteps(users, '', scenario));
  }

  add(name: string, plan: Plan, faults?: AppFaultKind[]): void {
    this.#added.push([freeName(name, (one) => this.#added.some(([taken]) => taken === one)), plan, faults]);
  }

  /** Only adds to the file, apart from the example of `dlab init`. A scenario whose name or steps it has is omitted. */
  finish(settings: Pick<WrittenFile, 'outcome' | 'ignore'>): { edits: JsonEdit[]; added: string[]; secrets: Secrets } {
    const { users: earlier = {}, scenarios: existing = {} } = this.#file;
    let users: Users = { ...earlier };
    const scenarios: Record<string, WrittenScenario> = {};
    const stepsOf = ({ before = [], together }: WrittenScenario): unknown => [before, together];
    for (const [name, plan, faults] of this.#added) {
      const next = { ...users };
      const scenario = { ...this.#write(next, plan), ...(faults && { faults }), proposed: {} };
      const all = Object.values({ ...existing, ...scenarios });
      if (name in existing || all.some((one) => isDeepStrictEqual(stepsOf(one), stepsOf(scenario)))) continue;
      [users, scenarios[name]] = [next, scenario];
    }
    const added = Object.keys(scenarios);
    const edits: JsonEdit[] = [
      ...Object.entries(settings).flatMap(([name, value]) =>
        value ? { path: [name], value, before: 'scenarios' } : [],
      ),
      ...(this.#file.users ? [] : [{ path: ['users'], value: {}, before: 'scenarios' }]),
      ...Object.entries(users).flatMap(([user, value]): JsonEdit[] => {
        const steps = Object.entries(value.steps ?? {}).filter(([name]) => !earlier[user]?.steps?.[name]);
        return earlier[user]
          ? steps.map(([name, value]) => ({ path: ['users', user, 'steps', name], value }))
          : [{ path: ['users', user], value }];
      }),
      ...Object.entries(scenarios).map(([name, value]) => ({ path: ['scenarios', name], value })),
      ...Object.entries(existing).flatMap(([name, one]) =>
        isExampleScenario(one) ? { path: ['scenarios', name], value: undefined } : [],
      ),
    ];
    const needed = variablesUnder(edits.map(({ value }) => value));
    const secrets = new Map([...this.#secrets].filter(([name]) => needed.includes(`env:${name}`)));
    return { edits: added.length > 0 ? edits : [], added, secrets };
  }

  /** Adds the steps that a plan needs to `users`, without changing the objects that it holds. */
  #write(users: Users, { before, together }: Plan): WrittenScenario {
    const all = [...before, ...together];
    // A race between two registrations or logins must not follow that user's login.
    const loggedIn = new Set(
      all.flatMap((step) => (step.isLogin || this.#loginOf(step.user).includes(step) ? [] : step.user)),
    );
    const implied = [...loggedIn].flatMap((user) => this.#loginOf(user));
    const needed = [...all, ...implied].flatMap(({ uses }) => uses);
    const reference = (step: RecordedStep): string => {
      const user = this.#nameOf(users, loggedIn.has(step.user) && !step.isLogin ? step.user : guest);
      const { headers: shared = {}, steps = {} } = users[user] ?? {};
      // A list may lack the items that other scenarios need.
      const written = this.#step(step, step.exchange.changed.length > 0 ? this.#links : needed, shared);
      const name = freeName(step.endpoint, (one) => one in steps && !isDeepStrictEqual(steps[one], written));
      users[user] = { ...users[user], steps: { ...steps, [name]: written } };
      return `${user}: ${name}`;
    };
    const steps = before.filter((step) => !implied.includes(step)).map(reference);
    return { ...(steps.length > 0 && { before: withRepetitions(steps) }), together: together.map(reference) };
  }

  /** A login includes what it needs from anonymous requests, such as a captcha or a CSRF token. */
  #loginOf(user: string): RecordedStep[] {
    const logins = this.#recording.loginOf(user);
    return inOrder([...logins, ...sourcesOf(logins).filter((step) => [user, guest].includes(step.user))]);
  }

  /** Defines a user if necessary. One that the file has keeps its login, provided that it saves what the steps use. */
  #nameOf(users: Users, user: string): string {
    const steps = this.#loginOf(user);
    const login = steps.map((step) => this.#step(step, this.#links));
    const savedBy = (some: readonly ScenarioStep[] = []): string[] =>
      some.flatMap(({ save = {} }) => Object.keys(save));
    const own = this.#recording.steps.filter((step) => step.user === user && !step.isLogin && !steps.includes(step));
    const used = this.#recording.steps.flatMap(({ isLogin, uses }) =>
      isLogin ? [] : uses.map(({ variable }) => variable),
    );
    const needed = savedBy(login).filter((variable) => used.includes(variable));
    const name = freeName(
      user,
      (one) => one in users && !needed.every((variable) => savedBy(users[one]?.login).includes(variable)),
      (n) => `-${n}`,
    );
    if (users[name]) return name;
    const [first = {}, ...others] =
      user === guest ? [] : own.map((step) => (this.#step(step, []) as AppRequest).headers ?? {});
    const isShared = ([header, value]: [string, unknown]): boolean =>
      others.every((one) => one[header] === value) &&
      variablesUnder(value).every((one) => one.startsWith('env:') || needed.includes(one));
    const headers = Object.entries(first).filter(isShared);
    users[name] = {
      ...(login.length > 0 && { login }),
      ...(headers.length > 0 && { headers: Object.fromEntries(headers) }),
    };
    return name;
  }

  #step(recorded: RecordedStep, links: readonly Link[], shared: AppUser['headers'] = {}): ScenarioStep {
    const { step, exchange, isLogin } = recorded;
    const own = links.filter(({ source, variable }) => source === recorded && variable);
    const isSession = exchange.inserted.length === 0 && (isLogin || own.some((link) => link.isSession));
    const fields = {
      ...(own.length > 0 && { save: Object.fromEntries(own.map(({ variable, selector }) => [variable, selector])) }),
      ...(this.isPerInstance && isSession && { perInstance: true }),
    };
    if ('redis' in step) return { ...step, ...fields };
    const { send, headers = {}, ...content } = hideCredentials(step, [], this.#nameSecret);
    const extra = Object.entries(headers).filter(([name, value]) => shared[name] !== value);
    return { send, ...(extra.length > 0 && { headers: Object.fromEntries(extra) }), ...content, ...fields };
  }
}
