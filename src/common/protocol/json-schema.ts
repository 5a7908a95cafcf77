/** Converts the validation schema of a configuration file to JSON Schema for editor completion. */
import * as v from 'valibot';
import { type Language, type Text, text } from './text.ts';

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

/** Attaches the description that editors and the manual show for a value. */
export function about<T>(en: string, zhCn: string): v.MetadataAction<T, { readonly about: Text }> {
  return v.metadata({ about: text(en, zhCn) });
}

export const jsonSchemaDialect = 'http://json-schema.org/draft-07/schema#';

/** @param references the `$ref` to use in place of each recursive schema */
export function toJsonSchema(
  schema: v.GenericSchema,
  language: Language,
  references: References = new Map(),
): JsonSchema {
  return convert(schema as unknown as Shape, language, references);
}

type References = ReadonlyMap<unknown, string>;

/** @throws Error if the schema type is unsupported. Only the types that our files use are implemented. */
function convert(schema: Shape, language: Language, references: References): JsonSchema {
  const to = (inner: Shape): JsonSchema => convert(inner, language, references);
  if (schema.pipe) {
    const [first, ...rest] = schema.pipe as [Shape, ...Shape[]];
    return Object.assign(to(first), ...rest.map((action) => limit(action, language)));
  }
  switch (schema.type) {
    case 'string':
    case 'number':
    case 'boolean':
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
    case 'unknown':
      return {};
    case 'union':
    case 'variant':
      return { anyOf: (schema.options as readonly Shape[]).map(to) };
    case 'strict_object':
      return object(schema.entries ?? {}, to);
    case 'lazy':
      return references.has(schema) ? { $ref: references.get(schema) } : to(schema.getter?.(undefined) as Shape);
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

/** Returns the JSON Schema keywords for a Valibot pipe action. */
function limit({ type, requirement, metadata }: Shape, language: Language): JsonSchema {
  switch (type) {
    case 'metadata':
      return metadata?.about ? { description: metadata.about[language] } : {};
    case 'integer':
      return { type: 'integer' };
    case 'min_value':
      return { minimum: requirement };
    case 'max_value':
      return { maximum: requirement };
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
