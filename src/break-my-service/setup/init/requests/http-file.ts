/** Lists the requests and variables of a `.http` file, as REST Client and JetBrains IDEs write it. */
import { dirname, join, resolve } from 'node:path';
import { parse } from 'jsonc-parser';
import { maxBytes, readUserFile } from '../../../../common/platform/files/size-limits.ts';
import { decodeSource } from '../../../../common/platform/files/text-encoding.ts';
import { HumanError } from '../../../../common/text/errors.ts';
import { text } from '../../../../common/text/text.ts';
import { isCurl } from './curl.ts';
import { badRequest, mapScalars, requestLabel, splitUrl } from './request.ts';

export interface HttpEntry {
  /** From `# @name`, or else the text after `###`. */
  readonly name: string;
  /** The method and path, without credentials. */
  readonly label: string;
  /** The first line of the request's section, counted from 1. */
  readonly line: number;
  /** The request line, headers and body, or a curl command. */
  readonly source: string;
  /** The JetBrains scripts that run before the request and after its response. */
  readonly scripts: string;
}

export interface HttpFile {
  readonly path: string;
  readonly requests: readonly HttpEntry[];
  readonly variables: readonly { readonly name: string; readonly value: string; readonly line: number }[];
  /** The variables of each environment. Those of `$shared` apply to all. */
  readonly environments: ReadonlyMap<string, Readonly<Record<string, unknown>>>;
  /** The values in the settings and the private environment files, which must not be committed. */
  readonly privateValues?: ReadonlySet<string>;
}

export const sharedEnvironment = '$shared';
export const commentLine: RegExp = /^\s*(?:#|\/\/)/;
const variableLine = /^\s*@([^\s=]+)\s*=(.*)$/;
const script = /^[<>] *\{%[\s\S]*?(?:%\}|(?![\s\S]))|^[<>] +\S+\.js *$|^(?:>>!?|<>) .*/gm;

export function splitRequestLine(line: string): { method: string; url: string } {
  const [, method = 'GET', url = ''] = /^(?:([A-Za-z]+)\s+(?!HTTP\/))?(.*)$/s.exec(line.trim()) ?? [];
  return { method: method.toUpperCase(), url: url.replace(/\sHTTP\/[\d.]+(?: \(.*\))?$/, '').trim() };
}

export function parseHttpFile(content: string): Pick<HttpFile, 'requests' | 'variables'> {
  const requests: HttpEntry[] = [];
  const variables: HttpFile['variables'][number][] = [];
  let next = 1;
  for (const section of content.split(/^(?=###)/m)) {
    const line = next;
    next += section.split('\n').length - 1;
    const lines = section.replace(script, '').split('\n');
    const isContent = (one: string): boolean => one.trim() !== '' && !commentLine.test(one) && !variableLine.test(one);
    const [first, last] = [lines.findIndex(isContent), lines.findLastIndex(isContent)];
    for (const one of lines.filter((_, i) => i < first || i > last)) {
      const [, name, value = ''] = variableLine.exec(one) ?? [];
      if (name) variables.push({ name, value: value.trim(), line });
    }
    const source = lines.slice(first, last + 1).join('\n');
    const { method, url } = splitRequestLine(lines[first] ?? '');
    if (!isCurl(source) && !/^\S*(?:\/|\{\{|:\d)/.test(url)) continue;
    const name = /^[ \t]*(?:#+|\/\/) *@name[ =]+(.+)/m.exec(section)?.[1] ?? /^#{3,}(.*)/.exec(section)?.[1] ?? '';
    const label = isCurl(source) ? 'curl' : requestLabel(`${method} ${splitUrl(url).path}`);
    requests.push({ name: name.trim(), label, line, source, scripts: section.match(script)?.join('\n') ?? '' });
  }
  return { requests, variables };
}

/** @throws HumanError 'no-file', 'file-too-large' or 'bad-request' */
export async function readHttpFile(workspace: string, file: string): Promise<HttpFile> {
  const path = resolve(workspace, file);
  const next = text('Choose a .http file that contains a request.', '请选择含有请求的 .http 文件。');
  const bytes = await readUserFile(path, maxBytes.lab).catch((error: NodeJS.ErrnoException) => {
    if (error instanceof HumanError) throw error;
    throw new HumanError(
      'no-file',
      text(`Cannot read ${file} (${error.code}).`, `无法读取 ${file}（${error.code}）。`),
      next,
    );
  });
  const parsed = parseHttpFile(decodeSource(bytes));
  if (parsed.requests.length === 0) throw badRequest(text(`${file} has no request.`, `${file} 中没有请求。`), next);
  return { ...parsed, path, ...(await environmentsOf(workspace, path)) };
}

export function environmentNames({ environments }: HttpFile): string[] {
  return [...environments.keys()].filter((name) => name !== sharedEnvironment);
}

/** Reads the environments from the workspace root down to the file's folder. Nearer definitions take precedence. */
async function environmentsOf(
  workspace: string,
  path: string,
): Promise<Pick<HttpFile, 'environments' | 'privateValues'>> {
  const folders = [dirname(path)];
  for (const folder of folders)
    if (folder.startsWith(workspace) && folder.length > workspace.length) folders.push(dirname(folder));
  const environments = new Map<string, Record<string, unknown>>();
  const privateValues = new Set<string>();
  for (const folder of folders.reverse()) {
    const read = (name: string): Promise<Record<string, unknown> | undefined> =>
      readUserFile(join(folder, name), maxBytes.lab)
        .then((bytes) => parse(decodeSource(bytes)))
        .catch(() => undefined);
    const sources = [
      (await read('.vscode/settings.json'))?.['rest-client.environmentVariables'],
      await read('http-client.env.json'),
      await read('http-client.private.env.json'),
    ];
    mapScalars([sources[0], sources[2]], (value) => privateValues.add(String(value)));
    for (const [name, values] of sources.flatMap((source) => Object.entries(source ?? {})))
      if (typeof values === 'object') environments.set(name, { ...environments.get(name), ...values });
  }
  return { environments, privateValues };
}
