/** Chooses the requests that race, from the data that they use. */
import type { AppFaultKind } from '../../common/protocol/app/cases.ts';
import type { RecordingResult } from '../../common/protocol/app/recording.ts';
import { type Language, type Text, text } from '../../common/text/text.ts';
import type { Draft } from '../setup/recording/draft.ts';
import { guest, inOrder, type RecordedStep, sourcesOf } from '../setup/recording/recorded-step.ts';
import { alignedWith, sentBy } from '../setup/recording/variants.ts';
import type { Capture } from './capture.ts';
import { conflict, type DataUse } from './data-use.ts';
import { type Operation, operationsOf } from './operations.ts';
import type { Effect, Setup, Trials } from './trials.ts';

/** The most successes after which a request is still expected to reach a limit. */
const maxRepeats = 10;
const raceFaults: AppFaultKind[] = ['pause', 'skip-time'];

interface Tried extends Operation {
  readonly request: RecordedStep;
  readonly before: RecordedStep[];
  readonly use: DataUse;
}

export interface Generator {
  readonly capture: Capture;
  readonly trials: Trials;
  readonly draft: Draft;
  readonly language: Language;
  progress(message: Text): void;
}

/** Adds the scenarios to the draft: first the races, and then each request alone under the other faults. */
export async function generate(generator: Generator): Promise<Omit<RecordingResult, 'added'>> {
  const { capture, trials, draft, language, progress } = generator;
  const operations = operationsOf(capture);
  const untested = Array.from(capture.omitted, ([endpoint, reason]) => ({ endpoint, reason }));
  const tried: Tried[] = [];
  for (const [i, operation] of operations.entries()) {
    const { name, requests } = operation;
    progress(
      text(`Replaying ${name} (${i + 1} of ${operations.length})`, `正在重放 ${name}（${i + 1}/${operations.length}）`),
    );
    const { found: request, setup } = await firstThatWorks(requests.slice(0, 2), (one) => trials.setUp([one]));
    if (setup.why) {
      const { en, 'zh-cn': zh } = setup.why;
      untested.push({
        endpoint: request.endpoint,
        reason: text(`When it was replayed alone, ${en}.`, `单独重放时，${zh}。`),
      });
      continue;
    }
    const one = { ...operation, request, before: setup.before, use: setup.uses[0] as DataUse };
    if (!operation.isPartial) tried.push(one);
    await raceWithCopies(generator, one);
  }
  const notes: Text[] = [];
  const pairs = tried.flatMap((a, i) => tried.slice(i + 1).map((b) => [a, b] as const));
  const candidates = pairs.filter(
    ([a, b]) => !a.request.isLogin && !b.request.isLogin && conflict(a.use, b.use, false),
  );
  for (const [i, [a, b]] of candidates.entries()) {
    const name = text(`${a.name} with ${b.name}`, `${a.name} 与 ${b.name} 并发`);
    progress(
      text(
        `Trying ${name.en} (${i + 1} of ${candidates.length})`,
        `正在尝试 ${name['zh-cn']}（${i + 1}/${candidates.length}）`,
      ),
    );
    const why = await raceWithOther(generator, name[language], a, b);
    if (why) notes.push(name);
  }
  for (const { name, before, request } of tried)
    draft.add(text(`${name} under faults`, `${name} 遇到故障`)[language], { before, together: [request] });
  const known = [...operations.flatMap(({ requests }) => requests), ...untested].map(({ endpoint }) => endpoint);
  const idle = capture.recording.steps.flatMap(({ endpoint, isLogin }) =>
    isLogin || known.includes(endpoint) || /^(GET|HEAD) /.test(endpoint) ? [] : endpoint,
  );
  return {
    untested,
    notes: [notes.length > 0 && droppedPairs(notes), idle.length > 0 && withoutWrites([...new Set(idle)])].flatMap(
      (note) => note || [],
    ),
  };
}

const withoutWrites = (endpoints: readonly string[]): Text =>
  text(
    `These endpoints got no scenario, because they changed no data apart from logs and sessions: ${endpoints.join('; ')}.`,
    `以下接口除日志和会话之外没有改动数据，因此没有生成场景：${endpoints.join('；')}。`,
  );

const droppedPairs = (names: readonly Text[]): Text =>
  text(
    `These pairs were dropped, because no recorded state lets each request succeed on its own: ${names.map(({ en }) => en).join('; ')}.`,
    `以下组合已被舍弃，因为录制到的任何状态都无法让两个请求各自单独成功：${names.map((name) => name['zh-cn']).join('；')}。`,
  );

