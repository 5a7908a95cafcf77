/**
 * A position in the stream of a Postgres connection. Driver hooks use it instead of a byte offset when a C library
 * writes to the socket. The checksum covers the whole connection so far. If a hook misses or mispredicts a message,
 * later positions therefore stop matching, instead of matching the wrong statement.
 */
export interface StatementPosition {
  /** The number of Query, Parse and Bind messages that the client has sent. */
  readonly statement: number;
  /**
   * The CRC-32 of the concatenated texts of those messages. The text is the SQL for Query and Parse, and the name of
   * the prepared statement for Bind. Each text is truncated to {@link checksumBytes}.
   */
  readonly checksum: number;
}

export const checksumBytes = 1024;
