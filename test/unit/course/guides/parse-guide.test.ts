import assert from 'node:assert/strict';
import { parseGuide } from '../../../../src/course/guides/parse-guide.ts';

const guide = `# A lock

What it is,
in short.

More.

## The first {#first}

Look at **this**
and that.

Not this.

## Notes

## 第二幕 {#second}

一行
又一行。
`;

describe('a guide', () => {
  it('has a title, a summary and a paragraph for each scene', () => {
    const parsed = parseGuide(guide, 'guide.md');
    assert.equal(parsed.title, 'A lock');
    assert.equal(parsed.summary, 'What it is, in short.');
    assert.deepEqual([...parsed.scenes.keys()], ['first', 'second']);
    assert.deepEqual(parsed.scenes.get('first'), { title: 'The first', text: 'Look at **this** and that.' });
  });

  it('joins Chinese lines without a space', () => {
    assert.equal(parseGuide(guide, 'guide.md').scenes.get('second')?.text, '一行又一行。');
  });

  it('is rejected if the title is missing or a scene is empty', () => {
    assert.throws(() => parseGuide('no title', 'x.md'), /x\.md: the title is missing/);
    assert.throws(() => parseGuide('# T\n\ntext\n\n## S {#s}\n', 'x.md'), /x\.md#s: the heading has no text/);
  });

  it('can end with interview questions, with each follow-up linked to a scene', () => {
    const withInterview = `${guide}
## Interview {#interview}

> Is it safe?

Mostly.

### And then? {scene=first}

It is
gone.

### Elsewhere? {lab=other scene=one client=naive}

No.
`;
    const { card, scenes } = parseGuide(withInterview, 'guide.md');
    assert.deepEqual([...scenes.keys()], ['first', 'second']);
    assert.deepEqual(card, {
      question: 'Is it safe?',
      answer: 'Mostly.',
      next: [
        { question: 'And then?', answer: 'It is gone.', scene: 'first' },
        { question: 'Elsewhere?', answer: 'No.', lab: 'other', scene: 'one', client: 'naive' },
      ],
    });
    assert.equal(parseGuide(guide, 'guide.md').card, undefined);
    assert.throws(
      () => parseGuide(withInterview.replace('> Is', 'Is'), 'x.md'),
      /x\.md#interview: the question is missing/,
    );
    assert.throws(() => parseGuide(withInterview.replace(' {scene=first}', ''), 'x.md'), /has no \{scene=/);
  });
});
