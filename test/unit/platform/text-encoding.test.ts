import assert from 'node:assert/strict';
import fc from 'fast-check';
import { decodeSource, decodeText } from '../../../src/platform/files/text-encoding.ts';
import { encodedVariants } from '../../support/text-encodings.ts';

const text = '# 锁\n\nA lock: 🔒\n';

describe('the text of a file', () => {
  it('is the same however it was saved', () => {
    for (const [how, bytes] of encodedVariants(text)) assert.equal(decodeText(bytes, 'guide.md'), text, how);
    assert.equal(decodeText(Buffer.from(text.replaceAll('\n', '\r')), 'guide.md'), text, 'of an old Mac');
    assert.equal(decodeText(Buffer.from(''), 'guide.md'), '');
  });

  it('that is not Unicode is refused by name, with what to do: 锁 as Notepad saves it in China', () => {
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
        for (const [how, bytes] of encodedVariants(`// ${comment}\n`))
          assert.equal(decodeSource(bytes), `// ${comment}\n`, how);
      }),
      { seed: 1 },
    );
  });
});
