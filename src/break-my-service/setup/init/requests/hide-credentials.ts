/** Replaces the credentials in a request with variables. It errs toward hiding, because the service gets the same data. */
import { unescape as percentDecoded } from 'node:querystring';
import { encodedPattern } from '../../../../common/redaction/encodings.ts';
import { credentialFields, credentialsIn, isCredential } from '../../../../common/redaction/http-credentials.ts';
import { isDistinctive } from '../../../../common/redaction/known-passwords.ts';
import { isIdName, looksGenerated, secretsInPaths } from '../../../../common/redaction/unnamed-secrets.ts';
import { stringifyExact } from '../../service-file/exact-json.ts';
import type { AppRequest } from '../../service-file/schema.ts';
import type { Secrets } from '../../service-file/secrets-file.ts';
import { expand, secretPrefix, variablesIn } from '../../service-file/variables.ts';
import { mapScalars, mapStrings, type PrivateValue, savedVariable, toTemplate } from './request.ts';

/** Returns the name of the environment variable for a value that was found under `name`. */
export type VariableFor = (name: string, value: string) => string;

/**
 * Returns a function that names secrets, and adds them to `secrets`.
 * @param reserved the variables that must not get a new value
 */
export function secretNamer(secrets: Map<string, string>, stored: Secrets, reserved: readonly string[]): VariableFor {
  return (place, value) => {
    const words = place.toUpperCase().match(/[A-Z\d]+/g);
    const base = secretPrefix + (words?.join('_') ?? 'VALUE');
    for (let n = 1; ; n++) {
      const name = n === 1 ? base : `${base}_${n}`;
      const current = secrets.get(name) ?? stored.get(name) ?? process.env[name];
      if (current === undefined ? reserved.includes(`env:${name}`) : current !== value) continue;
      secrets.set(name, value);
      return name;
    }
  };
}

type Change = (value: string, name: string) => string;

