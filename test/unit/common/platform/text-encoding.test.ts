import assert from 'node:assert/strict';
import fc from 'fast-check';
import { decodeSource, decodeText } from '../../../../src/common/platform/files/text-encoding.ts';
import { encodedVariants } from '../../../support/text-encodings.ts';

const text = '# 锁\n\nA lock: 🔒\n';

describe('decoding a text file', () => {
  it('gives the same text for every supported encoding and line ending', () => {
    for (const [encoding, bytes] of encodedVariants(text)) assert.equal(decodeText(bytes, 'guide.md'), text, encoding);
    assert.equal(decodeText(Buffer.from(text.replaceAll('\n', '\r')), 'guide.md'), text, 'classic Mac OS line endings');
    assert.equal(decodeText(Buffer.from(''), 'guide.md'), '');
  });

  it('rejects GBK, as saved by Notepad in China, with the file name and a fix', () => {
    const ansi = Buffer.concat([Buffer.from('# '), Buffer.from([0xcb, 0xf8]), Buffer.from('\n')]);
    assert.throws(() => decodeText(ansi, 'guide.zh-cn.md'), {
      code: 'not-unicode',
      message: /^guide\.zh-cn\.md is not saved as UTF-8\. .*"Save with Encoding"/,
    });
  });
});

describe('decoding source code', () => {
  it('recognizes GBK, Windows-1252 and UTF-8 with a damaged byte', () => {
    assert.equal(decodeSource(Buffer.from('// \xbc\xd3\xcb\xf8\r\n', 'latin1')), '// 加锁\n');
    for (const latin of ['// Schlüssel', '`café`']) assert.equal(decodeSource(Buffer.from(latin, 'latin1')), latin);
    assert.equal(decodeSource(Buffer.concat([Buffer.from('// 加锁 '), Buffer.from([0xff])])), '// 加锁 \ufffd');
  });

  it('restores any text from every Unicode encoding', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), (comment) => {
        for (const [encoding, bytes] of encodedVariants(`// ${comment}\n`))
          assert.equal(decodeSource(bytes), `// ${comment}\n`, encoding);
      }),
      { seed: 1 },
    );
  });
});
