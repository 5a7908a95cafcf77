/** Reads a curl command as browsers and API clients copy it. The command is never run. */
import { parseArgs } from 'node:util';
import type { HumanError } from '../../../../common/text/errors.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import {
  badRequest,
  basicAuthorization,
  type Header,
  type ImportedRequest,
  requireShort,
  splitUrl,
  toAppRequest,
} from './request.ts';
import { hasOpenQuote, splitShellCommand } from './shell-words.ts';

/** The options as `name`, `name/letter`, or either with `=` if it takes a value. */
const understood = `request/X= url= url-query= header/H= cookie/b= user/u= user-agent/A= oauth2-bearer= get/G head/I
  data/d= data-raw= data-ascii= data-binary= data-urlencode= json= form/F= form-string= upload-file/T= config/K=`;
/** These options affect only the connection or the output. */
const irrelevant = `location/L location-trusted compressed insecure/k silent/s show-error/S verbose/v include/i fail/f
  fail-with-body globoff/g no-buffer/N no-progress-meter progress-bar/# remote-name/O path-as-is basic ipv4/4 ipv6/6
  http1.0/0 http1.1 http2 http3 referer/e= output/o= write-out/w= dump-header/D= cookie-jar/c= max-time/m= max-redirs=
  connect-timeout= retry= retry-delay= proxy/x= proxy-user/U= noproxy= resolve= connect-to= cacert= capath=
  limit-rate= trace= trace-ascii=`;
const unsupported = 'cert/E= key= pass= aws-sigv4= range/r= unix-socket= request-target= variable=';

function optionsIn(list: string): Record<string, { type: 'string' | 'boolean'; short?: string }> {
  return Object.fromEntries(
    Array.from(list.matchAll(/([\w.-]+)(?:\/(.))?(=)?/g), ([, name, short, value]) => [
      name,
      { type: value ? 'string' : 'boolean', ...(short && { short }) },
    ]),
  );
}

