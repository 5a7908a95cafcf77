import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import fc from 'fast-check';
import { acceptProposals } from '../../../../src/break-my-service/setup/service-file/accept.ts';
import { editJson, editJsonFile } from '../../../../src/break-my-service/setup/service-file/edit.ts';
import { toPlainJson } from '../../../../src/break-my-service/setup/service-file/json-file.ts';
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

  it('moves accepted invariants with their comments', () => {
    const json = `{ "scenarios": { "s": {
  "responses": { "old": "all 2xx" },
  "proposed": { // From the first run.
    "noRows": {
      // In the contract.
      "a": "SELECT '//'", // Agreed with billing.
      /* Slow */ "b": {
        "query": "2" // Uses an index.
      }
      // "c": "3"
    },
    "responses": {
      "d": "at most one 2xx" // One winner.
    }
  }
} } }`;
    const accepted = `{ "scenarios": { "s": {
  "responses": { "old": "all 2xx",
    "d": "at most one 2xx" // One winner.
  },
  // From the first run.
  // "c": "3"
  "noRows": {
    // In the contract.
    "a": "SELECT '//'", // Agreed with billing.
    /* Slow */ "b": {
      "query": "2" // Uses an index.
    }
  }
} } }`;
    for (const eol of ['\n', '\r\n']) {
      const source = { file: '', json: json.replaceAll('\n', eol) };
      assert.equal(editJson(source.json, acceptProposals(toPlainJson(source)).edits), accepted.replaceAll('\n', eol));
    }
  });

  it('accepts the same invariants and loses no comment, wherever the comments are', () => {
    const gaps = fc.infiniteStream(fc.constantFrom('', '', ' ', '\n  ', ' // §,"\n', '/* §, */', '/* §\n */'));
    const rules = fc.dictionary(fc.constantFrom('a', 'b'), fc.constantFrom('1', '/*', { query: '//' }));
    const scenario = fc.record(
      { noRows: rules, proposed: fc.record({ noRows: rules }) },
      { requiredKeys: ['proposed'] },
    );
    const property = fc.property(scenario, gaps, fc.constantFrom(undefined, 'a', 'b'), (s, stream, name) => {
      const plain = JSON.stringify({ scenarios: { s } });
      const json = plain.replace(/".*?"|./g, (token) => token + stream.next().value);
      const accept = (source) =>
        editJson(source, acceptProposals(toPlainJson({ file: '', json: source }), { name }).edits);
      assert.deepEqual(JSON.parse(toPlainJson({ file: '', json: accept(json) }).json), JSON.parse(accept(plain)));
      assert.equal(accept(json).split('§').length, json.split('§').length);
    });
    fc.assert(property, { seed: 1, numRuns: 200 });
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
