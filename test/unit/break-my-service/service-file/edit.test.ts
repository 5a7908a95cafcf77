import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import fc from 'fast-check';
import { editJson, editJsonFile } from '../../../../src/break-my-service/service-file/edit.ts';
import { toPlainJson } from '../../../../src/break-my-service/service-file/json-file.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

describe('editing a service file', () => {
  const folder = scratchFolder();

  it('keeps comments, neighbors, line endings and the encoding', async () => {
    const before = '\ufeff{\r\n\t"a":[1,2], // 一\r\n\t"b": 2,\r\n\t"c": 9007199254740993 // last\r\n}\r\n';
    const after = '\ufeff{\r\n\t"a":[1,2], // 一\r\n\t"c": 9007199254740993, // last\r\n\t"d": { "e": [1] }\r\n}\r\n';
    const utf16 = (json) => Buffer.from(json, 'utf16le');
    for (const encode of [(json) => Buffer.from(json), utf16, (json) => utf16(json).swap16()]) {
      await writeFile(folder.path('app.json'), encode(before));
      await editJsonFile(folder.path('app.json'), [
        { path: ['b'], value: undefined },
        { path: ['d', 'e'], value: [1] },
      ]);
      assert.deepEqual(await readFile(folder.path('app.json')), encode(after));
    }
  });

  it('does not change a file that is not JSON', async () => {
    await writeFile(folder.path('app.json'), '{ "a": ');
    await assert.rejects(editJsonFile(folder.path('app.json'), [{ path: ['b'], value: 1 }]), { code: 'bad-app-file' });
    assert.equal(await readFile(folder.path('app.json'), 'utf8'), '{ "a": ');
  });

  it('changes only the named values, wherever the comments are', () => {
    const key = fc.constantFrom('a', 'b', 'c');
    const gaps = fc.infiniteStream(fc.constantFrom('', ' ', '\n  ', '\r\n', ' // §,\n', '/* §, */', '/* §\n */'));
    const edits = fc.array(fc.tuple(key, fc.constantFrom(undefined, 2, { x: ['//'] }), key));
    const property = fc.property(fc.uniqueArray(key), gaps, fc.boolean(), edits, (keys, stream, trailing, changes) => {
      const gap = () => stream.next().value;
      const members = keys.map((name) => `${gap()}"${name}": 1${gap()}`).join();
      const json = `{${members}${trailing && members ? ',' : ''}${gap()}}`;
      const edited = editJson(
        json,
        changes.map(([name, value, before]) => ({ path: [name], value, before })),
      );
      const expected = Object.fromEntries([...keys.map((name) => [name, 1]), ...changes]);
      assert.deepEqual(JSON.parse(toPlainJson({ file: '', json: edited }).json), JSON.parse(JSON.stringify(expected)));
      assert.equal(edited.split('§').length, json.split('§').length);
    });
    fc.assert(property, { seed: 1, numRuns: 500 });
  });
});
