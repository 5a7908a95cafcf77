/**
 * The log in which the Node and Python hooks list a program's TCP connections for Break My Service. Samples of the
 * system's tables miss brief connections, and cannot prevent any.
 *
 * A hook appends one line for each address, `open <host> <port>` or `blocked <host> <port>`, before any data is sent.
 */

/** The path of the log. */
export const logVariable = 'DISTRIBUTED_LAB_CONNECTIONS';
/** The connections that a hook must refuse, as in `local:6379 remote:5432`. */
export const blockedVariable = 'DISTRIBUTED_LAB_BLOCKED';