const supported = optionsIn(`${understood} ${irrelevant}`);
const options = { ...supported, ...optionsIn(unsupported) };
const boundary = 'DistributedLabFormBoundary';
/** A command from a document may follow a code fence, comments or a prompt. */
const preamble = /^\s*(?:(?:```|#).*\r?\n\s*)*(?:[$>%] +)?/;
const copyAgain = text(
  'Copy the whole request again. In a browser, choose "Copy as cURL (bash)".',
  '请重新复制完整的请求。在浏览器中请选择“以 cURL (bash) 格式复制”。',
);

interface Argument {
  readonly name: string;
  readonly value: string;
}

export function isCurl(pasted: string): boolean {
  return /^curl(?:\.exe)?(?:\s|$)/i.test(pasted.replace(preamble, ''));
}

/** @throws HumanError 'bad-request' */
export function readCurl(pasted: string): ImportedRequest {
  const notes: Text[] = [];
  const all = argumentsOf(wordsOf(pasted, notes), notes);
  const named = (pattern: RegExp): Argument[] => all.filter(({ name }) => pattern.test(name));
  const last = (wanted: string): string | undefined => all.findLast(({ name }) => name === wanted)?.value;
  const [target, extra] = named(/^url$/);
  if (!target?.value) throw badRequest(text('The curl command has no URL.', 'curl 命令中没有 URL。'), copyAgain);
  if (extra)
    throw badRequest(
      text(
        'The curl command has several URLs, an unknown option, or a value that has lost its quotes.',
        'curl 命令含有多个 URL、未知的选项，或丢失了引号的值。',
      ),
      copyAgain,
    );

  const data = named(/^data|^json$/).map(dataOf);
  const parts = named(/^form/).map(partOf);
  const [isGet, isJson] = [last('get') !== undefined, last('json') !== undefined];
  const query = [...(isGet ? data : []), ...named(/^url-query$/).map(dataOf)].join('&');
  const address = target.value.replace(/#.*/s, '').replace(/\\([[\]{}])/g, '$1');
  const url = query ? `${address}${address.includes('?') ? '&' : '?'}${query}` : address;
  let body = isGet || data.length === 0 ? undefined : data.join(isJson ? '' : '&');

  const headers = all.flatMap((one) => headersOf(one, notes));
  const byDefault = (name: string, value: string): void => {
    if (!headers.some(([own]) => own.toLowerCase() === name.toLowerCase())) headers.push([name, value]);
  };
  const [user, bearer] = [last('user'), last('oauth2-bearer')];
  if (user) byDefault('Authorization', basicAuthorization(user));
  if (bearer) byDefault('Authorization', `Bearer ${bearer}`);
  if (isJson) byDefault('Accept', 'application/json');
  if (body) byDefault('Content-Type', isJson ? 'application/json' : 'application/x-www-form-urlencoded');
  if (parts.length > 0) {
    body = `${parts.join('')}--${boundary}--\r\n`;
    headers.push(['Content-Type', `multipart/form-data; boundary=${boundary}`]);
  }
  const method = last('request') ?? (last('head') !== undefined ? 'HEAD' : body === undefined ? 'GET' : 'POST');
  return { request: toAppRequest({ method, url, headers, body }), before: [], port: splitUrl(url).port, notes };
}

function wordsOf(pasted: string, notes: Text[]): string[] {
  requireShort(pasted);
  if (!isCurl(pasted)) throw badRequest(text('The text is not a curl command.', '这段文本不是 curl 命令。'), copyAgain);
  if (/\s@["']\r?\n|[{[]\s*`"/.test(pasted))
    throw badRequest(text('PowerShell quoting is not supported.', '不支持 PowerShell 的引号写法。'), copyAgain);
  const command = splitShellCommand(pasted.replace(preamble, ''));
  if (hasOpenQuote(command))
    throw badRequest(text('The curl command has an unclosed quote.', 'curl 命令中有未闭合的引号。'), copyAgain);
  if (/\w/.test(command.rest))
    notes.push(text('The text after the first command was ignored.', '第一条命令之后的内容已被忽略。'));
  if (command.hasExpansion)
    notes.push(
      text(
        'Shell variables and nested commands were copied as literal text. Replace them with their values.',
        'shell 变量和嵌套命令已按字面文本复制，请把它们替换为实际的值。',
      ),
    );
  if (command.words.some((word) => /^[^"]*\\"/.test(word)))
    notes.push(
      text(
        'The backslashes before quotes were kept, as in bash. If the command is for Windows PowerShell, remove them.',
        '引号前的反斜杠已按 bash 的规则保留。如果该命令是为 Windows PowerShell 编写的，请删除这些反斜杠。',
      ),
    );
  return command.words.slice(1);
}

function argumentsOf(args: string[], notes: Text[]): Argument[] {
  return parseArgs({ args, options, strict: false, tokens: true }).tokens.flatMap((token) => {
    if (token.kind !== 'option') return token.kind === 'positional' ? { name: 'url', value: token.value } : [];
    const { name, value } = token;
    const flag = /^-*[\w.-]{0,30}/.exec(token.rawName)?.[0] ?? '';
    if (!Object.hasOwn(supported, name)) {
      notes.push(
        text(`The curl option ${flag} is not supported and was ignored.`, `不支持 curl 选项 ${flag}，已忽略。`),
      );
      return [];
    }
    if (value === undefined && supported[name]?.type === 'string')
      throw badRequest(text(`The curl option ${flag} has no value.`, `curl 选项 ${flag} 缺少值。`), copyAgain);
    if (fileArgument.test(`${name} ${value}`)) throw readsFile(flag);
    return { name, value: value ?? '' };
  });
}

const fileArgument =
  /^(?:upload-file |config |(?:data|data-ascii|data-binary|json|header) @|(?:data-urlencode|url-query) [^=]*@[^=]*$|form [^=]*=[@<])/;

function readsFile(flag: string): HumanError {
  return badRequest(
    text(
      `The curl option ${flag} reads a file, which is not supported.`,
      `curl 选项 ${flag} 需要读取文件，不支持这种用法。`,
    ),
    text("Put the file's text in the command, or remove the option.", '请把文件的文本直接写入命令，或删除该选项。'),
  );
}

function dataOf({ name, value }: Argument): string {
  if (!name.includes('url')) return value;
  const at = value.indexOf('=') + 1;
  return (at > 1 ? value.slice(0, at) : '') + encodeURIComponent(value.slice(at).toWellFormed());
}

function partOf({ name: option, value }: Argument): string {
  const isLiteral = option === 'form-string';
  const [, name, given = '', type] =
    (isLiteral ? /^([^=]*)=?(.*)$/s : /^([^=]*)=?(.*?)(?:;type=(.+))?$/s).exec(value) ?? [];
  const content = !isLiteral && /^".*"$/s.test(given) ? given.slice(1, -1).replace(/\\(["\\])/g, '$1') : given;
  const head = [`Content-Disposition: form-data; name="${name}"`, ...(type ? [`Content-Type: ${type}`] : [])];
  return [`--${boundary}`, ...head, '', content, ''].join('\r\n');
}

function headersOf({ name, value }: Argument, notes: Text[]): Header[] {
  if (name === 'user-agent') return [['User-Agent', value]];
  if (name === 'cookie' && value.includes('=')) return [['Cookie', value]];
  if (name === 'cookie' && value)
    notes.push(
      text(
        'The cookie file was not read. If the request needs a session, add a login step to "before".',
        '没有读取 Cookie 文件。如果请求需要会话，请在 "before" 中添加登录步骤。',
      ),
    );
  // 'Name;' sends an empty header, and 'Name:' sends none.
  const [, header, content = ''] = (name === 'header' && /^([^:;]+)(?:;$|:\s*(\S.*))/s.exec(value.trim())) || [];
  return header ? [[header.trim(), content]] : [];
}
