/** Finds the mistakes in the services' database names, and in the SQL that names a service. */
import { text } from '../../../common/text/text.ts';
import type { Problem } from './problem.ts';
import type { AppFile } from './schema.ts';
import { servicesOf } from './services.ts';
import { stringsIn } from './variables.ts';

/** These databases are never reset, or their names would hide a built-in schema. */
const builtIn = /^(mysql|sys|(information|performance)_schema|template[01]|public|pg_catalog)$/i;

export function* databaseProblems(config: AppFile): Generator<Problem> {
  for (const [name, { database }] of servicesOf(config)) {
    if (!database || (/^[\w-]{1,63}$/.test(database) && !builtIn.test(database))) continue;
    yield [
      ['services', name, 'database'],
      text(`"${database}" cannot be the name of a service's database`, `"${database}" 不能用作服务的数据库名称`),
      text(
        'Use a name that the server does not reserve, such as "inventory", with up to 63 ASCII letters, digits, hyphens and underscores.',
        '请使用未被服务器保留的名称，例如 "inventory"，由 ASCII 字母、数字、连字符和下划线组成，最多 63 个字符。',
      ),
    ];
  }
  const serviceIn = (entry: object | string): unknown =>
    typeof entry === 'object' && !('send' in entry) && 'service' in entry && { service: entry.service };
  const servicesIn = (queries: object = {}): unknown =>
    Object.fromEntries(Object.entries(queries).map(([name, entry]) => [name, serviceIn(entry)]));
  for (const [name, { before, noRows, proposed }] of Object.entries(config.scenarios)) {
    const named = {
      before: before?.map(serviceIn),
      noRows: servicesIn(noRows),
      proposed: { noRows: servicesIn(proposed?.noRows) },
    };
    for (const [service, path] of stringsIn(named, ['scenarios', name])) {
      if (config.services?.[service]?.start ?? config.services?.[service]?.database) continue;
      yield [
        path,
        text(
          `"services" has no entry "${service}" with a database`,
          `"services" 中没有名为 "${service}" 且使用数据库的条目`,
        ),
        text(
          'Correct the name, or remove "service" to use the database of the main service.',
          '请修正名称，或删除 "service"，以使用主服务的数据库。',
        ),
      ];
    }
  }
}
