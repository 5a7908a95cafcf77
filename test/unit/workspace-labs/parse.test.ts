import assert from 'node:assert/strict';
import { LabFileError } from '../../../src/workspace-labs/lab-file-error.ts';
import { parseLab } from '../../../src/workspace-labs/parse.ts';
import type { LabFile } from '../../../src/workspace-labs/schema.ts';
import { fixtureFile } from '../../support/workspace-lab.ts';

/** What is said of a text, and the characters that it points at. */
function refusal(json: string): { error: LabFileError; at: string } {
  try {
    parseLab(json, 'lab.json');
  } catch (error) {
    assert.ok(error instanceof LabFileError, String(error));
    const line = json.split('\n')[(error.line ?? 0) - 1] ?? '';
    return { error, at: line.slice((error.column ?? 0) - 1) };
  }
  return assert.fail('it was taken');
}

/** The fixture's text, changed. */
async function changed(change: (lab: Changeable) => void): Promise<string> {
  const lab = (await fixtureFile()) as unknown as Changeable;
  change(lab);
  return JSON.stringify(lab, null, 2);
}

interface Changeable extends Omit<LabFile, 'scenes'> {
  services: LabFile['services'];
  scenes: { id: string; clients: string[]; expect: Record<string, string>; play: object[]; judge: object }[];
}

describe('a lab file', () => {
  it('is taken when it is in order', async () => {
    const lab = parseLab(JSON.stringify(await fixtureFile()), 'lab.json');
    assert.deepEqual(
      lab.scenes.map(({ id }) => id),
      ['one-at-a-time', 'wrong-release', 'crash', 'lost-reply'],
    );
  });

  it('that is not JSON is refused with the place, in both languages', () => {
    const { error } = refusal('{\n  "track": "locks",\n  "key": x\n}\n');
    assert.deepEqual([error.line, error.column], [3, 10]);
    assert.equal(error.text.en, "lab.json:3:10: this is not JSON: 'x' cannot stand here.");
    assert.equal(error.text['zh-cn'], "lab.json:3:10：不是合法的 JSON：此处不应出现 'x'。");
    assert.match(error.next?.en ?? '', /authoring\.md/);
    assert.match(refusal('{\n  "track"').error.text.en, /the file ends here/);
  });

  /** What is changed, where the error points, what it says. */
  const wrong: [string, (lab: Changeable) => void, RegExp, RegExp][] = [
    ['an unknown track', (lab) => Object.assign(lab, { track: 'lox' }), /^"lox"/, /must be one of "locks"/],
    ['a missing field', (lab) => Object.assign(lab, { ttl: undefined }), /^\{/, /"ttl" is missing/],
    ['an unknown field', (lab) => Object.assign(lab, { tll: 7 }), /^7/, /"tll" is not known here/],
    ['a lease of 0 ms', (lab) => Object.assign(lab, { ttl: 0 }), /^0/, /at least 1/],
    ['a lock without Redis', (lab) => Object.assign(lab, { services: ['postgres'] }), /^\[/, /needs "redis"/],
    [
      'two scenes of one name',
      (lab) => Object.assign(lab.scenes[1] ?? {}, { id: 'one-at-a-time' }),
      /^"one-at/,
      /twice/,
    ],
    [
      'a claim of nobody',
      (lab) => Object.assign(lab.scenes[0]?.expect ?? {}, { other: 'holds' }),
      /^"holds"/,
      /"other"/,
    ],
    [
      'a client of whom nothing is claimed',
      (lab) => delete lab.scenes[0]?.expect['naive'],
      /^\{/,
      /claimed of "naive"/,
    ],
    ['a list of claims', (lab) => Object.assign(lab.scenes[0] ?? {}, { expect: [] }), /^\[\]/, /claimed of "naive"/],
    ['no step', (lab) => lab.scenes[0]?.play.push({}), /^\{\}/, /a step has one of "do", "start"/],
    [
      'an unknown operation',
      (lab) => lab.scenes[2]?.play.push({ client: 'A', do: 'fly' }),
      /^"fly"/,
      /one of "acquire"/,
    ],
    ['an unknown client', (lab) => lab.scenes[2]?.play.push({ client: 'C', do: 'work' }), /^"C"/, /not one of A, B/],
    ['an unknown name', (lab) => lab.scenes[2]?.play.push({ await: 'x' }), /^"x"/, /"x" has not been started/],
    [
      'a name used twice',
      (lab) => lab.scenes[2]?.play.push({ client: 'B', start: 'work', as: 'waiting' }),
      /^"waiting"/,
      /before/,
    ],
    [
      'a name of a list beside',
      (lab) => lab.scenes[2]?.play.push({ together: [[{ client: 'B', start: 'work', as: 'x' }], [{ await: 'x' }]] }),
      /^"x"/,
      /has not been started/,
    ],
    [
      'a fault on nothing',
      (lab) => lab.scenes[2]?.play.push({ fault: 'cut', target: 'A>moon' }),
      /^"A>moon"/,
      /A>redis/,
    ],
    [
      'a fault of another kind',
      (lab) => lab.scenes[2]?.play.push({ fault: 'cut', target: 'A' }),
      /^"cut"/,
      /freeze, kill, clock-ahead, clock-behind can/,
    ],
    [
      'a cure for death',
      (lab) => lab.scenes[2]?.play.push({ heal: 'kill', target: 'A' }),
      /^"kill"/,
      /cannot be undone/,
    ],
    [
      'an unknown check',
      (lab) => Object.assign(lab.scenes[0] ?? {}, { judge: { check: 'luck' } }),
      /^"luck"/,
      /one of "mutual-/,
    ],
    ['a dead stranger', (lab) => Object.assign(lab.scenes[2]?.judge ?? {}, { dead: 'Z' }), /^"Z"/, /not one of A, B/],
  ];
  for (const [what, change, at, words] of wrong) {
    it(`is refused for ${what}`, async () => {
      const { error, at: place } = refusal(await changed(change));
      assert.match(error.text.en, words);
      assert.match(place, at, error.text.en);
      assert.notEqual(error.text['zh-cn'], error.text.en);
    });
  }
});
