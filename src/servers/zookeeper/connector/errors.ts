/** Maps ZooKeeper's error codes to their standard names. */
import type { ZooKeeperFailure } from '../../../common/learner-api/api.ts';

/** Source: KeeperException.Code, https://zookeeper.apache.org/doc/current/apidocs/zookeeper-server/ */
const names: Readonly<Record<number, ZooKeeperFailure['code']>> = {
  [-4]: 'ConnectionLoss',
  [-6]: 'Unimplemented',
  // The request timed out in the library, but the server may have received it.
  [-7]: 'ConnectionLoss',
  [-8]: 'BadArguments',
  [-9]: 'SessionExpired',
  [-101]: 'NoNode',
  [-102]: 'NoAuth',
  [-103]: 'BadVersion',
  [-108]: 'NoChildrenForEphemerals',
  [-110]: 'NodeExists',
  [-111]: 'NotEmpty',
  [-112]: 'SessionExpired',
  [-114]: 'InvalidACL',
  [-115]: 'AuthFailed',
  [-116]: 'SessionExpired',
  [-118]: 'ConnectionLoss',
};

export class ZooKeeperError extends Error implements ZooKeeperFailure {
  readonly code: ZooKeeperFailure['code'];
  readonly sent: boolean;

  constructor(code: ZooKeeperFailure['code'], path: string, sent = true) {
    super(`${code}: ${path}`);
    this.name = 'ZooKeeperError';
    this.code = code;
    this.sent = sent;
  }

  /** Whether the server received the request and responded with this error. */
  get answered(): boolean {
    return this.code !== 'ConnectionLoss' && this.code !== 'SessionExpired';
  }
}

/** Creates the error for a numeric ZooKeeper error code. */
export function zooKeeperError(code: number, path: string, sent = true): ZooKeeperError {
  return new ZooKeeperError(names[code] ?? `Error ${code}`, path, sent);
}
