/** The JSON Schema that editors use to complete `lab.json`. */
import type * as v from 'valibot';
import { type JsonSchema, jsonSchemaDialect, toJsonSchema } from '../../common/protocol/json-schema.ts';
import type { Language } from '../../common/protocol/text.ts';
import { labFile, step, stepOptions } from './schema.ts';

/** Returns the JSON Schema for `lab.json`, with descriptions in the given language. */
export function labJsonSchema(language: Language): JsonSchema {
  // Steps are recursive, so they refer to a shared definition.
  const to = (schema: v.GenericSchema): JsonSchema =>
    toJsonSchema(schema, language, new Map([[step, '#/definitions/step']]));
  return { $schema: jsonSchemaDialect, ...to(labFile), definitions: { step: { anyOf: stepOptions.map(to) } } };
}
