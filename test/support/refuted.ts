import type { Claim } from '../../src/authoring/claim.ts';

/** What a lab says of itself and is not so, in short. */
export function refuted(claims: readonly Claim[]): string[] {
  return claims
    .filter(({ proven }) => !proven)
    .map(({ claim, scene, client, sentence }) => `${[claim, scene, client].filter(Boolean).join(' ')}: ${sentence.en}`);
}
