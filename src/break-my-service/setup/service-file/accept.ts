/** Turns proposed invariants and guessed replies into ordinary ones. */

import { isDeepStrictEqual } from 'node:util';
import { joinSentences, type Text, text } from '../../../common/text/text.ts';
import type { JsonSource } from './app-file-error.ts';
import { writtenFile } from './consistency.ts';
import type { JsonEdit } from './edit.ts';
import { guessesOf, proposalsOf } from './invariant-lists.ts';

export interface Acceptance {
  /** The names of the accepted invariants. */
  readonly names: string[];
  /** The labels of the routes whose replies were accepted. */
  readonly replies: string[];
  readonly edits: JsonEdit[];
}

/** Selects all proposals, the invariants of one scenario, or one invariant or reply. An existing invariant is never replaced. */
export function acceptProposals(
  source: JsonSource,
  only: { readonly scenario?: string | undefined; readonly name?: string | undefined } = {},
): Acceptance {
  const file = writtenFile(source);
  const guesses = guessesOf(file).filter(({ label }) => only.scenario === undefined && label === (only.name ?? label));
  const edits: JsonEdit[] = guesses.map(({ path }) => ({ path: [...path, 'proposed'], value: undefined }));
  const names: string[] = [];
  for (const [title, scenario] of Object.entries(file.scenarios)) {
    const all = proposalsOf(scenario);
    const chosen = all.filter(({ name }) => title === (only.scenario ?? title) && name === (only.name ?? name));
    const at = ['scenarios', title];
    for (const { kind, name } of chosen) {
      const value = scenario.proposed?.[kind]?.[name];
      let free = name;
      for (let n = 2; !isDeepStrictEqual(scenario[kind]?.[free] ?? value, value); n++) free = `${name} (${n})`;
      names.push(free);
      edits.push({ path: [...at, kind, free], value, from: [...at, 'proposed', kind, name] });
    }
    // An empty field would ask for new proposals.
    if (chosen.length > 0 && chosen.length === all.length) edits.push({ path: [...at, 'proposed'], value: undefined });
  }
  return { names, replies: guesses.map(({ label }) => label), edits };
}

export function describeAcceptance(count: number, replies = 0): Text {
  const ofReplies = text(
    `Accepted ${replies} guessed ${replies === 1 ? 'reply' : 'replies'}.`,
    `已接受 ${replies} 个猜测的响应。`,
  );
  if (replies > 0) return count > 0 ? joinSentences([ofReplies, describeAcceptance(count)]) : ofReplies;
  if (count === 0)
    return text(
      'There is no proposed invariant to accept. To get some, run a scenario that has "proposed": {}.',
      '没有可接受的建议不变量。如需生成，请运行带有 "proposed": {} 的场景。',
    );
  return text(
    `Accepted ${count} ${count === 1 ? 'invariant' : 'invariants'}. A violation now fails the test.`,
    `已接受 ${count} 条不变量，此后违反它们会导致测试失败。`,
  );
}
