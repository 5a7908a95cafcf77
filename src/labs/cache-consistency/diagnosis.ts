import { text } from '../../common/text/text.ts';
import type { Evidence, LabRules, Reaction } from '../../engine/diagnosis/evidence.ts';
import { expiryReaction } from '../../engine/diagnosis/expiry-reaction.ts';

export const rules: LabRules = { replacements: new Map([[expiryReaction, earlyExpiryReaction]]) };

/** A cache entry is meant to expire, so an expiration never explains a wrong price. */
function earlyExpiryReaction(evidence: Evidence): Reaction | undefined {
  const { name } = evidence.verdict;
  const isWrongPrice = name === 'stale-cache' || name === 'uncommitted-price' || name === 'false-success';
  const found = isWrongPrice ? undefined : expiryReaction(evidence);
  if (!found || name !== 'not-cached') return found;
  return { ...found, advice: text('Give the entry a longer TTL.', '请给缓存项设置更长的 TTL。') };
}
