/** A round of code reviews. The learner answers first, and runs on real servers then settle the question. */
import * as vscode from 'vscode';
import {
  isMarked,
  isRightAnswer,
  type ReviewItem,
  reviewsOf,
  roundOf,
  studiedLabs,
} from '../../common/course/code-reviews.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { Marks } from '../../common/protocol/lab-lesson.ts';
import type { PracticePage, ReviewInfo } from '../../common/protocol/practice.ts';
import {
  reviewSearch,
  type SearchExtent,
  type SearchResult,
  solvesExercise,
} from '../../common/protocol/search-result.ts';
import { cancelledError } from '../../common/text/errors.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { exerciseSearchSummary, untestedSituations } from '../../common/verdicts/search-summary.ts';
import type { Host, Target } from '../actions/host.ts';
import { startLab, startServers } from '../actions/lab-actions.ts';
import { pick } from '../actions/quick-picks.ts';
import { prepareClient, runScene, setLatestHistory } from '../actions/run-scene.ts';
import { codeLanguage, onCodeLanguageChange } from '../editor/code-language.ts';
import { documentUri } from '../editor/document-viewer.ts';
import { commands } from '../manifest-ids.ts';
import type { LabRequestOptions } from '../processes/lab-process.ts';
import { readSearchResult } from '../processes/message-validation.ts';
import { stepMode } from '../step/step-mode.ts';
import { localize } from '../ui/notifications.ts';
import { pickLine } from './pick-line.ts';
import { type Action, type Offer, type Part, Practice } from './practice-page.ts';

/** `isPartial` is set while the answer rests on the protecting scene, because no search was complete. */
type Response = Part & { readonly line?: number | undefined; readonly isPartial?: true };

/** A round's whole state, which is saved for a reload. */
interface Round {
  /** The IDs of the reviews. */
  readonly reviews: readonly string[];
  /** After the last review, this is their number. */
  readonly index: number;
  /** The response to each answer, by review ID. */
  readonly responses: Readonly<Record<string, Response>>;
}

/** Starts a round on the studied labs, on one lab, or on one review if the target names its client. */
export async function reviewCode(host: Host, target: Target & { readonly round?: Round } = {}): Promise<void> {
  const [labs, learning] = await Promise.all([host.catalogue(), host.learning.read()]);
  if (target.round) return reviewAt(host, labs, target.round)?.show();
  const hasRun = ({ id, scenes }: LabInfo): boolean =>
    learning.labs[id]?.done?.some((step) => step !== 'idea') ||
    host.session.resultsOf(id).some(({ scene }) => scenes.some((one) => one.id === scene));
  const own = labs.filter(({ id, reviews }) => id === target.lab && reviews);
  const named = reviewsOf(own).filter(({ review }) => review.id === target.client);
  const mixed = own.length > 0 ? roundOf(own, learning) : roundOf(labs, learning, studiedLabs(labs, hasRun));
  const reviews = (named.length > 0 ? named : mixed).map(({ review }) => review.id);
  await reviewAt(host, labs, { reviews, index: 0, responses: {} })?.open();
}

/** Returns undefined if a saved round names a review that no longer exists. */
function reviewAt(host: Host, labs: readonly LabInfo[], round: Round): Review | undefined {
  const item = reviewsOf(labs).find(({ review }) => review.id === (round.reviews[round.index] ?? round.reviews.at(-1)));
  return item && new Review(host, item, round);
}

class Review extends Practice {
  readonly #item: ReviewItem;
  #round: Round;
  #hasRun = false;
  #listener: vscode.Disposable | undefined;
  #compiling: AbortController | undefined;

  constructor(host: Host, item: ReviewItem, round: Round) {
    super(host);
    this.#item = item;
    this.#round = round;
  }

  /** Shows the page without starting servers. */
  show(): void {
    this.take();
    const { session } = this.host;
    const dispose = session.onChange(() => {
      if (session.state.client !== this.#item.review.id) void this.stop();
    });
    const language = onCodeLanguageChange(() => this.update());
    this.#listener = vscode.Disposable.from(language, { dispose });
  }

  async open(): Promise<void> {
    const { lab, review } = this.#item;
    const { session, process, panel } = this.host;
    // A run in progress would keep the selection.
    if (session.live) await process.request({ method: 'abort' });
    this.show();
    await startLab(this.host, lab.id, { client: review.id });
    if (!this.isShown) return;
    panel.page.focus();
    // The code compiles while the learner reads it. The check reports any error.
    this.#compiling = new AbortController();
    this.#prepare({ signal: this.#compiling.signal, progress() {} }).catch(() => {});
  }

  override close(): Promise<void> {
    this.#listener?.dispose();
    return super.close();
  }

  protected override stop(): Promise<void> {
    this.#compiling?.abort(cancelledError());
    return super.stop();
  }

  get #marks(): Marks {
    const { marks } = this.#item.review;
    return (marks.find(({ language }) => language === codeLanguage()) ?? marks[0]) as Marks;
  }

