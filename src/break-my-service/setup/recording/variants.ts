/** Changes a recorded request, so that it comes from another user or concerns another request's rows. */
import { mapStrings, savedVariable, toTemplate } from '../init/requests/request.ts';
import type { AppRequest } from '../service-file/schema.ts';
import { variablesUnder } from '../service-file/variables.ts';
import type { Link, RecordedStep } from './recorded-step.ts';
import { fieldsOf, isIdField, mapFields } from './request-values.ts';

/** Links of one kind identify the same kind of thing. */
const kindOf = ({ source, selector }: Link): string => `${source.endpoint} ${selector.replace(/\[\d+\]/g, '')}`;

function withRequest(step: RecordedStep, request: AppRequest, links: readonly Link[]): RecordedStep {
  const variables = variablesUnder(request);
  return { ...step, step: request, uses: [...new Set(links)].filter(({ variable }) => variables.includes(variable)) };
}

/** Replaces each chosen link with the other step's link of the same kind. */
function relinked(step: RecordedStep, other: RecordedStep, isSession: boolean): AppRequest {
  const replacementFor = (link: Link): Link =>
    (link.isSession === isSession &&
      !other.uses.includes(link) &&
      other.uses.find((one) => kindOf(one) === kindOf(link) && !step.uses.includes(one))) ||
    link;
  const marks = (link: Link): string => toTemplate(savedVariable(link.variable));
  return mapStrings(step.step as AppRequest, (template) =>
    step.uses.reduce((rest, link) => rest.replaceAll(marks(link), () => marks(replacementFor(link))), template),
  );
}

/** Returns a request as the user of `other` would send it, with the headers of `other`. */
export function sentBy(step: RecordedStep, other: RecordedStep): RecordedStep {
  const { headers, ...request } = relinked(step, other, true);
  const theirs = Object.entries((other.step as AppRequest).headers ?? {}).filter(
    ([name]) => name in (headers ?? {}) && !/^content-type$/i.test(name),
  );
  const copy = { ...request, ...(headers && { headers: { ...headers, ...Object.fromEntries(theirs) } }) };
  return { ...withRequest(step, copy, [...step.uses, ...other.uses]), user: other.user };
}

/** Returns a request for the rows that `other` concerns, such as the cancellation of the order that `other` pays. */
export function alignedWith(step: RecordedStep, other: RecordedStep): RecordedStep {
  const ids = fieldsOf(other.step as AppRequest).filter(
    (field) => isIdField(field) || field.value.startsWith('\ufdd0'),
  );
  const resourceOf = ({ endpoint }: RecordedStep): string => endpoint.replace(/^\S+ |\/[^/]*$/g, '');
  const request = mapFields(relinked(step, other, false), (field) => {
    const isGeneric = /^ids?$/i.test(field.name) && resourceOf(step) !== resourceOf(other);
    const isId =
      field.place !== 'header' &&
      field.place !== 'cookie' &&
      (isIdField(field) || (field.place === 'path' && field.value.startsWith('\ufdd0')));
    return isId && !isGeneric ? ids.find(({ name }) => name === field.name)?.value : undefined;
  });
  const aligned = withRequest(step, request, [...step.uses, ...other.uses]);
  return JSON.stringify(request) === JSON.stringify(step.step) ? step : aligned;
}
