import type { Claim } from '../../../src/course/verification/claim.ts';

/** Returns a one-line description of each lab claim that failed verification. */
export function failedClaims(claims: readonly Claim[]): string[] {
  return claims
    .filter(({ proven }) => !proven)
    .map(({ claim, scene, client, sentence }) => `${[claim, scene, client].filter(Boolean).join(' ')}: ${sentence.en}`);
}
