import assert from 'node:assert/strict';
import { LabFileError } from '../../../../src/course/workspace-labs/lab-file-error.ts';
import { parseLab } from '../../../../src/course/workspace-labs/parse.ts';
import type { LabFile } from '../../../../src/course/workspace-labs/schema.ts';
import { fixtureFile } from '../../../support/labs/workspace-lab.ts';

/** Returns the error for an invalid lab file, and the text at the reported position. */
function rejection(json: string): { error: LabFileError; at: string } {
  try {
    parseLab(json, 'lab.json');
  } catch (error) {
    assert.ok(error instanceof LabFileError, String(error));
    const line = json.split('\n')[(error.line ?? 0) - 1] ?? '';
    return { error, at: line.slice((error.column ?? 0) - 1) };
  }
  return assert.fail('the lab file was accepted');
}

/** Returns the fixture as JSON after applying `change`. */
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
  it('is accepted when it is valid', async () => {
    const lab = parseLab(JSON.stringify(await fixtureFile()), 'lab.json');
    assert.deepEqual(
      lab.scenes.map(({ id }) => id),
      ['one-at-a-time', 'wrong-release', 'crash', 'lost-reply'],
    );
  });

  it('is rejected for invalid JSON, with the position in both languages', () => {
    const { error } = rejection('{\n  "track": "locks",\n  "key": x\n}\n');
    assert.deepEqual([error.line, error.column], [3, 10]);
    assert.equal(error.text.en, "lab.json:3:10: invalid JSON (unexpected character 'x').");
    assert.equal(error.text['zh-cn'], "lab.json:3:10：不是合法的 JSON：此处不应出现 'x'。");
    assert.match(error.next?.en ?? '', /authoring\.md/);
    assert.match(rejection('{\n  "track"').error.text.en, /unexpected end of file/);
  });

  /** Each case has a title, an edit, the text at the error position, and the expected message. */
  const wrong: [string, (lab: Changeable) => void, RegExp, RegExp][] = [
    ['an unknown track', (lab) => Object.assign(lab, { track: 'lox' }), /^"lox"/, /must be one of "locks"/],
    ['a missing field', (lab) => Object.assign(lab, { ttl: undefined }), /^\{/, /"ttl" is missing/],
    ['an unknown field', (lab) => Object.assign(lab, { tll: 7 }), /^7/, /"tll" is not a recognized field/],
    ['a lease of 0 ms', (lab) => Object.assign(lab, { ttl: 0 }), /^0/, /at least 1/],
    [
      'an unknown promise',
      (lab) => Object.assign(lab, { model: { promises: ['fair'] } }),
      /^"fair"/,
      /one of "release-result"/,
    ],
    ['a model without promises', (lab) => Object.assign(lab, { model: { promises: [] } }), /^\[\]/, /at least 1/],
    [
      'a lease that is too long for the search',
      (lab) => Object.assign(lab, { model: { promises: ['lease-length'], leases: [5000] } }),
      /^5000/,
      /must be <=2000/,
    ],
    [
      'a model in a lab without a search',
      (lab) => Object.assign(lab, { services: ['redis', 'postgres'], model: { promises: ['no-refusal'] } }),
      /^\{/,
      /"redis" to be the only service/,
    ],
    [
      'a lock without Redis',
      (lab) => Object.assign(lab, { services: ['postgres'] }),
      /^\[/,
      /requires the "redis" service/,
    ],
    [
      'a duplicate scene ID',
      (lab) => Object.assign(lab.scenes[1] ?? {}, { id: 'one-at-a-time' }),
      /^"one-at/,
      /more than once/,
    ],
    [
      'an expected outcome for an unknown client',
      (lab) => Object.assign(lab.scenes[0]?.expect ?? {}, { other: 'holds' }),
      /^"holds"/,
      /"other"/,
    ],
    [
      'a client without an expected outcome',
      (lab) => delete lab.scenes[0]?.expect['naive'],
      /^\{/,
      /outcome for "naive" is missing/,
    ],
    [
      'expected outcomes given as an array',
      (lab) => Object.assign(lab.scenes[0] ?? {}, { expect: [] }),
      /^\[\]/,
      /outcome for "naive" is missing/,
    ],
    [
      'an empty step',
      (lab) => lab.scenes[0]?.play.push({}),
      /^\{\}/,
      /a step must have one of the fields "do", "start"/,
    ],
    [
      'an unknown operation',
      (lab) => lab.scenes[2]?.play.push({ client: 'A', do: 'fly' }),
      /^"fly"/,
      /one of "acquire"/,
    ],
    ['an unknown client', (lab) => lab.scenes[2]?.play.push({ client: 'C', do: 'work' }), /^"C"/, /not one of A, B/],
    ['an unknown operation name', (lab) => lab.scenes[2]?.play.push({ await: 'x' }), /^"x"/, /no operation named "x"/],
    [
      'a duplicate operation name',
      (lab) => lab.scenes[2]?.play.push({ client: 'B', start: 'work', as: 'waiting' }),
      /^"waiting"/,
      /already in use/,
    ],
    [
      'awaiting an operation from a parallel branch',
      (lab) => lab.scenes[2]?.play.push({ together: [[{ client: 'B', start: 'work', as: 'x' }], [{ await: 'x' }]] }),
      /^"x"/,
      /no operation named "x"/,
    ],
    [
      'an unknown fault target',
      (lab) => lab.scenes[2]?.play.push({ fault: 'cut', target: 'A>moon' }),
      /^"A>moon"/,
      /A>redis/,
    ],
    [
      'a fault that its target does not support',
      (lab) => lab.scenes[2]?.play.push({ fault: 'cut', target: 'A' }),
      /^"cut"/,
      /supported faults: freeze, kill, clock-ahead, clock-behind\)/,
    ],
    ['healing a kill', (lab) => lab.scenes[2]?.play.push({ heal: 'kill', target: 'A' }), /^"kill"/, /cannot be healed/],
    [
      'an unknown check',
      (lab) => Object.assign(lab.scenes[0] ?? {}, { judge: { check: 'luck' } }),
      /^"luck"/,
      /one of "mutual-/,
    ],
    [
      'an unknown client in "dead"',
      (lab) => Object.assign(lab.scenes[2]?.judge ?? {}, { dead: 'Z' }),
      /^"Z"/,
      /not one of A, B/,
    ],
  ];
  for (const [what, change, at, message] of wrong) {
    it(`is rejected for ${what}`, async () => {
      const { error, at: source } = rejection(await changed(change));
      assert.match(error.text.en, message);
      assert.match(source, at, error.text.en);
      assert.notEqual(error.text['zh-cn'], error.text.en);
    });
  }
});
