import { applyChange, emptyView } from '../../../src/common/protocol/panel-state.ts';
import type { Lab } from '../../../src/course/lab.ts';
import type { StepChoice } from '../../../src/course/session/choices.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { testLabSession } from './lab-session.ts';

/** Opens a lab for the enclosing suite. The returned function goes to a position, and adds what the panel was sent. */
export function useStepMode(lab: Lab) {
  const { signal } = new AbortController();
  let session: LabSession;
  let view = emptyView;
  before(async () => {
    session = await testLabSession([lab], { runtime: 'processes' }, (message) => {
      view = message.type === 'batch' ? message.changes.reduce(applyChange, view) : message.view;
    });
    await session.open(lab.id, signal, () => {});
  });
  after(() => session?.close());
  return async (choice: StepChoice) => {
    const state = await session.step(choice, signal);
    const events = [...(view.run?.events ?? [])];
    const verdict = events.find((event) => event.type === 'verdict');
    return { ...state, session, run: view.run?.header.run, events, verdict };
  };
}
