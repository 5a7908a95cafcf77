/** Resolves the variables of a request in a `.http` file. A value from another response becomes a step in `before`. */
import { randomUUID } from 'node:crypto';
import { statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { readUserFileSync } from '../../../../common/platform/files/size-limits.ts';
import { decodeSource } from '../../../../common/platform/files/text-encoding.ts';
import { isCredential } from '../../../../common/redaction/http-credentials.ts';
import type { HumanError } from '../../../../common/text/errors.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import type { AppRequest } from '../../service-file/schema.ts';
import { patterns, valueAt } from '../../service-file/syntax.ts';
import { isCurl, readCurl } from './curl.ts';
import {
  commentLine,
  environmentNames,
  type HttpEntry,
  type HttpFile,
  sharedEnvironment,
  splitRequestLine,
} from './http-file.ts';
import {
  badRequest,
  basicAuthorization,
  type Header,
  type ImportedRequest,
  type PrivateValue,
  requireShort,
  savedVariable,
  splitUrl,
  toAppRequest,
} from './request.ts';

const maxLookups = 1000;
const handlerAssignment =
  /client\.global\.set\(\s*["']([^"']+)["']\s*,\s*response\.(?:body([\w.[\]]*)|headers\.valueOf\(["']([\w-]+)["']\))\s*\)/g;

/**
 * @param environment defaults to the only environment, or to one for local development
 * @throws HumanError 'bad-request'
 */
export function importHttpRequest(file: HttpFile, entry: HttpEntry, environment?: string): ImportedRequest {
  const names = environmentNames(file);
  const local = names.find((name) => /^local/i.test(name)) ?? names.find((name) => /^dev/i.test(name));
  const resolver = new Resolver(file, environment ?? (names.length === 1 ? names[0] : local));
  const converted = resolver.convert(entry);
  const notes = [...new Map(resolver.notes.map((note) => [note.en, note])).values()];
  return { ...converted, before: [...resolver.before.values()], notes, privateValues: resolver.privateValues };
}

class Resolver {
  readonly notes: Text[] = [];
  readonly privateValues: PrivateValue[] = [];
  readonly before = new Map<HttpEntry, AppRequest & { save: Record<string, string> }>();
  readonly #file: HttpFile;
  readonly #environment: string | undefined;
  /** The requests that are being converted, which cannot supply their own values. */
  readonly #open = new Set<HttpEntry>();
  #lookups = 0;

  constructor(file: HttpFile, environment: string | undefined) {
    this.#file = file;
    this.#environment = environment;
  }

  convert(entry: HttpEntry): Pick<ImportedRequest, 'request' | 'port'> {
    this.#open.add(entry);
    if (/^< /m.test(entry.scripts))
      this.notes.push(text('Pre-request scripts are not supported and were ignored.', '不支持请求前脚本，已忽略。'));
    const curl = isCurl(entry.source) ? readCurl(this.#expand(entry.source, entry)) : undefined;
    this.notes.push(...(curl?.notes ?? []));
    const converted = curl ?? this.#convertHttp(entry);
    this.#open.delete(entry);
    return converted;
  }

  #convertHttp(entry: HttpEntry): Pick<ImportedRequest, 'request' | 'port'> {
    const [head = '', content = ''] = entry.source.split(/\n[ \t]*\n(.*)/s);
    const lines = head.split('\n').filter((line) => !commentLine.test(line));
    const [first = '', ...fields] = lines
      .join('\n')
      .replace(/\n\s*(?=[?&/])|(?<=[?&])\n\s+/g, '')
      .split('\n');
    const { method, url: template } = splitRequestLine(first);
    if (/^(?:GRAPHQL|GRPC|WEBSOCKET)$/.test(method) || /^x-request-type: *graphql/im.test(head))
      throw this.#error(
        entry,
        text('only plain HTTP requests are supported', '只支持普通的 HTTP 请求'),
        text(
          'Write a GraphQL query as a POST request with a JSON body.',
          '请把 GraphQL 查询写成带 JSON 请求体的 POST 请求。',
        ),
      );
    const url = this.#expand(this.#withKnownHost(template, entry), entry);
    const headers = fields.map((field) => this.#header(field, entry));
    let body = this.#expand(
      content.trim().replace(/^<@? +(.+)$/gm, (_, name: string) => this.#read(name.trim(), entry)),
      entry,
    );
    if (headers.some(([, value]) => value.includes('x-www-form-urlencoded')))
      body = body
        .split(/([&=])/)
        .map((part) => part.trim())
        .join('');
    return { request: toAppRequest({ method, url, headers, body }), port: splitUrl(url).port };
  }

  #header(field: string, entry: HttpEntry): Header {
    const [, name, value = ''] = /^([^\s:{"]+) *: *(.*)$/s.exec(this.#expand(field, entry).trim()) ?? [];
    if (!name)
      throw this.#error(
        entry,
        text('the request has a line that is not a header', '请求中有一行不是请求头'),
        text(
          'Put an empty line before the body, and ### between requests.',
          '请在请求体之前留一个空行，并用 ### 分隔各个请求。',
        ),
      );
    const account = /^authorization$/i.test(name) && /^Basic +([^\s:]+)[ :](.*)$/i.exec(value);
    return [name, account ? basicAuthorization(`${account[1]}:${account[2]}`) : value];
  }

  /** The host is never used, so its variables need no values. */
  #withKnownHost(url: string, entry: HttpEntry): string {
    return url.replace(/^(?:[^/]*\/\/)?[^/]*(?=\/)/, (host) => {
      const names = host.match(/(?<=\{\{)[^{}]+/g) ?? [];
      const name = names.find((one) => this.#lookUp(one.trim(), entry) === undefined);
      if (name === undefined) return host;
      this.notes.push(
        text(
          `{{${name}}} is not defined. If it includes a path such as /api, add that path to "send".`,
          `{{${name}}} 没有定义。如果它包含 /api 之类的路径，请把该路径补到 "send" 中。`,
        ),
      );
      return '';
    });
  }

  #expand(template: string, entry: HttpEntry): string {
    let { length } = template;
    requireShort(template);
    return template.replace(/\{\{(%?)([^{}\n]{1,200})\}\}/g, (whole, encodes: string, name: string) => {
      const value = this.#lookUp(name.trim(), entry);
      if (value === undefined)
        throw this.#error(
          entry,
          text(`the variable ${whole} is not defined or not supported`, `变量 ${whole} 没有定义或不受支持`),
          text(
            'Choose an environment that defines it, define it in the file as @name = value, or replace it with its value.',
            '请选择定义了它的环境、在文件中用 @name = value 定义它，或把它替换为实际的值。',
          ),
        );
      length += value.length;
      requireShort({ length });
      return encodes ? value.replace(/[^\ufdd0\ufdd1]+/g, encodeURIComponent) : value;
    });
  }

  #lookUp(name: string, entry: HttpEntry): string | undefined {
    if (++this.#lookups > maxLookups)
      throw this.#error(
        entry,
        text(`the request uses variables more than ${maxLookups} times`, `请求使用变量超过了 ${maxLookups} 次`),
        text(`Check whether {{${name}}} refers to itself.`, `请检查 {{${name}}} 是否引用了自身。`),
      );
    const written = name.startsWith('$') ? this.#systemValue(name, entry) : this.#definition(name, entry);
    if (written === undefined) return undefined;
    const value = name.startsWith('$') ? written : this.#expand(written, entry);
    if (name.startsWith('$dotenv') || this.#file.privateValues?.has(written) || isCredential(name, value))
      this.privateValues.push([name.replace(/^\$\w+/, ''), value]);
    return value;
  }

  #definition(name: string, entry: HttpEntry): string | undefined {
    const definitions = this.#file.variables.filter((one) => one.name === name);
    const own = definitions.findLast(({ line }) => line <= entry.line) ?? definitions.at(-1);
    return own?.value ?? this.#fromResponse(name, entry) ?? this.#fromEnvironment(name, this.#environment);
  }

  #fromEnvironment(name: string, environment = sharedEnvironment): string | undefined {
    const values = this.#file.environments.get(environment) ?? {};
    const value = Object.hasOwn(values, name) ? values[name] : valueAt(values, `$.${name}`);
    const isShared = environment === sharedEnvironment;
    if (value === undefined || typeof value === 'object') return isShared ? undefined : this.#fromEnvironment(name);
    if (!isShared)
      this.notes.push(text(`Variables come from the environment "${environment}".`, `变量取自环境“${environment}”。`));
    return String(value);
  }

  #fromResponse(name: string, user: HttpEntry): string | undefined {
    const [, request, path, header] = /^([^.]+)\.response\.(?:body\.\$?\.?(.+)|headers\.(.+))$/.exec(name) ?? [];
    const sources = this.#file.requests.flatMap((entry) => {
      const assigned = [...entry.scripts.matchAll(handlerAssignment)].find((match) => match[1] === name);
      if (this.#open.has(entry) || (!assigned && entry.name !== request)) return [];
      const [field, body] = assigned ? [assigned[3], assigned[2]] : [header, path?.replace(/^(?!\[)/, '.')];
      return { entry, selector: field ? `header:${field}` : `$${body}` };
    });
    const { entry, selector = '' } = sources.findLast((one) => one.entry.line < user.line) ?? sources[0] ?? {};
    if (!entry || !patterns.selector.test(selector) || /[*/]/.test(selector)) return undefined;
    const step = this.before.get(entry) ?? { ...this.convert(entry).request, save: {} };
    const variable = name.replace(/\.response\.\w+/, '').replace(/[^\p{L}\p{N}]+/gu, '_');
    step.save[variable] = selector;
    this.before.set(entry, step);
    return savedVariable(variable);
  }

  #systemValue(expression: string, entry: HttpEntry): string | undefined {
    const [name = '', argument] = expression.split(/[\s(,)]+/);
    if (name === sharedEnvironment) return this.#fromEnvironment(argument ?? '');
    if (name === '$dotenv') return parseEnv(this.#read('.env', entry))[argument ?? ''];
    const value = generated(name, argument);
    if (value !== undefined)
      this.notes.push(
        text(
          `{{${name}}} was replaced with one fixed value, so both requests are the same.`,
          `{{${name}}} 已替换为一个固定值，因此两个请求完全相同。`,
        ),
      );
    return value;
  }

  #read(name: string, entry: HttpEntry): string {
    const path = resolve(dirname(this.#file.path), name);
    const content = statSync(path, { throwIfNoEntry: false })?.isFile() && decodeSource(readUserFileSync(path));
    if (typeof content === 'string' && !content.includes('\0')) return content;
    throw this.#error(
      entry,
      text(`${name} is missing or is not a text file`, `${name} 不存在或不是文本文件`),
      text('Check the path. Binary uploads are not supported.', '请检查路径。不支持上传二进制文件。'),
    );
  }

  #error({ line }: HttpEntry, why: Text, next: Text): HumanError {
    const where = `${basename(this.#file.path)}:${line}`;
    return badRequest(text(`${where}: ${why.en}.`, `${where}：${why['zh-cn']}。`), next);
  }
}

function generated(name: string, argument: string | undefined): string | undefined {
  if (/^\$(?:guid|uuid|random\.uuid)$/.test(name)) return randomUUID();
  if (/^\$random(?:Int|\.integer)$/.test(name)) return argument || '1';
  if (name === '$timestamp' && !argument) return String(Math.floor(Date.now() / 1000));
  return name === '$isoTimestamp' ? new Date().toISOString() : undefined;
}
