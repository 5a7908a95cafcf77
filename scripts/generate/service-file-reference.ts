/** Generates the field tables of the service file reference from its JSON Schema. */
import { appJsonSchema } from '../../src/break-my-service/service-file/schema.ts';
import { type Language, text } from '../../src/common/protocol/text.ts';
import { code, localizedTable } from './markdown.ts';

interface Node {
  readonly type?: string;
  readonly description?: string;
  readonly anyOf?: readonly Node[];
  readonly enum?: readonly string[];
  readonly items?: Node;
  readonly properties?: Readonly<Record<string, Node>>;
  readonly additionalProperties?: Node;
}

function typeOf({ type, anyOf, items, enum: values }: Node): string {
  if (anyOf || values) return [...new Set(anyOf?.map(typeOf) ?? ['string'])].join(' | ');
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
  const file: Node = appJsonSchema(language);
  const scenario = file.properties?.['scenarios']?.additionalProperties;
  return {
    'service fields': fields(file),
    'outcome fields': fields(file.properties?.['outcome']),
    'scenario fields': fields(scenario),
    'request fields': fields(scenario?.properties?.['together']?.items),
  };
}
