/** Turns proposed invariants into ordinary ones. */

import { type Text, text } from '../../../common/text/text.ts';
import type { JsonSource } from './app-file-error.ts';
import { writtenFile } from './consistency.ts';
import type { JsonEdit } from './edit.ts';
import { proposalsOf } from './invariant-lists.ts';

export interface Acceptance {
  /** The names of the accepted invariants. */
  readonly names: string[];
  readonly edits: JsonEdit[];
}

/** Selects all proposals, those of one scenario, or one of them. An existing invariant is never replaced. */
export function acceptProposals(
  source: JsonSource,
  only: { readonly scenario?: string | undefined; readonly name?: string | undefined } = {},
): Acceptance {
  const { names, edits }: Acceptance = { names: [], edits: [] };
  for (const [title, scenario] of Object.entries(writtenFile(source).scenarios)) {
    const all = proposalsOf(scenario);
    const chosen = all.filter(({ name }) => title === (only.scenario ?? title) && name === (only.name ?? name));
    const at = ['scenarios', title];
    for (const { kind, name } of chosen) {
      const value = scenario.proposed?.[kind]?.[name];
      let free = name;
      for (let n = 2; (scenario[kind]?.[free] ?? value) !== value; n++) free = `${name} (${n})`;
      names.push(free);
      edits.push({ path: [...at, kind, free], value, from: [...at, 'proposed', kind, name] });
    }
    // An empty field would ask for new proposals.
    if (chosen.length > 0 && chosen.length === all.length) edits.push({ path: [...at, 'proposed'], value: undefined });
  }
  return { names, edits };
}

export function describeAcceptance(count: number): Text {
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
