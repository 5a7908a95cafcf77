/** The JSON Schemas that editors use to complete `lab.json` and service files. */
import { type ConversionConfig, type JsonSchema, toJsonSchema } from '@valibot/to-json-schema';
import * as v from 'valibot';
import { appFile } from '../../src/break-my-service/setup/service-file/schema.ts';
import type { Language, Text } from '../../src/common/text/text.ts';
import { labFile, stepOptions } from '../../src/course/workspace-labs/schema.ts';

const localized = (language: Language): ConversionConfig => ({
  overrideAction({ jsonSchema }) {
    const { about, ...rest } = jsonSchema as JsonSchema & { about?: Text };
    return about && { ...rest, description: about[language] };
  },
});

export const appJsonSchema = (language: Language): JsonSchema => toJsonSchema(appFile, localized(language));

export const labJsonSchema = (language: Language): JsonSchema =>
  toJsonSchema(labFile, {
    ...localized(language),
    definitions: { step: v.union(stepOptions) },
    // A step's schema depends on its input. Without input, it is the custom schema that rejects unknown steps.
    overrideSchema: ({ valibotSchema }) => (valibotSchema.type === 'custom' ? { $ref: '#/$defs/step' } : undefined),
  });
