/** Finds a known string in text, whether it is raw, percent-encoded, escaped or truncated. */

const shortEscapes: Readonly<Record<string, string>> = { '\n': 'n', '\r': 'r', '\t': 't', '\b': 'b', '\f': 'f' };
/** Each level of JSON nesting doubles the backslashes. */
const backslashes = String.raw`\\{1,7}`;

function hex(value: number, width: number): string {
  const digits = value.toString(16).padStart(width, '0');
  return digits.replace(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`);
}

function characterPattern(character: string): string {
  if (/[A-Za-z0-9]/.test(character)) return character;
  const literal = character.replace(/[.*+?^${}()|[\]\\]/, '\\$&');
  const bytes = [...Buffer.from(character)];
  const units = character.split('').map((unit) => unit.charCodeAt(0));
  const forms = [
    bytes.map((byte) => `(?:%(?:25)?|${backslashes}x)${hex(byte, 2)}`).join(''),
    units.map((unit) => `${backslashes}u${hex(unit, 4)}`).join(''),
    ...(/["'/\n\r\t\f\b]/.test(character) ? [`${backslashes}${shortEscapes[character] ?? literal}`] : []),
    ...(character === ' ' ? ['\\+'] : []),
    literal,
  ];
  return `(?:${forms.join('|')})`;
}

/** Returns regular expression source that matches `value` with any of its characters percent-encoded or escaped. */
export function encodedPattern(value: string): string {
  // Match consecutive backslashes as a single unit to avoid exponential backtracking.
  return value.replace(/\\+|./gsu, (part) => {
    if (!part.startsWith('\\')) return characterPattern(part);
    const runs = [4, 2, 1].map((factor) => `\\\\{${factor * part.length}}`);
    return `(?:${runs.join('|')}|(?:%(?:25)?5[cC]){${part.length}})`;
  });
}

/** Returns the common encodings of `value`. */
export function spellingsOf(value: string): string[] {
  const valid = value.toWellFormed();
  const json = JSON.stringify(value).slice(1, -1);
  const asciiJson = json.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
  return [...new Set([value, encodeURIComponent(valid), encodeURI(valid), json, asciiJson])];
}

/**
 * Replaces truncated occurrences of `whole`. A truncated occurrence is a prefix of at least `minLength` characters
 * followed by an ellipsis.
 */
export function replaceTruncated(text: string, whole: string, minLength: number, replacement: string): string {
  const start = whole.slice(0, minLength);
  if (!text.includes(start)) return text;
  const replaceEnd = (part: string): string => {
    for (let at = part.indexOf(start, part.length - whole.length); at >= 0; at = part.indexOf(start, at + 1)) {
      if (whole.startsWith(part.slice(at))) return part.slice(0, at) + replacement;
    }
    return part;
  };
  return text
    .split('…')
    .map((part, i, parts) => (i < parts.length - 1 ? replaceEnd(part) : part))
    .join('…');
}
