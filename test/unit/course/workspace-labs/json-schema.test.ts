import assert from 'node:assert/strict';
import type { JsonSchema } from '@valibot/to-json-schema';
import fc from 'fast-check';
import * as v from 'valibot';
import { labJsonSchema } from '../../../../scripts/generate/json-schemas.ts';
import { labFile } from '../../../../src/course/workspace-labs/schema.ts';
import { fixtureFile } from '../../../support/labs/workspace-lab.ts';

const schema = labJsonSchema('en');

/** Validates a value against the subset of JSON Schema that the lab schema uses. */
function isValid(value: unknown, by: JsonSchema): boolean {
  const { $ref, anyOf, type, properties, additionalProperties, required, items, minItems } = by as {
    $ref?: string;
    anyOf?: JsonSchema[];
    type?: string;
    properties?: Record<string, JsonSchema>;
    additionalProperties?: false | JsonSchema;
    required?: string[];
    items?: JsonSchema;
    minItems?: number;
  };
  if ($ref) return isValid(value, schema.$defs[$ref.replace('#/$defs/', '')]);
  if (by.oneOf && by.oneOf.filter((one) => isValid(value, one)).length !== 1) return false;
  if (anyOf && !anyOf.some((one) => isValid(value, one))) return false;
  if (by['enum'] && !(by['enum'] as unknown[]).includes(value)) return false;
  if ('const' in by && by['const'] !== value) return false;
  switch (type) {
    case undefined:
      return true;
    case 'null':
      return value === null;
    case 'string': {
      if (typeof value !== 'string' || value.length < Number(by['minLength'] ?? 0)) return false;
      return by['pattern'] === undefined || new RegExp(by['pattern'] as string).test(value);
    }
    case 'integer':
      return Number.isInteger(value) && (value as number) >= Number(by['minimum']);
    case 'array':
      return Array.isArray(value) && value.length >= (minItems ?? 0) && value.every((one) => isValid(one, items ?? {}));
    case 'object': {
      if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
      if (required?.some((key) => !Object.hasOwn(value, key))) return false;
      return Object.entries(value).every(([key, one]) => {
        const known = properties && Object.hasOwn(properties, key) ? properties[key] : additionalProperties;
        return known !== false && isValid(one, known ?? {});
      });
    }
    default:
      return assert.fail(`type ${type}`);
  }
}

/** Returns the paths of a value and everything nested in it. */
function pathsOf(value: unknown): string[][] {
  if (typeof value !== 'object' || value === null) return [[]];
  return [[], ...Object.entries(value).flatMap(([key, inner]) => pathsOf(inner).map((path) => [key, ...path]))];
}

/** Returns a copy with the value at the given path replaced, or removed if `by` is undefined. */
function replaced(value: unknown, [key, ...rest]: string[], by: unknown): unknown {
  if (key === undefined) return by;
  const copy = structuredClone(value) as Record<string, unknown>;
  const inner = replaced(copy[key], rest, by);
  if (inner !== undefined) copy[key] = inner;
  else if (Array.isArray(copy)) copy.splice(Number(key), 1);
  else delete copy[key];
  return copy;
}

const values = fc.oneof(
  fc.constantFrom(undefined, null, '', 'A', 'acquire', 'freeze', 'A>redis', 'x y', 0, 1, 1.5, -1, true, [], {}),
  fc.constantFrom<unknown>(
    { await: 'x' },
    { client: 'A', do: 'acquire' },
    { client: 'A', do: 'acquire', start: 'work', as: 'x' },
    { together: [[], [{ asked: 'x' }]] },
    { together: [[]] },
    { owned: 'k', by: null },
    { check: 'recovery', slack: 3 },
    { check: 'self-wait', slack: 3 },
  ),
);

describe('the JSON schema of a lab file', () => {
  it('accepts the fixture', async () => {
    assert.ok(isValid(await fixtureFile(), schema));
  });

  it('accepts and rejects the same input as the runtime validator', async () => {
    const lab = await fixtureFile();
    const paths = pathsOf(lab);
    const seen = { taken: 0, refused: 0 };
    fc.assert(
      fc.property(fc.constantFrom(...paths), values, (path, value) => {
        // Skip inputs where `expect` is an array, because Valibot accepts arrays as records. A later validation step
        // rejects such a lab for having no expected outcomes.
        fc.pre(path.at(-1) !== 'expect' || !Array.isArray(value));
        const changed = replaced(lab, path, value);
        const taken = v.safeParse(labFile, changed).success;
        seen[taken ? 'taken' : 'refused']++;
        assert.equal(isValid(changed, schema), taken, `${path.join('.')} = ${JSON.stringify(value)}`);
      }),
      { seed: 1, numRuns: 3000 },
    );
    assert.ok(seen.taken > 100 && seen.refused > 100, JSON.stringify(seen));
  });

  it("has descriptions in the editor's language", () => {
    const json = JSON.stringify(labJsonSchema('zh-cn'));
    assert.match(json, /租约长度/);
    assert.doesNotMatch(json, /lease duration/);
  });
});
