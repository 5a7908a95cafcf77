/** Lists and identifies a lab's interview cards. */
import type { InterviewCard, LabInfo } from '../protocol/catalogue.ts';

/** Returns the lab's cards, starting with the main one. */
export function cardsOf({ card, moreCards = [] }: LabInfo): InterviewCard[] {
  return card ? [card, ...moreCards] : moreCards;
}

/** Returns the key in `Learning.labs` of a card's mark and answer. The main card shares the lab's entry. */
export function cardKey(lab: string, { id }: InterviewCard): string {
  return id === undefined ? lab : `${lab}#${id}`;
}
