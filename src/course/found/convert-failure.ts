/** Turns a failure of the fault search into moves. Only moves that have produced the same violation are returned. */

import { type FaultKind, faults, sourceOf } from '../../common/faults/faults.ts';
import { readHistory } from '../../common/history/read.ts';
import type { History, Verdict } from '../../common/protocol/history.ts';
import { isSearchScene } from '../../common/protocol/search-scenes.ts';
import type { FoundFailure } from '../../common/protocol/step/found-failure.ts';
import { maxMoves, parseMove } from '../../common/protocol/step/moves.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { isMentioned } from '../../engine/diagnosis/evidence.ts';
import { namesOf } from '../../engine/processes/process-spec.ts';
import { shrink } from '../../engine/search/shrink.ts';
import type { Batch, Reached } from '../../engine/step/stepped-run.ts';
import type { Challenge } from '../challenge.ts';
import { checkResultOf } from '../check-stored-run.ts';
import type { Lab } from '../lab.ts';
import { type RequestGroup, requestGroups, requestsOf, rootOf, traceOf } from './failure-trace.ts';
import { followTrace } from './follow-trace.ts';
import { dependsOnTiming, foundChallenge } from './found-challenge.ts';

/** Faults of a process or a link that become a move, or only affect the order of the moves. */
const expressible: readonly FaultKind[] = ['stop', 'freeze', 'delay', 'kill', 'hold', 'cut', 'sever', 'time-skip'];
/** The effects of those faults that moves cannot express. */
const missingMoves: Partial<Record<FaultKind, Text>> = {
  'time-skip': text('a time skip', '时间跳跃'),
  hold: text('a delayed reply or a lost notification', '迟到的响应或丢失的通知'),
  cut: text('a lasting outage', '持续的断网'),
};
/** Requests are removed until the schedule has this many moves, or for this many milliseconds. */
const shrinking = { moves: 10, time: 8000 };

/**
 * @param play Plays moves in a new run.
 * @throws HumanError 'not-steppable' with the reason, or an error from `readHistory`
 */
export async function convertFailure(
  lab: Lab,
  client: string,
  file: string,
  play: (challenge: Challenge, batch: Batch) => Promise<Reached>,
): Promise<{ readonly challenge: Challenge; readonly reached: Reached }> {
  const { history } = await readHistory(file);
  const run = runModelOf(history.events.toSorted((a, b) => a.time - b.time));
  const verdict = expressibleViolation(lab, history, run);
  const reproduces = ({ verdict: result, skipped }: Reached): boolean =>
    result?.outcome === 'violated' && result.name === verdict.name && skipped.length === 0;
  const successes: FoundFailure[] = [];
  let last: Reached | undefined;

  async function attempt(groups: readonly RequestGroup[], byReply: boolean): Promise<boolean> {
    const trace = traceOf(run, groups, byReply);
    const requests = requestsOf(groups);
    if (requests.length > maxMoves) throw notSteppable(tooLong);
    const isNeeded = (name: string): boolean =>
      requests.some(({ process }) => process === name) || lab.search?.workload.background?.includes(name) === true;
    const processes = namesOf((lab.search?.processes ?? []).filter((one) => !one.file || isNeeded(one.name)));
    const found = { violation: verdict.name, client, processes, requests, solution: [] };
    last = await play(foundChallenge(lab, found), { moves: [], adapt: false, choose: followTrace(trace) });
    if (last.verdict?.reason === 'timeout') throw notSteppable(last.verdict.sentence);
    if (!reproduces(last)) return false;
    const solution = last.played.map(({ move }) => move);
    const moved = solution.map((move) => sourceOf(parseMove(move)?.target ?? ''));
    successes.push({ ...found, solution, processes: processes.filter((one) => isNeeded(one) || moved.includes(one)) });
    return true;
  }

  const all = requestGroups(run);
  const { ids, keys } = checkResultOf(lab, history.header.scene, run.received) ?? verdict;
  const blamed = all.filter((group) => isBlamed(run, group, { ...verdict, ids, keys }));
  const starts = [...(blamed.length > 0 && blamed.length < all.length ? [blamed] : []), all, all];
  for (const [i, groups] of starts.entries()) {
    const byReply = i === starts.length - 1;
    if (!(await attempt(groups, byReply))) continue;
    const deadline = performance.now() + shrinking.time;
    const isEnough = (): boolean =>
      performance.now() > deadline || (successes.at(-1)?.solution.length ?? 0) <= shrinking.moves;
    await shrink(groups, (fewer) => attempt(fewer, byReply), isEnough);
    break;
  }
  const found = successes.at(-1);
  if (!found) throw notSteppable(whyNotReproduced(run, last));
  const challenge = foundChallenge(lab, found);
  const reached = await play(challenge, { moves: found.solution, adapt: false });
  if (reproduces(reached)) return { challenge, reached };
  throw notSteppable(text('The same moves do not always produce it.', '同样的步骤并不总能重现它。'));
}

