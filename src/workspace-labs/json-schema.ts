/** Converts the `lab.json` validation schema to JSON Schema for editor completion. */
import type * as v from 'valibot';
import type { Language, Text } from '../protocol/text.ts';
import { labFile, step, stepOptions } from './schema.ts';

export type JsonSchema = { readonly [key: string]: unknown };

/** The parts of a Valibot schema that {@link convert} reads. */
interface Shape {
  readonly type: string;
  readonly pipe?: readonly Shape[];
  readonly entries?: Readonly<Record<string, Shape>>;
  readonly item?: Shape;
  readonly value?: Shape;
  readonly wrapped?: Shape;
  readonly options?: readonly (Shape | string)[];
  readonly literal?: unknown;
  readonly requirement?: unknown;
  readonly metadata?: { readonly about?: Text };
  readonly getter?: (input: unknown) => unknown;
}

const stepName = '#/definitions/step';

/** Returns the JSON Schema for `lab.json`, with descriptions in the given language. */
export function labJsonSchema(language: Language): JsonSchema {
  const to = (schema: v.GenericSchema | Shape): JsonSchema => convert(schema as unknown as Shape, language);
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    ...to(labFile),
    definitions: { step: { anyOf: stepOptions.map(to) } },
  };
}

/** @throws Error if the schema type is unsupported. Only the types that `lab.json` uses are implemented. */
function convert(schema: Shape, language: Language): JsonSchema {
  const to = (inner: Shape): JsonSchema => convert(inner, language);
  if (schema.pipe) {
    const [first, ...rest] = schema.pipe as [Shape, ...Shape[]];
    return Object.assign(to(first), ...rest.map((action) => limit(action, language)));
  }
  switch (schema.type) {
    case 'string':
    case 'number':
      return { type: schema.type };
    case 'picklist':
      return { enum: schema.options };
    case 'literal':
      return { const: schema.literal };
    case 'optional':
      return to(schema.wrapped as Shape);
    case 'nullable':
      return { anyOf: [to(schema.wrapped as Shape), { type: 'null' }] };
    case 'array':
      return { type: 'array', items: to(schema.item as Shape) };
    case 'record':
      return { type: 'object', additionalProperties: to(schema.value as Shape) };
    case 'variant':
      return { anyOf: (schema.options as readonly Shape[]).map(to) };
    case 'strict_object':
      return object(schema.entries ?? {}, to);
    case 'lazy':
      return lazy(schema, to);
    default:
      throw new Error(`no JSON Schema for '${schema.type}'`);
  }
}

function object(entries: Readonly<Record<string, Shape>>, to: (schema: Shape) => JsonSchema): JsonSchema {
  return {
    type: 'object',
    properties: Object.fromEntries(Object.entries(entries).map(([key, value]) => [key, to(value)])),
    required: Object.keys(entries).filter((key) => entries[key]?.type !== 'optional'),
    additionalProperties: false,
  };
}

/** Converts a lazy schema. Steps are recursive, so they refer to a shared definition. */
function lazy(schema: Shape, to: (schema: Shape) => JsonSchema): JsonSchema {
  if ((schema as unknown) === step) return { $ref: stepName };
  return to(schema.getter?.(undefined) as Shape);
}

/** Returns the JSON Schema keywords for a Valibot pipe action. */
function limit({ type, requirement, metadata }: Shape, language: Language): JsonSchema {
  switch (type) {
    case 'metadata':
      return metadata?.about ? { description: metadata.about[language] } : {};
    case 'integer':
      return { type: 'integer' };
    case 'min_value':
      return { minimum: requirement };
    case 'min_length':
      return { minItems: requirement };
    case 'non_empty':
      return { minLength: 1 };
    case 'regex':
      return { pattern: (requirement as RegExp).source };
    default:
      throw new Error(`no JSON Schema for '${type}'`);
  }
}
