/** Tells the user what to do about a SQL file that did not load. */
import { mebibyte } from '../../../common/platform/files/size-limits.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { maxScriptBytes } from '../../../servers/scripts/read-script.ts';
import type { ScriptProblem } from '../../../servers/scripts/session.ts';

interface Context {
  readonly root: string;
  /** The server's name and version. */
  readonly server: string;
  /** Whether the step is in a `before` list. */
  readonly isLate: boolean;
}

export function sqlAdvice(problem: ScriptProblem, { root, server, isLate }: Context): Text {
  const limit = `${maxScriptBytes / mebibyte} MiB`;
  if (isLate && (problem === 'exists' || problem === 'database')) {
    return text(
      'A "before" step runs in every run, on top of the prepared data. Remove what is duplicated, and move statements that create or drop databases and tables to "prepare".',
      '"before" 步骤在每次运行时都会基于已准备的数据执行。请删除重复的内容，并把创建或删除数据库和表的语句移到 "prepare" 中。',
    );
  }
  const advice: Record<ScriptProblem, Text> = {
    unreadable: text(
      `"sql" is the path of a SQL file of at most ${limit}, or of a folder of migrations, relative to ${root}.`,
      `"sql" 是 SQL 文件（不超过 ${limit}）或迁移文件夹的路径，相对于 ${root}。`,
    ),
    archive: text(
      'Convert a pg_dump archive with "pg_restore -f dump.sql <archive>", or extract a ZIP file. Then name the SQL file.',
      '请用“pg_restore -f dump.sql <归档文件>”转换 pg_dump 归档，或解压 ZIP 文件，然后指定得到的 SQL 文件。',
    ),
    command: text(
      'Replace client commands and variables with SQL, or load the file with psql or mysql in a "run" step.',
      '请把客户端命令和变量改写为 SQL，或在 "run" 步骤中用 psql 或 mysql 加载该文件。',
    ),
    data: text(
      "Correct the value or the table's definition. Load referenced rows before the rows that refer to them.",
      '请修正该值或表的定义。被引用的行需要先加载。',
    ),
    database: text(
      'Check the name of the database, and put the file that creates it first.',
      '请检查数据库名称，并把创建该数据库的文件放在最前面。',
    ),
    encoding: text(
      'Check that the file is saved in the encoding that it declares (UTF-8 by default), and that the column can store the text. If the file has binary values, export it again instead of saving it in an editor.',
      '请确认文件的实际编码与其声明的编码（默认为 UTF-8）一致，且该列能存储这些文本。如果文件含有二进制值，请重新导出，不要用编辑器另存。',
    ),
    exists: text(
      'An earlier statement or step has already created it. Remove one of the two.',
      '之前的语句或步骤已经创建了它。请删除其中之一。',
    ),
    missing: isLate
      ? text('Check the name, or create the object in "prepare".', '请检查名称，或在 "prepare" 中创建该对象。')
      : text(
          `Check the name, and put the file that creates the object first. If the service creates it at startup, move this step to the scenario's "before" list. If it is built in, check that ${server} has it.`,
          `请检查名称，并把创建该对象的文件放在前面。如果它由服务在启动时创建，请把这一步移到场景的 "before" 中。如果它是内置对象，请确认 ${server} 提供该对象。`,
        ),
    syntax: text(
      `Correct the statement, and check that the file is complete and was written for ${server}.`,
      `请修正该语句，并确认文件完整且适用于 ${server}。`,
    ),
    truncated: text('The file appears to be incomplete. Export it again.', '文件似乎不完整，请重新导出。'),
    unavailable: text(
      `The sandbox runs ${server}, which lacks this feature. Install the server or extension that the file was written for, or remove the feature from the file.`,
      `沙箱运行的是 ${server}，不支持该功能。请安装该文件所需的服务器或扩展，或从文件中去掉该功能。`,
    ),
    other: text(`Correct the statement. The sandbox runs ${server}.`, `请修正该语句。沙箱运行的是 ${server}。`),
  };
  return advice[problem];
}