  protected describe(offer: Offer, isChecking: boolean): PracticePage {
    const { review } = this.#item;
    const { reviews, index, responses } = this.#round;
    const [number, total] = [Math.min(index + 1, reviews.length), reviews.length];
    const proceed = (label: Text): Action => offer('next', label, () => this.#proceed());
    const page = {
      client: review.id,
      kind: text(`Code review ${number} of ${total}`, `代码评审 ${number}/${total}`),
      title: text('Is this safe?', '这段代码安全吗？'),
      steps: [],
      others: [],
      showsRun: this.#hasRun,
      reopening: { command: commands.reviewCode, target: { round: this.#round } },
    };
    if (index === total) {
      const next = offer('round', text('Another round', '再来一轮'), () => reviewCode(this.host));
      return { ...page, title: text('Your score', '你的成绩'), next, parts: [score(this.#round)], showsRun: false };
    }
    const response = responses[review.id];
    if (response) {
      const { line, isPartial, ...part } = response;
      const isOpen = !isChecking && (isPartial || part.tone === 'note');
      const again = isOpen ? [offer('again', text('Search again', '重新搜索'), () => this.#settle(line))] : [];
      const next = proceed(number < total ? text('Next review', '下一题') : text('Show the score', '查看成绩'));
      return { ...page, next, parts: [{ ...part, links: [...again, ...this.#links(offer)] }], marks: this.#marks };
    }
    const options = [
      offer('approve', text('Approve: it meets the requirement', '通过：代码满足需求'), () => this.#settle(undefined)),
      offer('mark', text('Reject: mark the faulty line…', '不通过：标出有问题的代码行…'), () => this.#mark()),
    ];
    const instruction = text(
      'Read the code in the editor, and then decide. Runs on real servers check your answer.',
      '请先阅读编辑器中的代码，再做决定。随后会在真实服务器上运行这份代码，检验你的答案。',
    );
    return {
      ...page,
      next: { ...offer('step', text('Try to break it first', '先试着攻破它'), () => this.#step()), skips: true },
      others: [proceed(text('Skip', '跳过'))],
      parts: [
        { heading: text('Requirement', '需求'), text: review.requirement },
        { heading: text('Your review', '你的评审'), text: instruction, options },
      ],
    };
  }

  async #proceed(): Promise<void> {
    await this.stop();
    const round = { ...this.#round, index: this.#round.index + 1 };
    const next = reviewAt(this.host, await this.host.catalogue(), round);
    return round.index < round.reviews.length ? next?.open() : next?.show();
  }

  async #step(): Promise<void> {
    const { lab, review } = this.#item;
    const items = (lab.challenges ?? []).map(({ id, title }) => ({ label: localize(title), value: id }));
    const prompt = text(
      'Choose a goal. This code may make it impossible.',
      '选择一个目标。在这份代码上，它未必能达成。',
    );
    const challenge = items.length > 1 ? await pick(items, localize(prompt)) : items[0]?.value;
    if (challenge) await stepMode(this.host).open(lab, { challenge, client: review.id });
  }

  async #mark(): Promise<void> {
    const line = await pickLine(documentUri(this.#marks.file));
    if (line && this.isShown) await this.#settle(line);
  }

  #prepare(options: LabRequestOptions): Promise<{ program?: string }> {
    return prepareClient(this.host, this.#item.lab, { scene: '', client: this.#item.review.id }, options);
  }

  /** Safe code is answered after its scene, while the search continues. Other code is answered by its known failure. */
  #settle(line: number | undefined): Promise<void> {
    const { host } = this;
    const { lab, review } = this.#item;
    const marks = this.#marks;
    return this.check(text('Running the code', '正在运行代码'), async (options) => {
      const code = await this.#prepare(options);
      await startServers(host, lab);
      if (this.#round.responses[review.id]) this.showAnswer();
      else if (review.scene) {
        options.signal?.throwIfAborted();
        this.#hasRun = true;
        const run = await runScene(host, { lab: lab.id, scene: review.scene, client: review.id }, options);
        if (run?.verdict.reason === 'cancelled') return;
        if (run?.verdict.outcome === 'holds' && !run.verdict.incomplete) await this.#respond(marks, line);
      }
      const request = { method: 'search', client: review.id, ...code, ...reviewSearch } as const;
      // A search that is stopped may have seen a failure.
      const partial = (soFar: unknown): void => {
        const result = readSearchResult(soFar);
        if (result.found) void this.#respond(marks, line, result);
      };
      const search = (extent: SearchExtent): Promise<SearchResult> =>
        host.process.request({ ...request, extent }, { ...options, partial }).then(readSearchResult);
      const known = await search('replay');
      await this.#respond(marks, line, known.found ? known : await search(request.extent));
    });
  }

  /** @param result is omitted after the protecting scene has passed */
  async #respond(marks: Marks, line: number | undefined, result?: SearchResult): Promise<void> {
    const { lab, review } = this.#item;
    const { responses } = this.#round;
    const wasPartial = responses[review.id]?.isPartial;
    const response = responseTo(review, marks, line, result, wasPartial);
    this.#round = { ...this.#round, responses: { ...responses, [review.id]: { ...response, line } } };
    this.#hasRun ||= result?.found === true;
    this.showAnswer();
    if (result?.found) await setLatestHistory(this.host, result.file);
    if (response.tone === 'note' && !wasPartial) return;
    await this.host.learning.changeLab(lab.id, ({ reviews: { [review.id]: _withdrawn, ...others } = {} }) => ({
      reviews:
        response.tone === 'note' ? others : { ...others, [review.id]: response.tone === 'right' ? 'right' : 'missed' },
    }));
  }

  #links(offer: Offer): Action[] {
    const { lab, review } = this.#item;
    const { source } = review;
    const openLab = (): Promise<void> => this.stop().then(() => startLab(this.host, lab.id));
    return [
      offer('lab', text(`Lab: ${lab.title.en}`, `实验：${lab.title['zh-cn']}`), openLab),
      ...(source ? [offer('source', reported, () => vscode.env.openExternal(vscode.Uri.parse(source)))] : []),
    ];
  }
}

/** An answer counts if the search confirmed the review's verdict, or if the scene did and the search saw no failure. */
function responseTo(
  review: ReviewInfo,
  marks: Marks,
  line?: number,
  result?: SearchResult,
  wasPartial = false,
): Response {
  const { safe, explanation } = review;
  if (!result || (wasPartial && !result.found && !result.unconfirmed && !solvesExercise(result))) {
    const details = [explanation, result ? exerciseSearchSummary(result) : onlyScene, line !== undefined && comesBack];
    return {
      tone: line ? 'wrong' : 'right',
      heading: passedScene(line),
      text: joinSentences(details),
      isPartial: true,
    };
  }
  if (!(safe ? solvesExercise(result) : result.found)) {
    const details = [
      !result.found && exerciseSearchSummary(result),
      safe ? expectedSafe : expectedFailure,
      explanation,
    ];
    return { tone: 'note', heading: notCounted, text: joinSentences(details) };
  }
  const isRight = isRightAnswer(review, marks, line, result.found ? result.verdict : undefined);
  const limits = safe ? [noProof(result.tries), untestedSituations(result)] : [];
  return {
    tone: isRight ? 'right' : 'wrong',
    heading: line && isRight && !isMarked(marks, line) ? showsAt(line) : headline(safe, isRight, line),
    text: joinSentences([explanation, ...limits, !isRight && comesBack]),
  };
}

function score({ reviews: { length }, responses }: Round): Part {
  const count = (tone: Part['tone']): number => Object.values(responses).filter((one) => one.tone === tone).length;
  const [right, missed] = [count('right'), count('wrong')];
  const rest = length - right - missed;
  return {
    heading: text(`${right} of ${length} right`, `${length} 题中答对 ${right} 题`),
    text: text(`Missed: ${missed}. Skipped or not counted: ${rest}.`, `答错 ${missed} 题，跳过或未计入 ${rest} 题。`),
  };
}

const showsAt = (line: number): Text =>
  text(
    `Right. The failure shows at line ${line}, and its cause is in the highlighted lines.`,
    `答对了。错误表现在第 ${line} 行，原因在高亮的代码行。`,
  );
const passedScene = (line: number | undefined): Text =>
  line
    ? text(`You marked line ${line}, but the code passed its scene.`, `你标出了第 ${line} 行，但代码通过了场景的检验。`)
    : text('Right. The code passed its scene.', '答对了。代码通过了场景的检验。');
const onlyScene = text(
  'One scene has tested the highlighted lines. The fault search has not finished.',
  '目前有一个场景检验了高亮的代码行，故障搜索尚未完成。',
);
const reported = text('A public report of this mistake', '这一错误的公开报告');
const notCounted = text(
  'The search did not confirm this review, so your answer is not counted.',
  '搜索未能证实本题的结论，因此你的答案不计入进度。',
);
const expectedSafe = text('A complete search is expected to find no failure:', '预期完整的搜索不会发现错误：');
const expectedFailure = text('The search is expected to find this failure:', '预期搜索会发现这个错误：');
const comesBack = text('This review will come back in practice.', '这道题会在练习中再次出现。');
const noProof = (runs: number): Text =>
  text(
    `The search made ${runs} runs. That does not prove the code correct under other faults or workloads.`,
    `搜索共运行 ${runs} 次。这不能证明代码在其他故障或负载下也正确。`,
  );

function headline(isSafe: boolean, isRight: boolean, line: number | undefined): Text {
  if (isSafe)
    return isRight
      ? text('Right. The search found no failure.', '答对了。搜索没有发现错误。')
      : text(
          `You marked line ${line}, but the search found no failure.`,
          `你标出了第 ${line} 行，但搜索没有发现错误。`,
        );
  if (isRight)
    return text(`Right. The code fails, and line ${line} is at fault.`, `答对了。代码会出错，问题就在第 ${line} 行。`);
  return line === undefined
    ? text(
        'You approved the code, but it fails. See the highlighted lines.',
        '你通过了这段代码，但它会出错。请看高亮的代码行。',
      )
    : text(
        `The code fails, but the fault is in the highlighted lines, not in line ${line}.`,
        `代码确实会出错，但问题在高亮的代码行，而不是第 ${line} 行。`,
      );
}
