import assert from 'node:assert/strict';
import { type TriedPlace, trialNames } from '../../src/protocol/places.ts';
import { searchSummary } from '../../src/protocol/search.ts';

type Outcome = TriedPlace['trials'][number]['outcome'];

/** What is said of a search that found nothing, after trials with these outcomes at one place. */
function saidOf(...outcomes: Outcome[]): string {
  const trials = outcomes.map((outcome, i) => ({ name: trialNames[i] ?? 'dies', outcome }));
  const places: TriedPlace[] = [{ process: 'A', during: 'release', side: 'after', command: 'GET', trials }];
  return searchSummary({ found: false, seed: 1, tries: 10, ms: 60_000, places }).en;
}

describe('what is said of a search that found nothing', () => {
  it('is that the code holds, once every trial is over', () => {
    const said =
      'It holds: 1 place between two commands, tried with death and pause. None of these 2 trials broke it, nor did 7 more runs.';
    assert.equal(saidOf('holds', 'holds'), said);
    assert.equal(saidOf('holds', 'unknown'), `${said} 1 proved nothing.`);
    assert.equal(saidOf('holds', 'unreached'), `${said} In 1 the code took another way, and was not struck.`);
  });

  it('is how much was tried, where the time was over before', () => {
    assert.match(
      saidOf('holds', 'untried', 'untried', 'untried'),
      /^Nothing broke it so far: 1 of 4 trials .* everywhere: pause and a lost answer\./,
    );
  });
});
