import assert from 'node:assert/strict';
import { savedPlace, savedState, savePlace } from '../../../../src/extension/labs/place.ts';
import { SavedResults } from '../../../../src/extension/labs/saved-results.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

describe("the learner's place", () => {
  const scratch = scratchFolder();
  const open = () => savedState(new SavedResults(scratch.path('storage'), ''), assert.fail);
  const reopening = { command: 'reopen', target: { incident: 'late' } };
  const panel = { practice: { client: ':incident', reopening }, interview: null };
  const session = (lab) => ({ state: { lab, client: 'mine' }, chosen: { client: 'mine' } });

  it('is on disk as soon as an update has finished', async () => {
    const state = open();
    await Promise.all([state.update('kept', { moves: [] }), state.update('gone', 1), state.update('gone', undefined)]);
    assert.deepEqual([open().get('kept'), open().get('gone')], [{ moves: [] }, undefined]);
  });

  it('has a practice page only while it is shown, and survives a window that shows nothing yet', async () => {
    const state = open();
    savePlace(state, session(null), { ...panel, replayed: { view: { client: ':incident' } } });
    savePlace(state, session(null), { interview: null });
    assert.deepEqual(savedPlace(state).practice, reopening);
    savePlace(state, session({ id: 'saga' }), panel);
    await state.update('later', true);
    assert.deepEqual(savedPlace(open()), { lab: 'saga', chosen: { client: 'mine' }, interview: null });
  });
});
