/** Generates the field tables of the service file reference from its JSON Schema. */

import { type Language, text } from '../../src/common/text/text.ts';
import { appJsonSchema } from './json-schemas.ts';
import { code, localizedTable } from './markdown.ts';

interface Node {
  readonly type?: string;
  readonly description?: string;
  readonly anyOf?: readonly Node[];
  readonly items?: Node;
  readonly properties?: Readonly<Record<string, Node>>;
  readonly additionalProperties?: Node;
}

function typeOf({ type, anyOf, items }: Node): string {
  if (anyOf) return [...new Set(anyOf.map(typeOf))].join(' | ');
  return items ? `${typeOf(items).replace(/.*\|.*/, '($&)')}[]` : (type ?? 'any');
}

export function serviceFileReference(language: Language): Record<string, string> {
  const fields = ({ properties = {} }: Node = {}): string =>
    localizedTable(
      [text('Field', '字段'), text('Type', '类型'), text('Description', '说明')],
      Object.entries(properties).flatMap(([name, node]) =>
        node.description ? [[code(name), code(typeOf(node)), node.description.replace(/"([^"]+)"/g, '`$1`')]] : [],
      ),
      language,
    );
  const file = appJsonSchema(language) as Node;
  const scenario = file.properties?.['scenarios']?.additionalProperties;
  return {
    'service fields': fields(file),
    'named service fields': fields(file.properties?.['services']?.additionalProperties),
    'outcome fields': fields(file.properties?.['outcome']),
    'scenario fields': fields(scenario),
    'route fields': fields(
      file.properties?.['services']?.additionalProperties?.properties?.['routes']?.additionalProperties,
    ),
    'request fields': fields(scenario?.properties?.['together']?.items),
  };
}
