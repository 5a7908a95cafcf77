import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { commandsOf } from '../../../webview/commands/commands-of-run.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { lineAt } from '../../../webview/source/line-at-time.ts';
import { recorded } from '../../support/histories/read-recording.ts';

function modelOf(name: string): RunModel {
  const { header, events } = recorded(name);
  return new RunModel(header, events);
}

/** Asserts that the first matching event leads to the line of the first command that matches `command`. */
function assertLine(model: RunModel, matches: (event: HistoryEvent) => boolean, command: RegExp): void {
  const event = model.events.find(matches);
  const line = commandsOf(model).find(({ name, args }) => command.test(`${name} ${args}`))?.line;
  assert.ok(event && line);
  assert.deepEqual(lineAt(model, event.time), line);
}

describe('the source line at the playhead', () => {
  const lock = modelOf('redis-lock/naive/wrong-release');
  const saga = modelOf('saga/compensating/late-step');

  it('is the line of the command sent at that time', () => {
    for (const model of [lock, saga]) {
      assert.equal(lineAt(model, 0), undefined);
      for (const { from, line } of commandsOf(model)) assert.deepEqual(lineAt(model, from), line);
    }
  });

  it("is the line of an operation's first command when the operation starts", () => {
    assertLine(lock, (event) => event.type === 'invoke' && event.operation === 'release', /redis\.del/);
  });

  it('is the line that changed a key or wrote a row', () => {
    assertLine(lock, (event) => event.type === 'state' && event.cause === 'del', /redis\.del/);
    assertLine(
      saga,
      (event) => event.type === 'state' && event.key === 'account/ann' && event.cause === 'update',
      /UPDATE account/,
    );
  });
});
