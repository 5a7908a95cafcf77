/**
 * Builds MariaDB schemas for labs that need to see every row change. Triggers record each change and the client that
 * made it in a journal, which the lab's observer reads.
 */

export interface JournalledTable {
  readonly name: string;
  /** Column types by name. The first column is the primary key. */
  readonly columns: Readonly<Record<string, string>>;
}

/**
 * Returns SQL that creates the journal, the tables and their triggers. Each client identifies itself by setting
 * `@distributed_lab_client`.
 */
export function tablesWithJournal(tables: readonly JournalledTable[]): string {
  const journal = `CREATE TABLE distributed_lab_journal (
  seq bigint AUTO_INCREMENT PRIMARY KEY, made datetime(6) NOT NULL, made_by varchar(100),
  changed varchar(200) NOT NULL, cause varchar(6) NOT NULL, after_it longtext
);`;
  return [journal, ...tables.map(tableWithTriggers)].join('\n');
}

function tableWithTriggers({ name, columns }: JournalledTable): string {
  const names = Object.keys(columns);
  const [key = ''] = names;
  const definition = Object.entries(columns).map(([column, type]) => `  ${column} ${type}`);
  const trigger = (event: 'insert' | 'update' | 'delete'): string => {
    const [row, after] = event === 'delete' ? ['OLD', 'NULL'] : ['NEW', jsonOf(names)];
    return `CREATE TRIGGER ${name}_${event} AFTER ${event} ON ${name} FOR EACH ROW
  INSERT INTO distributed_lab_journal (made, made_by, changed, cause, after_it)
  VALUES (SYSDATE(6), @distributed_lab_client, CONCAT('${name}/', ${row}.${key}), '${event}', ${after});`;
  };
  return [
    `CREATE TABLE ${name} (\n${definition.join(',\n')},\n  PRIMARY KEY (${key})\n);`,
    ...(['insert', 'update', 'delete'] as const).map(trigger),
  ].join('\n');
}

/** Returns a SQL expression that serializes a row in the same JSON format as the observer's table reads. */
function jsonOf(columns: readonly string[]): string {
  return `JSON_OBJECT(${columns.map((name) => `'${name}', NEW.\`${name}\``).join(', ')})`;
}