/** Returns the first option with a setup, or else the first option. */
async function firstThatWorks<Option>(
  options: readonly Option[],
  setUp: (option: Option) => Promise<Setup>,
): Promise<{ found: Option; setup: Setup }> {
  const results: { found: Option; setup: Setup }[] = [];
  for (const found of options) {
    const setup = await setUp(found);
    if (!setup.why) return { found, setup };
    results.push({ found, setup });
  }
  return results[0] as (typeof results)[number];
}

/** Races a request's first and last success with a copy, and with another user's request for the same data. */
async function raceWithCopies(
  { capture, trials, draft, language }: Generator,
  { name, requests, request, before }: Tried,
): Promise<void> {
  const repeated = (times: number): Promise<Effect[]> => trials.run({ before, together: Array(times).fill(request) });
  const twice = await repeated(2);
  const effects = twice.some(({ why }) => why) ? twice : await repeated(maxRepeats + 1);
  const repeats: RecordedStep[] = Array(Math.max(0, effects.findIndex(({ why }) => why) - 1)).fill(request);
  const copies = [request, request];
  draft.add(text(`${name} twice`, `${name} 发送两次`)[language], { before, together: copies }, raceFaults);
  const atLimit = text(`${name} twice at its limit`, `${name} 在上限处发送两次`)[language];
  if (repeats.length > 0) draft.add(atLimit, { before: [...before, ...repeats], together: copies }, raceFaults);
  if (request.isLogin || request.user === guest) return;
  const theirs = requests.filter(({ user }) => user !== request.user && user !== guest).slice(0, 1);
  const others = capture.recording.steps.filter(
    (step) => ![request.user, guest].includes(step.user) && !step.isLogin && step.exchange.succeeded(),
  );
  const copy = [...theirs, ...others.slice(-1)].slice(0, 1).map((other) => sentBy(request, other));
  const differs = (one: RecordedStep): boolean => JSON.stringify(one.step) !== JSON.stringify(request.step);
  for (const peer of [...theirs, ...copy].filter(differs)) {
    const together = [request, peer];
    // Another user's own request is tried only if it may concern the same rows.
    if (theirs.includes(peer) && !conflict(capture.useOf(request), capture.useOf(peer))) continue;
    // The copy may need more than a login, such as the page with its user's CSRF token.
    const needed = inOrder([...capture.recording.loginOf(peer.user), ...sourcesOf([peer])]);
    const setup = await (theirs.includes(peer)
      ? trials.setUp(together)
      : trials.each([...new Set([...before, ...needed])], together));
    if (setup.why || !setup.isConflict) continue;
    const exhausting = [...setup.before, ...repeats];
    const isShared = repeats.length > 0 && !(await trials.each(exhausting, together)).why;
    return draft.add(
      text(`${name} by two users`, `${name} 由两个用户发送`)[language],
      { before: isShared ? exhausting : setup.before, together },
      raceFaults,
    );
  }
}

/** Races two operations on the same rows. Returns the reason if they cannot both succeed. */
async function raceWithOther(
  { trials, draft }: Generator,
  name: string,
  a: Tried,
  b: Tried,
): Promise<Text | undefined> {
  const matching = (first: RecordedStep, { requests, request }: Tried): RecordedStep =>
    alignedWith(requests.find(({ user }) => user === first.user) ?? request, first);
  // A user sends a request only for that user's own rows.
  const asOwner = (first: RecordedStep, second: RecordedStep): RecordedStep[][] => {
    const isTheirs =
      second.user === first.user ||
      second.uses.some(({ isSession, source }) => !isSession && source.user === second.user);
    return [...(isTheirs ? [] : [[first, sentBy(second, first)]]), [first, second]];
  };
  const options = [
    ...asOwner(b.request, matching(b.request, a)),
    ...asOwner(a.request, matching(a.request, b)),
    ...a.requests.slice(1, 2).map((other) => [other, b.request]),
  ];
  const distinct = new Map(
    options.map((pair) => [
      pair
        .map(({ step }) => JSON.stringify(step))
        .sort()
        .join(),
      pair,
    ]),
  );
  const reasons: (Text | undefined)[] = [];
  for (const together of distinct.values()) {
    const setup = await trials.setUp(together);
    if (!setup.why && setup.isConflict) return void draft.add(name, { before: setup.before, together }, raceFaults);
    // One user's requests that use different rows need no scenario.
    if (!setup.why && together[0]?.user === together[1]?.user) return undefined;
    reasons.push(setup.why);
  }
  return reasons.every(Boolean) ? reasons[0] : undefined;
}
