/** Describes what a MariaDB or MySQL sampler cannot see, and how an administrator can change that. */
import { HumanError } from '../../../common/text/errors.ts';
import { joinSentences, type Text, text } from '../../../common/text/text.ts';
import type { Limitation } from '../../core/sampler.ts';
import { isOlder } from '../../core/versions.ts';
import type { MetadataLockReader } from './metadata-locks.ts';
import type { Source } from './source.ts';

export interface Visibility {
  /** Quoted for a GRANT statement. */
  readonly account: string;
  readonly hasPerformanceSchema: boolean;
  readonly metadata: MetadataLockReader['origin'];
  readonly lacksStatements: boolean;
  readonly isTruncated: boolean;
}

const limitation = (code: string, ...sentences: Text[]): Limitation => ({ code, text: joinSentences(sentences) });

const hidden = {
  innodb: text('This account cannot see open transactions or lock waits.', '该账号看不到进行中的事务和锁等待。'),
  xa: text('This account cannot see prepared XA branches.', '该账号看不到已准备的 XA 分支。'),
  rows: text(
    'Held row locks are not shown, so the blocker of a row lock wait may only be inferred.',
    '看不到已持有的行锁，因此行锁等待的阻塞者可能只是推断。',
  ),
  metadata: text(
    'A GET_LOCK lock is found only when a statement waits for it by name, and the holder of a metadata or table lock is inferred or unknown.',
    '只有当某条语句按名称等待时才能发现 GET_LOCK 锁；元数据锁和表锁的持有者只能推断，或无法确定。',
  ),
  statements: text('A statement is shown only while it runs.', '只显示正在执行的语句。'),
  truncated: text(
    'InnoDB truncated its transaction list at 1 MB. Some transactions and blockers are missing, and some waiters are shown as active.',
    'InnoDB 的事务列表超过 1 MB，已被截断。部分事务和阻塞者缺失，部分等待者显示为执行中。',
  ),
};

const run = (statement: string): Text =>
  text(
    `Attach again after an administrator has run: ${statement};`,
    `请让管理员执行以下语句，然后重新连接：${statement};`,
  );

export function limitationsOf({ missing, isMySql }: Source, visibility: Visibility): Limitation[] {
  const { account, hasPerformanceSchema, metadata, lacksStatements, isTruncated } = visibility;
  const grant = (privilege: string): Text => run(`GRANT ${privilege} TO ${account}`);
  const remedy = (part: 'metadata' | 'row-locks'): Text[] => {
    if (!isMySql && (!hasPerformanceSchema || missing.get(part) === 'absent'))
      return [run(`INSTALL SONAME 'metadata_lock_info'`)];
    if (!hasPerformanceSchema)
      return [
        text(
          'To see more, start the server with performance_schema=ON.',
          '以 performance_schema=ON 启动服务器可看到更多信息。',
        ),
      ];
    if (missing.has(part)) return missing.get(part) === 'denied' ? [grant('SELECT ON performance_schema.*')] : [];
    return [
      run(`UPDATE performance_schema.setup_instruments SET enabled = 'YES' WHERE name = 'wait/lock/metadata/sql/mdl'`),
    ];
  };
  return [
    missing.has('innodb') && limitation('partial-privileges', hidden.innodb, grant('PROCESS ON *.*')),
    missing.has('xa') && limitation('xa-branches', hidden.xa, grant('XA_RECOVER_ADMIN ON *.*')),
    isTruncated && limitation('truncated', hidden.truncated),
    isMySql && missing.has('row-locks') && limitation('row-locks', hidden.rows, ...remedy('row-locks')),
    metadata === 'statements' && limitation('named-locks', hidden.metadata, ...remedy('metadata')),
    lacksStatements && limitation('latest-statement', hidden.statements),
  ].filter((one) => one !== false);
}

export function unsupportedServer(version: string): HumanError {
  return new HumanError(
    'unsupported-server',
    text(
      `This server reports version ${version}. The Inspector supports MariaDB and MySQL 8.0 or later, with InnoDB.`,
      `该服务器的版本为 ${version}。检查器支持使用 InnoDB 的 MariaDB 和 MySQL 8.0 及以上版本。`,
    ),
    text(
      "Query the server's own lock views, such as sys.innodb_lock_waits, or reproduce the problem with dlab up mysql.",
      '请查询该服务器自带的锁视图（如 sys.innodb_lock_waits），或用 dlab up mysql 复现问题。',
    ),
  );
}

/** These products speak MySQL's protocol, but their InnoDB tables are empty or cover only one shard. */
export const isUnsupported = (version: string): boolean =>
  isOlder(version, '8.0') || /TiDB|OceanBase|Vitess/i.test(version);

export const publicKeyError = (): HumanError =>
  new HumanError(
    'access-denied',
    text('MySQL did not accept the password on a connection without TLS.', 'MySQL 未在不使用 TLS 的连接上接受该密码。'),
    text(
      'Check the user name and password. Then use sslmode=require in the URL or, on a trusted network, allowPublicKeyRetrieval=true.',
      '请核对用户名和密码，然后在 URL 中使用 sslmode=require；在可信网络中也可使用 allowPublicKeyRetrieval=true。',
    ),
  );
