/** Runs a lab's checker on a stored history. */
import { isDeepStrictEqual } from 'node:util';
import { readHistory } from '../common/history/read.ts';
import type { History } from '../common/protocol/history.ts';
import { isSearchScene } from '../common/protocol/search-scenes.ts';
import { challengeOfScene, foundChallengeId } from '../common/protocol/step/moves.ts';
import { mapStrings } from '../common/redaction/redactor.ts';
import { mapData, wordMasker } from '../common/redaction/word-like-passwords.ts';
import type { CheckResult } from '../engine/checkers/core/check-result.ts';
import { checkWithoutTiming } from './found/found-challenge.ts';
import type { Lab, Scene } from './lab.ts';
import { challengeScene, scheduledScene } from './lab-plan.ts';
import { findScene } from './lookup.ts';

/**
 * Maximum number of words to test individually for masking. Each test is expensive, because it rechecks the whole
 * history.
 */
const maxAttempts = 10;

/**
 * Returns the scene to use for checking a stored run. For a fault search run, the scene has no fault schedule because
 * the checker does not need it.
 */
export function storedScene(lab: Lab, id: string): Scene {
  const { search, challenges = [] } = lab;
  const challenge = challengeOfScene(id);
  if (search && challenge === foundChallengeId)
    return { ...scheduledScene(search), id, check: (events) => checkWithoutTiming(search, events) };
  const stepped = challenges.find((known) => known.id === challenge);
  if (stepped) return challengeScene(stepped);
  return isSearchScene(id) && search ? scheduledScene(search) : findScene(lab, id);
}

/** Returns undefined if the checker cannot interpret the events. */
export function checkResultOf(lab: Lab, scene: string, events: History['events']): CheckResult | undefined {
  try {
    return storedScene(lab, scene).check(events);
  } catch {
    return undefined;
  }
}

/**
 * Returns the words that can be masked in a history file without changing the verdict. Two verdicts are considered
 * equal if they differ only in the masked words.
 */
export async function maskableWords(lab: Lab, file: string, words: readonly string[]): Promise<readonly string[]> {
  const { header, events } = (await readHistory(file)).history;
  const original = checkResultOf(lab, header.scene, events);
  const keepsVerdict = (chosen: readonly string[]): boolean => {
    const mask = wordMasker(chosen);
    const masked = checkResultOf(
      lab,
      header.scene,
      events.map((event) => mapData(event, mask)),
    );
    return isDeepStrictEqual(mapStrings(masked, mask), mapStrings(original, mask));
  };
  if (keepsVerdict(words)) return words;
  const maskable: string[] = [];
  for (const word of words.slice(0, maxAttempts)) if (keepsVerdict([...maskable, word])) maskable.push(word);
  return maskable;
}
