/** Recognizes passwords by their position: in a URL, or assigned to a name such as `password`. */

export const mask = '***';

/** The end of the name of a variable, field or option that holds a password. */
export const passwordName = '(?:password|passwd|mysql_pwd|rediscli_auth|requirepass)';

const urlUser = String.raw`:(?:\\?/){2}[^\s:/"'\`<>\\]{0,256}:`;
const inUrl = new RegExp(String.raw`(${urlUser})([^\s/"\`<>\\]{1,1024})(?=@)`, 'g');
/** In each pattern, the first group is the context and the second is the password. */
const positions: readonly RegExp[] = [
  inUrl,
  new RegExp(String.raw`(${urlUser})(?!\d{1,5}…)([^\s/"\`<>\\@…]{1,1024})(?=…)`, 'g'),
  /((?:[?&;](?:ssl)?|proxy|--)password=)([^\s&;"'`\\…]{1,1024})/gi,
  new RegExp(
    String.raw`((?:${passwordName}(?:\\?["'])? ?(?::=|:|=) ?)\\?["'])([^\s"'\\,}\]]{1,1024})(?=\\?["'])`,
    'gi',
  ),
];

/** Help texts and templates in source code show where a password goes. */
const placeholder = /^(?:password|密码|\*\*\*|%[sv]|\$?\{.*|\$[A-Z_]+|['+].*['+])$/;

export function maskByPosition(text: string): string {
  return positions.reduce(
    (rest, position) =>
      rest.replace(position, (all, context: string, found: string) => (placeholder.test(found) ? all : context + mask)),
    text,
  );
}

/** The passwords that {@link maskByPosition} would mask, as written. */
export function passwordsByPosition(text: string): string[] {
  return positions
    .flatMap((position) => Array.from(text.matchAll(position), ([, , found = '']) => found))
    .filter((found) => !placeholder.test(found));
}

/** The credentials of the URLs in `text`, each as `url://user:password@`. */
export function urlsWithPasswords(text: string): string[] {
  return [...text.matchAll(inUrl)].flatMap(([all, , found = '']) => (placeholder.test(found) ? [] : `url${all}@`));
}

/** Tolerates a missing scheme and unescaped characters, because an invalid address is the one that errors quote. */
const address = /^(\s*(?:[\w+.:-]{1,40}:\/\/|(?![\w+.:-]{1,40}:\/\/|[a-z]:[\\/]))([^\s:/]*):)(.+)@(?!sha256:)/is;

/** The credentials of a string that is one address, as written. */
export function credentialsOf(url: string): { user: string; password: string } | undefined {
  const [, , user = '', password] = address.exec(url) ?? [];
  // In http://host:4873/@scope, the colon precedes a port.
  return password === undefined || (user !== '' && /^\d+\/(.*\/)?$/.test(password)) ? undefined : { user, password };
}

/** Masks the password in a string that is an address, even an invalid one. */
export function redactUrl(url: string): string {
  return maskByPosition(url.replace(address, `$1${mask}@`));
}
