/**
 * Renders the wait-for trees for all servers. Each tree starts with the client that is blocking the rest of the tree.
 */
import { html, nothing, type TemplateResult } from 'lit';
import { emptyText, labels, partyText } from '../../../src/common/protocol/inspector/labels.ts';
import { type Party, serverOf, stateSince, type WaitNode } from '../../../src/common/protocol/inspector/wait-graph.ts';
import type { SessionView } from '../context.ts';
import { strings } from '../strings.ts';
import { actorName, callStack, elapsed, inferredTag, staleTag, tag } from './elements.ts';
import { overflow, section } from './section.ts';
import { statementText, transactionOwner } from './transactions.ts';

interface Entry {
  readonly node: WaitNode;
  readonly depth: number;
}

function flatten(root: WaitNode): Entry[] {
  const entries: Entry[] = [];
  const stack: Entry[] = [{ node: root, depth: 0 }];
  for (let entry = stack.pop(); entry; entry = stack.pop()) {
    entries.push(entry);
    for (const node of entry.node.children.toReversed()) stack.push({ node, depth: entry.depth + 1 });
  }
  return entries;
}

const recordOf = (party: Party): object => (party.role === 'transaction' ? party.actor : party.lock);

export function waitsSection(view: SessionView): TemplateResult {
  const { preferences, moment } = view;
  // If any node matches the filter, show the whole tree so that the root blocker is visible.
  const entries = moment.trees
    .map(flatten)
    .filter((tree) => tree.some(({ node }) => preferences.matches(recordOf(node.party))))
    .flat();
  const shown = entries.slice(0, preferences.limitOf('waits'));
  return section(view, {
    id: 'waits',
    title: labels.waits,
    count: entries.filter(({ node }) => node.edge || node.isBlockerUnknown).length,
    empty: emptyText('waits', moment.servers),
    body: () => html`<ul class="waits">${shown.map((entry) => partyRow(view, entry))}</ul>
      ${overflow(view, 'waits', shown.length, entries.length)}`,
  });
}

function ownerOf(view: SessionView, party: Party): TemplateResult {
  return party.role === 'transaction' ? transactionOwner(view, party.actor) : actorName(view, party.actor);
}

function partyRow(view: SessionView, { node, depth }: Entry): TemplateResult {
  const { party, edge, inferred, isBlockerUnknown, inCycle } = node;
  const rootTag = isBlockerUnknown
    ? tag(view, labels.unknownBlocker, 'warn')
    : tag(view, labels.rootBlocker, 'bad-words');
  const statement = party.role === 'transaction' ? party.actor.statements.at(-1) : undefined;
  return html`<li class="timed depth-${Math.min(depth, 4)}" data-party=${party.id} data-depth=${depth} aria-level=${depth + 1}>
    <span class="quantity">${elapsed(view, stateSince(party))}</span>
    <p>${ownerOf(view, party)} ${view.localize(partyText(party))}
        ${inCycle ? tag(view, labels.cycle, 'bad-words') : depth === 0 ? rootTag : nothing}
        ${inferredTag(view, inferred)} ${staleTag(view, serverOf(party))} ${callStack(view, statement?.line || statement?.stack ? statement : party.actor)}</p>
      ${statement ? statementText(statement.sql) : nothing}
      ${edge && (depth === 0 || depth > 4) ? html`<p class="note">${view.localize(strings.blockedBy)} ${ownerOf(view, edge.to)}</p>` : nothing}
  </li>`;
}