/** In each pattern, the groups are a name, a separator and a value. */
const fields = [
  /(?<=; name=")([^"]{1,80})("\r\n(?:[^\r\n]+\r\n){0,5}\r\n)(?!\r\n--)(.+?)(?=\r\n--|$)/gs,
  /(?<=")([\w.-]{1,80})("\s*:\s*"?)((?<=")(?:[^"\\]|\\.)+|-?\d+)/g,
  /(?<![\w.-])([\w.-]{1,80})( ?[:=] ?'|><!\[CDATA\[)(.{1,4000}?)(?='|\]\]>)/g,
  ...credentialFields,
  /^([\w.-]{1,80})( ?[:=] ?)(.+)/gm,
];
/** These values are credentials under any name: a JWT, and the password in a URL. */
const unnamed = /(?<![\w-])eyJ[\w-]+\.[\w-]+\.[\w-]*|(?<=:\/\/[^\s/:@"]{0,200}:)[^\s/@"]+(?=@)/g;
const likelyName = /^(?!.*idempoten).*key$|access.?key|(?:secret|token).?(?:value|str|hash)/i;
const marked = /(\ufdd0.+?\ufdd1)/;
const minPrivateLength = 4;

const isSecret = (name: string, value: string): boolean =>
  isCredential(name, value) || (likelyName.test(name) && isDistinctive(value));
const isSecretHeader = (name: string, value: string): boolean =>
  /^cookie$/i.test(name) || (looksGenerated(value) && !isIdName(name));
export const fromTemplate = (template: string): string =>
  expand(template, Object.fromEntries(variablesIn(template).map((name) => [name, savedVariable(name)])));
const outsideVariables = (value: string, change: (literal: string) => string): string =>
  value
    .split(marked)
    .map((part, i) => (i % 2 ? part : change(part)))
    .join('');

/** Returns a private value as a URL, a form or JSON may contain it, and the parts that a URL or a form separates. */
const spellingsOf = (value: string): string[] => [
  ...[value, encodeURIComponent(value.toWellFormed()), percentDecoded(value.replaceAll('+', ' '))],
  ...[JSON.stringify(value).slice(1, -1), ...value.split(/[^\w.~%+-]/).filter(isDistinctive)],
];

/** @param known values that are hidden wherever they occur */
export function hideCredentials(given: AppRequest, known: readonly PrivateValue[], nameOf: VariableFor): AppRequest {
  const request = mapStrings(given, fromTemplate);
  const found = known.filter(([, value]) => value.length >= minPrivateLength && !marked.test(value));
  const hide = (name: string, value: string): string => {
    if (marked.test(value))
      return outsideVariables(value, (rest) =>
        // The name of a cookie whose value is a variable stays readable.
        rest.replace(/[^\s;,=]+(=$)?/g, (word, isName) => (!isName && isDistinctive(word) ? hide(name, word) : word)),
      );
    if (isDistinctive(value) && !found.some((one) => one[1] === value)) found.push([name, value]);
    return savedVariable(`env:${nameOf(name, value)}`);
  };
  const inField = (value: string, name: string): string => {
    if (isSecret(name, value)) return hide(name, value);
    const inMatch = (whole: string, key: string, separator: string, content: string): string =>
      isSecret(percentDecoded(key), content) ? key + separator + hide(key, content) : whole;
    return fields
      .reduce((rest, pattern) => rest.replace(pattern, inMatch), value)
      .replace(unnamed, (secret) => hide(name, secret));
  };

  // A variable is a string, so JSON with a secret number must be sent as text.
  mapScalars(request.json, (value, name) => {
    if (typeof value === 'string' || !('json' in request) || !/^-?\d+$/.test(`${value}`)) return;
    if (!isSecret(name, `${value}`) && !found.some(([, secret]) => secret === `${value}`)) return;
    const hasType = Object.keys(request.headers ?? {}).some((header) => /^content-type$/i.test(header));
    if (!hasType) request.headers = { ...request.headers, 'Content-Type': 'application/json' };
    request.body = stringifyExact(request.json);
    delete request.json;
  });
  for (const value of credentialsIn(request.body)) if (isDistinctive(value)) found.push(['body', value]);
  for (const [name, whole] of Object.entries(request.headers ?? {})) {
    const [, scheme = '', value = ''] = /^((?:Bearer|Basic|Token) +)?(.*)$/is.exec(String(whole)) ?? [];
    if (request.headers && value && (scheme || isSecretHeader(name, value)))
      request.headers[name] = scheme + hide(name, value);
  }
  const inStrings = ({ send, save, ...rest }: AppRequest, change: Change): AppRequest => ({
    send: inUrl(send, change),
    ...mapStrings(rest, change),
    ...(save && { save }),
  });
  const inPaths: Change = (value) =>
    secretsInPaths(value.replace(new RegExp(marked, 'g'), '-')).reduce((rest, token) => {
      const pattern = new RegExp(encodedPattern(token), 'g');
      return outsideVariables(rest, (part) => part.replace(pattern, () => hide('path', token)));
    }, value);
  const byName = mapStrings(inStrings(request, inField), inPaths);
  const names = new Map(found.flatMap(([name, value]) => spellingsOf(value).map((spelling) => [spelling, name])));
  const spellings = [...names.keys()].sort((a, b) => b.length - a.length);
  const elsewhere: Change = (value) =>
    spellings
      .filter((spelling) => value.includes(spelling))
      .reduce((rest, spelling) => {
        // A dollar sign before a variable would escape it.
        const pattern = new RegExp(`\\$*${spelling.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}`, 'g');
        return outsideVariables(rest, (part) => part.replace(pattern, (one) => hide(names.get(spelling) ?? '', one)));
      }, value);
  return mapStrings(inStrings(byName, elsewhere), toTemplate);
}

/** Changes the decoded segments and parameters of a request line, because a variable is encoded when it is sent. */
export function inUrl(line: string, change: Change): string {
  return line.replace(/([?&])([^=&]*=)?([^&]*)|([/;])([^=/;?]*=)?([^/;?]*)/g, (whole, ...groups: string[]) => {
    const [start = '', name = '', value = ''] = groups[0] ? groups : groups.slice(3);
    const decoded = percentDecoded(groups[0] ? value.replaceAll('+', ' ') : value);
    const changed = change(decoded, percentDecoded(name.slice(0, -1)));
    return changed === decoded ? whole : start + name + outsideVariables(changed, encodeURIComponent);
  });
}
