/** Finds and replaces the values in a request. */

import { fromTemplate, inUrl } from '../init/requests/hide-credentials.ts';
import { mapScalars, mapStrings, toTemplate } from '../init/requests/request.ts';
import { LongInteger } from '../service-file/exact-json.ts';
import type { AppRequest } from '../service-file/schema.ts';

export interface Field {
  /** A segment of a path has the name of the segment before it. */
  readonly name: string;
  readonly value: string;
  readonly place: 'path' | 'header' | 'cookie' | 'text' | 'json';
  readonly isNumber?: boolean;
}

/** Returns the text that takes the place of a value. It can contain the marks of saved variables. */
export type Replace = (field: Field) => string | undefined;

/** Offers each whole value, and then each of its words, as in 'Bearer …' or '1,2'. */
export function mapFields(given: AppRequest, replace: Replace): AppRequest {
  const { send, headers, json, form, body } = mapStrings(given, fromTemplate);
  const inWords = (field: Field): string =>
    replace(field) ??
    field.value.replace(/([^\s,;&"<>=]+=)?([^\s,;&"<>]+)/g, (whole, name: string | undefined = '', value: string) =>
      whole === field.value && !name
        ? whole
        : name + (replace({ ...field, name: name.slice(0, -1) || field.name, value }) ?? value),
    );
  let previous = '';
  const line = inUrl(send, (value, name) => {
    const field: Field = name ? { name, value, place: 'text' } : { name: previous, value, place: 'path' };
    previous = value;
    return inWords(field);
  });
  const inJson = (value: unknown, name: string): unknown => {
    if (typeof value === 'string') return inWords({ name, value, place: 'json' });
    const isNumber = typeof value === 'number' || value instanceof LongInteger;
    const replaced = isNumber ? replace({ name, value: String(value), place: 'json', isNumber }) : undefined;
    return replaced === undefined ? value : /^\d{1,15}$/.test(replaced) ? Number(replaced) : replaced;
  };
  const inHeader = (value: string, name: string): string =>
    /^cookie$/i.test(name)
      ? value.replace(
          /([^\s;=]+)=([^;]+)/g,
          (_, name: string, value: string) => `${name}=${replace({ name, value, place: 'cookie' }) ?? value}`,
        )
      : inWords({ name, value, place: 'header' });
  const request = {
    send: line,
    ...(headers && { headers: mapStrings(headers, inHeader) }),
    ...(json !== undefined && { json: mapScalars(json, inJson) }),
    ...(form && { form: mapStrings(form, (value, name) => inWords({ name, value, place: 'text' })) }),
    ...(body !== undefined && { body: inWords({ name: '', value: body, place: 'text' }) }),
  };
  return mapStrings(request, toTemplate);
}

export function fieldsOf(request: AppRequest): Field[] {
  const fields: Field[] = [];
  mapFields(request, (field) => void fields.push(field));
  return fields;
}

/** Returns whether a field may identify a row, as 'orderId' and the 7 in '/orders/7' do. */
export const isIdField = ({ name, value, place }: Field): boolean =>
  place === 'path' ? /\d/.test(value) : /^(?:json|text)$/.test(place) && /(?:id|no|sn)s?(?:\[\d*\])?$/i.test(name);
