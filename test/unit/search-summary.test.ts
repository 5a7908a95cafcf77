import assert from 'node:assert/strict';
import type { TriedPlace } from '../../src/protocol/places.ts';
import { searchSummary } from '../../src/protocol/search.ts';

type Outcome = TriedPlace['trials'][number]['outcome'];

/** What is said of a search that found nothing, after trials with these outcomes at one place. */
function saidOf(...outcomes: Outcome[]): string {
  const trials = outcomes.map((outcome) => ({ name: 'dies' as const, outcome }));
  const places: TriedPlace[] = [{ process: 'A', during: 'release', side: 'after', command: 'GET', trials }];
  return searchSummary({ found: false, seed: 1, tries: 10, ms: 60_000, places }).en;
}

describe('what is said of a search that found nothing', () => {
  it('is that the code holds, once every trial is over', () => {
    const said = 'It holds: 2 trials at 1 place between two commands, and 7 more runs, none broke it.';
    assert.equal(saidOf('holds', 'holds'), said);
    assert.equal(saidOf('holds', 'unknown'), `${said} 1 proved nothing.`);
    assert.equal(saidOf('holds', 'unreached'), `${said} In 1 the code took another way, and was not struck.`);
  });

  it('is how much was tried, where the time was over before', () => {
    assert.match(saidOf('holds', 'untried', 'untried'), /^Nothing broke it so far: 1 of 3 trials /);
  });
});
