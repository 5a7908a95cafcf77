/**
 * Returns the last sentence with bold text in a scene's description, which says what to watch. An explanation after a
 * colon or semicolon is dropped. Returns the whole description if nothing is bold.
 */
export function questionIn(text: string): string {
  const asked = sentencesOf(text).findLast((one) => one.includes('**'));
  return asked?.replace(/(?<=\*\*.+\*\*[^*]*)(?:[:;] |[：；]).*$/s, /[。？！]$/.test(asked) ? '。' : '.') ?? text;
}

function sentencesOf(text: string): string[] {
  const sentences: string[] = [];
  for (const part of text.split(/(?<=[.?!](?:\*\*)?)\s+(?=[A-Z`*])|(?<=[。？！])/)) {
    const last = sentences.at(-1) ?? '';
    // The sentence's final punctuation may be inside the bold text.
    const isOpen = last.split('**').length % 2 === 0;
    if (isOpen) sentences[sentences.length - 1] = last + part;
    else sentences.push(part);
  }
  return sentences;
}
