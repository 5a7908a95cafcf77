/** Recognizes passwords by their position: in a URL, or assigned to a name such as `password`. */

export const mask = '***';

/** Matches the suffix of a variable, field or option name that indicates a password. */
export const passwordName = '(?:password|passwd|mysql_pwd|rediscli_auth|requirepass)';

const urlUser = String.raw`:(?:\\?/){2}[^\s:/"'\`<>\\]{0,256}:`;
const inUrl = new RegExp(String.raw`(${urlUser})([^\s/"\`<>\\]{1,1024})(?=@)`, 'g');
/** In each pattern, group 1 captures the text before the password, and group 2 captures the password. */
const positions: readonly RegExp[] = [
  inUrl,
  new RegExp(String.raw`(${urlUser})(?!\d{1,5}…)([^\s/"\`<>\\@…]{1,1024})(?=…)`, 'g'),
  /((?:[?&;](?:ssl)?|proxy|--)password=)([^\s&;"'`\\…]{1,1024})/gi,
  new RegExp(
    String.raw`((?:${passwordName}(?:\\?["'])? ?(?::=|:|=) ?)\\?["'])([^\s"'\\,}\]]{1,1024})(?=\\?["'])`,
    'gi',
  ),
];

/** Password placeholders in help text and source code templates, and a mask at the end of a clause. */
const placeholder = /^(?:password|密码|\*\*\*[.,:)）。，]*|%[sv]|\$?\{.*|\$[A-Z_]+|['+].*['+])$/;

export function maskByPosition(text: string): string {
  return positions.reduce(
    (rest, position) =>
      rest.replace(position, (all, context: string, found: string) => (placeholder.test(found) ? all : context + mask)),
    text,
  );
}

/** Returns the passwords that {@link maskByPosition} would mask, without decoding them. */
export function passwordsByPosition(text: string): string[] {
  return positions
    .flatMap((position) => Array.from(text.matchAll(position), ([, , found = '']) => found))
    .filter((found) => !placeholder.test(found));
}

/** Returns the credentials of the URLs in `text`, each as `url://user:password@`. */
export function urlsWithPasswords(text: string): string[] {
  return [...text.matchAll(inUrl)].flatMap(([all, , found = '']) => (placeholder.test(found) ? [] : `url${all}@`));
}

/**
 * Matches the credentials in an address. The pattern allows a missing scheme and unescaped characters, because error
 * messages often quote invalid addresses.
 */
const address = /^(\s*(?:[\w+.:-]{1,40}:\/\/|(?![\w+.:-]{1,40}:\/\/|[a-z]:[\\/]))([^\s:/]*):)(.+)@(?!sha256:)/is;

/** Extracts the credentials from a single address, without decoding them. */
export function credentialsOf(url: string): { user: string; password: string } | undefined {
  const [, , user = '', password] = address.exec(url) ?? [];
  // Do not mistake the port in a URL such as http://host:4873/@scope for a password.
  return password === undefined || (user !== '' && /^\d+\/(.*\/)?$/.test(password)) ? undefined : { user, password };
}

/** Masks the password in an address, even if the address is invalid. */
export function redactUrl(url: string): string {
  return maskByPosition(url.replace(address, `$1${mask}@`));
}
