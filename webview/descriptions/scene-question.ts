/**
 * The sentence of a scene's text that says what to look at, up to where it explains: it has the words in bold. The whole text
 * where none has.
 */
export function questionIn(text: string): string {
  const asked = sentencesOf(text).findLast((one) => one.includes('**'));
  return asked?.replace(/(?<=\*\*.+\*\*[^*]*)(?:[:;] |[：；]).*$/s, /[。？！]$/.test(asked) ? '。' : '.') ?? text;
}

function sentencesOf(text: string): string[] {
  const sentences: string[] = [];
  for (const part of text.split(/(?<=[.?!](?:\*\*)?)\s+(?=[A-Z`*])|(?<=[。？！])/)) {
    const last = sentences.at(-1) ?? '';
    // Bold words may end with the sentence's own mark.
    const isOpen = last.split('**').length % 2 === 0;
    if (isOpen) sentences[sentences.length - 1] = last + part;
    else sentences.push(part);
  }
  return sentences;
}