/** Returns whether the verdict cites one of the requests or names its ID, or a fault began while it ran. */
function isBlamed(run: RunModel, group: RequestGroup, verdict: Verdict): boolean {
  const cited = verdict.operations.flatMap((op) => run.operations.get(op) ?? []).map((one) => rootOf(run, one));
  return group.some(
    (request) =>
      cited.includes(request) ||
      isMentioned({ verdict }, request) ||
      run.faults.some(({ from, to }) => from < (request.to ?? run.end) && to > request.from),
  );
}

function expressibleViolation(lab: Lab, { header, events }: History, run: RunModel): Verdict & { name: string } {
  const verdict = events.findLast((event) => event.type === 'verdict');
  if (header.lab !== lab.id || !isSearchScene(header.scene))
    throw notSteppable(text("It is not from this lab's fault search.", '它不是这个实验的故障搜索找到的。'));
  if (verdict?.outcome !== 'violated' || verdict.name === undefined)
    throw notSteppable(quoting('The run violated no invariant.', '这次运行没有违反不变量。', verdict));
  const servers = header.services.map(({ id }) => id);
  const fault = run.faults.find(({ kind, target }) => !expressible.includes(kind) || servers.includes(target));
  if (fault) {
    const { en, 'zh-cn': zh } = faults[fault.kind].action(text(fault.target, ` ${fault.target} `));
    throw notSteppable(text(`There is no move for its fault "${en}".`, `没有哪种步骤能表示其中的故障“${zh.trim()}”。`));
  }
  if (dependsOnTiming(verdict.name, events)) {
    const en = 'Its rule is about time or progress, which cannot be checked while commands are held.';
    throw notSteppable(quoting(en, '它违反的是有关时间或进展的规则，命令被暂停时无法检查。', verdict));
  }
  if (verdict.omittedEvents) throw notSteppable(tooLong);
  return { ...verdict, name: verdict.name };
}

function whyNotReproduced(run: RunModel, last: Reached | undefined): Text {
  if (last && last.played.length >= maxMoves) return tooLong;
  const { en, 'zh-cn': zh } =
    run.faults.map(({ kind }) => missingMoves[kind]).find(Boolean) ?? text('exact timing', '精确的时机');
  return quoting(
    `Its commands and faults did not reproduce it as moves. The code may have changed, or the failure may need ${en}, which no move expresses.`,
    `把其中的命令和故障作为步骤执行，没有重现该错误。代码可能已经改动，或者该错误需要${zh}，而步骤无法表示这一点。`,
    last?.verdict,
  );
}

const tooLong = text(`It needs more than ${maxMoves} moves.`, `它需要的步骤超过了 ${maxMoves} 步。`);

const quoting = (en: string, zh: string, verdict: Verdict | undefined): Text =>
  verdict ? text(`${en} Result: ${verdict.sentence.en}`, `${zh}结果：${verdict.sentence['zh-cn']}`) : text(en, zh);

function notSteppable(why: Text): HumanError {
  return new HumanError(
    'not-steppable',
    text(`This failure cannot open in step mode. ${why.en}`, `无法在单步模式中打开这个错误。${why['zh-cn']}`),
    text('Replay its history in the panel instead.', '请改为在面板中重放它的历史。'),
  );
}
