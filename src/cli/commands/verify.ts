import type { SearchResult } from '../../common/protocol/search-result.ts';
import { text } from '../../common/text/text.ts';
import { isUntested, loadCaveat } from '../../common/verdicts/scene-evidence.ts';
import { searchSummary } from '../../common/verdicts/search-summary.ts';
import { idOf } from '../../course/lookup.ts';
import type { Claim } from '../../course/verification/claim.ts';
import { verifyLab } from '../../course/verification/verify-lab.ts';
import { type Arguments, verifySeed } from '../arguments/command-definitions.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { allLabs, knownLab, unknownName } from '../find-labs.ts';
import { collectResults, type Result } from '../output/collect-results.ts';
import { failureOf } from '../output/errors-and-exit-codes.ts';
import { indented, printFailure, progress, verbatim, warn } from '../output/output.ts';
import { incompleteJson } from '../output/scene-result.ts';
import { incompleteSearch, searchStatus } from '../output/search-result.ts';
import { resultSigns } from '../output/verdict.ts';
import { readSettings } from '../settings-file.ts';
import { withLabSession } from '../with-lab-session.ts';

/** The errors that mean that one of a lab's servers is missing. Other labs may not need that server. */
const missingServer = ['not-fetched', 'no-server-binary', 'image-refused', 'image-stalled'];

/** `dlab verify [<lab>]` */
export function verify({ values, positionals: [wanted] }: Arguments<'verify'>): Promise<number> {
  return collectResults('verify', values.junit, async (report) => {
    const settings = await readSettings(values.settings, values.runtime);
    const { seconds = settings.search.seconds, seed = verifySeed } = values;
    const all = await allLabs();
    const ids = [...all.labs, ...all.broken].map(idOf);
    if (wanted !== undefined && !ids.includes(wanted)) throw unknownName('lab', wanted, ids);
    const isWanted = ({ id }: { readonly id: string }): boolean => wanted === undefined || id === wanted;
    for (const { id, error } of all.broken.filter(isWanted)) {
      const claim = error.code === 'bad-guide' ? 'guides' : 'readable';
      report(formatClaim(id, { claim, proven: false, sentence: error.text }));
    }
    const labs = all.labs.filter(isWanted);
    if (labs.length === 0) return;
    const options = { seed, progress: progress.update, onAborted: warnOfAbortedSearch };
    await withLabSession(all, settings, async ({ session, signal }) => {
      for (const lab of labs) {
        progress.step(text(`Verifying ${lab.id}`, `正在验证 ${lab.id}`));
        const { info } = knownLab(all, lab.id);
        try {
          for await (const claim of verifyLab(lab, info, session, signal, seconds, options)) {
            report(formatClaim(lab.id, claim));
          }
        } catch (error) {
          const failure = failureOf(error, 'verify');
          if (wanted !== undefined || !missingServer.includes(failure.code)) throw error;
          printFailure({ ...failure, lab: lab.id });
          report({
            suite: lab.id,
            name: 'servers',
            status: 'undecided',
            message: `${failure.message} ${failure.next}`,
          });
        }
      }
    });
  });
}

function warnOfAbortedSearch(partial: SearchResult): void {
  const { en, 'zh-cn': zh } = searchSummary(partial);
  warn(text(`Unfinished search (--seed ${partial.seed}): ${en}`, `未完成的搜索（--seed ${partial.seed}）：${zh}`));
}

export function formatClaim(lab: string, claim: Claim): Result {
  const { proven, inconclusive, complete = true, seed, history } = claim;
  const name = [claim.claim, claim.scene, claim.client].filter((part) => part !== undefined).join(' · ');
  const sentence = claim.sentence[language];
  const headline = claim.headline?.[language];
  const report = headline && !sentence.includes(headline) ? [headline, sentence] : [sentence];
  const caveat = (inconclusive ? loadCaveat : complete ? claim.incomplete?.note : incompleteSearch)?.[language];
  // A correct sample may avoid a scene's fault, as a learner's solution may.
  const isUnproven = proven && isUntested(claim) && claim.claim !== 'answer';
  const status = inconclusive ? 'undecided' : searchStatus(!proven, complete && !isUnproven);
  return {
    suite: lab,
    name,
    status,
    message: ((isUnproven || !complete) && caveat) || report.join(' '),
    json: { lab, ...claim, ...incompleteJson(claim), headline, sentence },
    lines: [
      `${resultSigns[status]} ${lab} · ${name}`,
      ...indented(
        ...report,
        caveat,
        seed === undefined ? undefined : `--seed ${seed}`,
        proven ? undefined : verbatim(history),
      ),
    ],
  };
}
