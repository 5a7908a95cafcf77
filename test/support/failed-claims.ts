import type { Claim } from '../../src/course/verification/claim.ts';

/** What a lab says of itself and is not so, in short. */
export function failedClaims(claims: readonly Claim[]): string[] {
  return claims
    .filter(({ proven }) => !proven)
    .map(({ claim, scene, client, sentence }) => `${[claim, scene, client].filter(Boolean).join(' ')}: ${sentence.en}`);
}
